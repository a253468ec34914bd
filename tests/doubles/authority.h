// A certificate authority of one test, with its files in a temporary directory.
#pragma once

#include <memory>
#include <string>

#include <openssl/types.h>

namespace cartwheel {

class Authority {
 public:
  struct Request {
    std::string names = "IP:127.0.0.1";  // subjectAltName
    int days = 1;                        // below 0: it has expired
    std::string passphrase{};
  };

  Authority();
  ~Authority();
  Authority(const Authority&) = delete;
  Authority& operator=(const Authority&) = delete;

  std::string certificate() const { return directory_ + "/authority"; }
  // Writes a new key and its certificate into one file, and returns its path.
  std::string Issue(const std::string& name, const Request& request) const;

 private:
  std::string directory_;
  std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace cartwheel
