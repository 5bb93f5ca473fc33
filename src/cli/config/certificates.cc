#include "cli/config/certificates.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <optional>

namespace synod::cli {
namespace {

std::optional<std::string> content_if_any(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    return std::nullopt;
  }
  return std::string(std::istreambuf_iterator<char>(file), {});
}

}  // namespace

Certificates::Certificates(const std::string& directory, int days)
    : directory_(std::filesystem::absolute(directory).lexically_normal()), days_(days) {}

Status Certificates::open(bool may_begin) {
  const auto certificate = content_if_any(path("authority.pem"));
  const auto key = content_if_any(path("authority.key"));
  if (certificate.has_value() && key.has_value()) {
    authority_ = {*certificate, *key};
    return {};
  }
  if (certificate.has_value() || !may_begin) {
    return Error{ErrorCode::not_found,
                 path(certificate.has_value() ? "authority.key" : "authority.pem") +
                     " is missing, and is needed to sign certificates" +
                     (may_begin ? "" : "; synod tls init HOST... creates one")};
  }
  std::error_code error;
  std::filesystem::create_directories(directory_, error);
  SYNOD_TRY_ASSIGN(authority_, machine::make_authority({.name = "Synod authority", .days = days_}));
  SYNOD_TRY(write_new_file(path("authority.key"), authority_.key));
  return write_new_file(path("authority.pem"), authority_.certificate, 0644);
}

Result<bool> Certificates::add(const std::string& name, const std::vector<std::string>& hosts) {
  const std::string file = path(name + ".pem");
  if (std::filesystem::exists(file)) {
    const auto there = content_if_any(file);
    if (there && machine::is_client_only(*there) != hosts.empty()) {
      return Error{ErrorCode::invalid_argument,
                   file +
                       (hosts.empty() ? " is a node certificate, which no user may have"
                                      : " is a user certificate, which no server can use") +
                       ": choose another name"};
    }
    return false;
  }
  SYNOD_TRY_ASSIGN(
      const machine::Identity made,
      machine::make_certificate(authority_, {.name = name, .hosts = hosts, .days = days_}));
  SYNOD_TRY(write_new_file(file, made.key + made.certificate + authority_.certificate));
  return true;
}

Result<bool> Certificates::add_for_browsers(const std::string& name) {
  const std::string file = path(name + ".p12");
  if (std::filesystem::exists(file)) {
    return false;
  }
  const std::string own = content_if_any(path(name + ".pem")).value_or("");
  SYNOD_TRY_ASSIGN(const std::string password, machine::make_password());
  SYNOD_TRY_ASSIGN(const std::string bytes, machine::pkcs12_of({own, own}, authority_.certificate,
                                                               "Synod: " + name, password));
  std::error_code none;
  std::filesystem::remove(file + ".password", none);  // of one that was deleted
  SYNOD_TRY(write_new_file(file + ".password", password + "\n"));
  SYNOD_TRY(write_new_file(file, bytes));
  return true;
}

std::string browser_password_in_words(const std::string& p12) {
  std::error_code unknown;
  return std::filesystem::exists(p12 + ".password", unknown) || unknown
             ? "password in " + p12 + ".password"
             : "password synod, as earlier releases made it: delete the file to get a new one";
}

std::vector<std::string> own_hosts() { return {"localhost", "127.0.0.1", "::1"}; }

Status write_new_file(const std::string& path, const std::string& text, unsigned mode) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  const bool written = descriptor >= 0 && ::write(descriptor, text.data(), text.size()) ==
                                              static_cast<ssize_t>(text.size());
  const int number = errno;
  if (descriptor >= 0) {
    ::close(descriptor);
  }
  return written ? Status() : Status(Error{ErrorCode::io, path + ": " + std::strerror(number)});
}

}  // namespace synod::cli
