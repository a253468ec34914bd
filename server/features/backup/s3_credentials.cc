#include "server/features/backup/s3_credentials.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <pugixml.hpp>
#include <utility>

#include <fmt/format.h>

#include "server/config/backup_location.h"
#include "server/text/child_output.h"
#include "server/text/file.h"
#include "server/text/spaces.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

OrError<S3Credentials> IfWhole(S3Credentials credentials, const std::string& source) {
  if (!credentials.key_id.empty() && !credentials.secret.empty()) return credentials;
  return std::unexpected(source + " has not given AccessKeyId and SecretAccessKey");
}

// A process says SessionToken, and a container's agent Token.
OrError<S3Credentials> CredentialsInJson(std::string_view text, const std::string& source) {
  boost::system::error_code error;
  const boost::json::value json = boost::json::parse(text, error);
  const auto field = [&json](std::string_view name) {
    const boost::json::value* const value =
        json.is_object() ? json.get_object().if_contains(name) : nullptr;
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  return IfWhole(
      {field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken") + field("Token")},
      source);
}

OrError<std::string> TokenInFileOf(const char* variable) {
  const std::string path = VariableOr(variable);
  const auto text = ReadFile(path);
  if (!text) return std::unexpected(fmt::format("{}: {}: {}", variable, path, text.error()));
  return std::string(WithoutSpaces(*text));
}

// Amazon's tools send a container's token by plain HTTP only to these hosts.
bool IsEndpointOfContainer(std::string_view url) {
  constexpr std::string_view kHosts[] = {"localhost",     "127.0.0.1",      "[::1]",
                                         "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"};
  return url.starts_with("https://") || std::ranges::any_of(kHosts, [url](std::string_view host) {
           const std::string begin = "http://" + std::string(host);
           return !url.contains('@') &&
                  (url == begin || url.starts_with(begin + ':') || url.starts_with(begin + '/'));
         });
}

}  // namespace

std::string RegionOfBuckets() {
  return VariableOr("AWS_REGION", VariableOr("AWS_DEFAULT_REGION", "us-east-1"));
}

OrError<S3Credentials> S3CredentialSource::Find() {
  S3Credentials found{VariableOr("AWS_ACCESS_KEY_ID"), VariableOr("AWS_SECRET_ACCESS_KEY"),
                      VariableOr("AWS_SESSION_TOKEN")};
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  const std::string home = VariableOr("HOME") + "/.aws/";
  const std::string path = VariableOr("AWS_SHARED_CREDENTIALS_FILE", home + "credentials");
  const std::string profile = VariableOr("AWS_PROFILE", "default");
  const auto text = ReadFile(path);
  auto settings = SettingsOfProfile(text.value_or(""), profile);
  settings.merge(
      SettingsOfProfile(ReadFile(VariableOr("AWS_CONFIG_FILE", home + "config")).value_or(""),
                        profile == "default" ? profile : "profile " + profile));
  found = {settings["aws_access_key_id"], settings["aws_secret_access_key"],
           settings["aws_session_token"]};
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  if (of_role_) return *of_role_;
  OrError<S3Credentials> renewed = std::unexpected(
      "no credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, of a role, nor in " + path +
      ": " + (text ? "it has no key for the profile " + Quoted(profile) : text.error()));
  if (const std::string& command = settings["credential_process"]; !command.empty()) {
    renewed = OfProcess(command);
  } else if (!VariableOr("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    renewed = OfWebIdentity();
  } else if (!VariableOr("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                         VariableOr("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
                  .empty()) {
    renewed = OfContainer();
  }
  if (renewed) of_role_ = *renewed;
  return renewed;
}

// ---- roles

OrError<S3Credentials> S3CredentialSource::OfProcess(const std::string& command) {
  const auto output = OutputOfCommand(command, [this] { return http_.is_stopped(); });
  if (!output) return std::unexpected("credential_process " + output.error());
  return CredentialsInJson(*output, "credential_process");
}

OrError<S3Credentials> S3CredentialSource::OfWebIdentity() {
  const std::string source = "the web identity";
  const auto token = TokenInFileOf("AWS_WEB_IDENTITY_TOKEN_FILE");
  const auto endpoint = UrlInVariables({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
  if (!token || !endpoint) return std::unexpected(token ? endpoint.error() : token.error());
  if (VariableOr("AWS_ROLE_ARN").empty()) return std::unexpected(source + " needs AWS_ROLE_ARN");
  const std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&"
      "WebIdentityToken={}",
      UrlEncoded(VariableOr("AWS_ROLE_ARN")),
      UrlEncoded(VariableOr("AWS_ROLE_SESSION_NAME", "cartwheel")), UrlEncoded(*token));
  const std::string url =
      endpoint->empty() ? "https://sts." + RegionOfBuckets() + ".amazonaws.com" : *endpoint;
  const auto answer = http_.Send({.method = "POST", .url = url + '/', .body = form});
  if (!answer || !answer->is_success())
    return std::unexpected(source + ": " +
                           (answer ? DescribeRefusal(*answer, {.token = *token}) : answer.error()));
  pugi::xml_document document;
  document.load_string(answer->body.c_str());
  const pugi::xml_node found =
      document.first_child().first_element_by_path("AssumeRoleWithWebIdentityResult/Credentials");
  return IfWhole({found.child_value("AccessKeyId"), found.child_value("SecretAccessKey"),
                  found.child_value("SessionToken")},
                 source);
}

OrError<S3Credentials> S3CredentialSource::OfContainer() {
  const std::string source = "the role of the container";
  const std::string path = VariableOr("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  OutgoingRequest request{.url = path.empty() ? VariableOr("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                              : "http://169.254.170.2" + path,
                          .is_direct = true};
  if (!IsEndpointOfContainer(request.url))
    return std::unexpected(source +
                           " needs a URL with https://, or one of this machine or its agent");
  const auto token = VariableOr("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").empty()
                         ? VariableOr("AWS_CONTAINER_AUTHORIZATION_TOKEN")
                         : TokenInFileOf("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  if (!token) return std::unexpected(token.error());
  if (token->find_first_of("\r\n") != std::string::npos)
    return std::unexpected(source + " has a token of several lines");
  if (!token->empty()) request.headers.push_back("Authorization: " + *token);
  const auto answer = http_.Send(request);
  if (!answer || !answer->is_success())
    return std::unexpected(source + ": " +
                           (answer ? DescribeRefusal(*answer, {.token = *token}) : answer.error()));
  return CredentialsInJson(answer->body, source);
}

// ---- texts

std::map<std::string, std::string> SettingsOfProfile(std::string_view text,
                                                     std::string_view section) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // a byte order mark
  std::map<std::string, std::string> settings;
  bool is_in_section = false;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size() - 1) + 1;
    const std::string_view line = WithoutSpaces(text.substr(0, end));
    text.remove_prefix(end);
    if (line.starts_with('['))
      is_in_section = WithoutSpaces(line.substr(1, line.find(']') - 1)) == section;
    if (const size_t equals = line.find('='); is_in_section && equals != std::string_view::npos)
      settings[ToLower(WithoutSpaces(line.substr(0, equals)))] =
          WithoutSpaces(line.substr(equals + 1));
  }
  return settings;
}

std::string DescribeRefusal(const HttpAnswer& answer, const S3Credentials& credentials) {
  constexpr size_t kShownBytes = 300;
  pugi::xml_document document;
  document.load_string(answer.body.c_str());
  const pugi::xml_node error = document.find_node(
      [](pugi::xml_node node) { return std::string_view(node.name()) == "Error"; });
  std::string text = fmt::format("HTTP {}", answer.status);
  for (const char* const field : {"Code", "Message"}) {
    std::string said = error.child_value(field);
    for (const std::string* const secret :
         {&credentials.token, &credentials.secret, &credentials.key_id}) {
      for (size_t at = 0; !secret->empty() && (at = said.find(*secret, at)) != std::string::npos;
           at += 3)
        said.replace(at, secret->size(), "...");
    }
    if (!said.empty()) text += ' ' + Quoted(said.substr(0, kShownBytes));
  }
  return text;
}

}  // namespace cartwheel::server
