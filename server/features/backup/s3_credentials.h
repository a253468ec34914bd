// The credentials for a bucket, from the places in which Amazon's tools look. The first one counts:
//
//   the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
//   a profile: its keys, or its credential_process
//   a web identity, as on EKS
//   the role of a container, as on ECS
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/features/backup/http_client.h"

namespace cartwheel::server {

struct S3Credentials {
  std::string key_id{};
  std::string secret{};
  std::string token{};  // only temporary credentials have one
};

class S3CredentialSource {
 public:
  // `http` must outlive this object.
  explicit S3CredentialSource(HttpClient& http) : http_(http) {}

  // It reads variables and files each time, so new keys need no restart. It keeps the credentials
  // of a role until Forget. The error holds none of them.
  OrError<S3Credentials> Find();
  // Call when the server has refused the last ones, as it does once they have expired. Returns
  // whether Find may get others.
  bool Forget() { return std::exchange(of_role_, std::nullopt).has_value(); }

 private:
  OrError<S3Credentials> OfProcess(const std::string& command);
  OrError<S3Credentials> OfWebIdentity();
  OrError<S3Credentials> OfContainer();

  HttpClient& http_;
  std::optional<S3Credentials> of_role_;
};

std::string RegionOfBuckets();
// Returns the settings that the text of a profile file has in one section, by their names in small
// letters.
std::map<std::string, std::string> SettingsOfProfile(std::string_view text,
                                                     std::string_view section);
// Returns HTTP 403 "Code": "Message", or as much of that as the answer has. It shows no
// credentials.
std::string DescribeRefusal(const HttpAnswer& answer, const S3Credentials& credentials);

}  // namespace cartwheel::server
