// Backups in a directory. Only their owner can open the folders with the data.
#pragma once

#include <memory>
#include <string>

#include "server/features/backup/file_store.h"

namespace cartwheel::server {

// `path` ends with a slash. The first file creates the directory, if its parent exists.
std::unique_ptr<FileStore> NewDirectoryStore(std::string path);

}  // namespace cartwheel::server
