// The credentials for a bucket, from the variables and the file that Amazon's tools use.
#pragma once

#include <string>
#include <string_view>

#include "server/features/backup/file_store.h"

namespace cartwheel::server {

struct S3Credentials {
  std::string key_id{};
  std::string secret{};
  std::string token{};  // only temporary credentials have one
};

// Returns `otherwise` if the variable of the environment is missing or empty.
std::string VariableOr(const char* name, const std::string& otherwise = "");
// Reads the file each time, so new credentials need no restart. The error holds none of them.
OrError<S3Credentials> FindS3Credentials();
// Returns what the text of such a file has for one profile.
S3Credentials CredentialsOfProfile(std::string_view text, std::string_view profile);

}  // namespace cartwheel::server
