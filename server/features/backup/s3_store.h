// Backups in a bucket of S3, by libcurl. Each request is signed together with the digest of its
// bytes.
#pragma once

#include <memory>

#include "server/config/backup_location.h"
#include "server/features/backup/file_store.h"

namespace cartwheel::server {

std::unique_ptr<FileStore> NewS3Store(const BackupLocation& location);

}  // namespace cartwheel::server
