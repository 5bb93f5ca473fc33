#include "platform/machine/crypto/tls_folder.h"

#include <algorithm>
#include <filesystem>

namespace synod::machine {

std::vector<CertificateFiles> certificates_at(const std::string& path,
                                              const std::string& key_path) {
  namespace fs = std::filesystem;
  std::error_code none;
  if (!fs::is_directory(path, none)) {
    return {{path, key_path}};
  }
  std::vector<CertificateFiles> found;
  for (fs::directory_iterator it(path, none); !none && it != fs::directory_iterator();
       it.increment(none)) {
    const fs::path& one = it->path();
    std::error_code absent;
    if (fs::exists(one / "fullchain.pem", absent) && fs::exists(one / "privkey.pem", absent)) {
      found.push_back({one / "fullchain.pem", one / "privkey.pem"});
    } else if (one.extension() == ".pem") {
      found.push_back({one, ""});
    } else if (one.extension() == ".crt" &&
               fs::exists(fs::path(one).replace_extension(".key"), absent)) {
      found.push_back({one, fs::path(one).replace_extension(".key")});
    }
  }
  std::sort(found.begin(), found.end(),
            [](const auto& a, const auto& b) { return a.certificate < b.certificate; });
  return found;
}

}  // namespace synod::machine
