#include "platform/machine/crypto/tls_folder.h"

#include <algorithm>
#include <filesystem>

#include "platform/base/text/strings.h"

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

std::vector<std::string> paths_for_host(const std::string& directory, const std::string& name) {
  const std::string host = text::to_lower(name);
  if (directory.empty() || host.empty() || host.starts_with('.') ||
      host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") != std::string::npos) {
    return {};
  }
  std::vector<std::string> paths{directory + "/" + host};
  if (const std::size_t dot = host.find('.'); dot != std::string::npos) {
    paths.push_back(directory + "/*" + host.substr(dot));
  }
  return paths;
}

}  // namespace synod::machine
