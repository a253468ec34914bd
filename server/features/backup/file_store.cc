#include "server/features/backup/file_store.h"

#include "server/config/backup_location.h"
#include "server/features/backup/directory_store.h"
#include "server/features/backup/s3_store.h"
#include "storage/check.h"

namespace cartwheel::server {

std::unique_ptr<FileStore> NewFileStore(std::string_view location) {
  const auto parsed = ParseBackupLocation(location);
  storage::Check(parsed.has_value(), "the location has been checked");
  return parsed->bucket.empty() ? NewDirectoryStore(parsed->prefix) : NewS3Store(*parsed);
}

}  // namespace cartwheel::server
