#include "server/config/certificates.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <optional>

#include "platform/machine/crypto/certificate_facts.h"
#include "platform/machine/durable_files.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

constexpr char revocations_file[] = "revoked.txt";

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

Status Certificates::replace_authority(const machine::Identity& authority) {
  authority_ = authority;
  SYNOD_TRY(replace_private_file(path("authority.key"), authority_.key));
  return replace_private_file(path("authority.pem"), authority_.certificate);
}

std::vector<std::string> Certificates::names() const {
  std::vector<std::string> all;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, error)) {
    if (entry.path().extension() != ".pem") {
      continue;
    }
    // Files of other origin, and copies under another name, are left alone.
    const auto inside = machine::read_certificates(entry.path()).value_or({});
    if (!inside.empty() && !inside.front().is_authority &&
        inside.front().name == entry.path().stem().string()) {
      all.push_back(inside.front().name);
    }
  }
  std::ranges::sort(all);
  return all;
}

Status Certificates::renew(const std::string& name) {
  const std::string file = path(name + ".pem");
  SYNOD_TRY_ASSIGN(const auto before, machine::read_certificates(file));
  if (before.empty() || before.front().is_authority) {
    return Error{ErrorCode::invalid_argument, file + " has no certificate of a node or user"};
  }
  SYNOD_TRY_ASSIGN(
      const machine::Identity made,
      machine::make_certificate(
          authority_, {.name = before.front().name, .hosts = before.front().hosts, .days = days_}));
  SYNOD_TRY(replace_private_file(file, made.key + made.certificate + authority_.certificate));
  std::error_code error;
  if (std::filesystem::remove(path(name + ".p12"), error)) {
    SYNOD_TRY(add_for_browsers(name));
  }
  return {};
}

Status Certificates::update_authority_in(const std::string& name) {
  const std::string file = path(name + ".pem");
  SYNOD_TRY_ASSIGN(const auto before, machine::read_certificates(file));
  std::string text = machine::private_key_in(content_if_any(file).value_or(""));
  for (const machine::CertificateFacts& one : before) {
    text += one.is_root ? "" : one.pem;
  }
  return replace_private_file(file, text + authority_.certificate);
}

Status Certificates::remember(const machine::Revocations& revoked) const {
  const std::string file = path(revocations_file);
  const auto before = content_if_any(file);
  const std::string known = before.value_or("");
  const std::string all = machine::revocation_lines(
      machine::revocations_in(known + "\n" + machine::revocation_lines(revoked)));
  if (all == known) {
    return {};
  }
  return before ? replace_private_file(file, all) : write_new_file(file, all, 0644);
}

Result<bool> Certificates::is_revoked(const std::string& name) const {
  SYNOD_TRY_ASSIGN(const auto inside, machine::read_certificates(path(name + ".pem")));
  return !inside.empty() &&
         machine::is_revoked(machine::read_revocations(path(revocations_file)), inside.front());
}

std::string browser_password_in_words(const std::string& p12) {
  std::error_code unknown;
  return std::filesystem::exists(p12 + ".password", unknown) || unknown
             ? "password in " + p12 + ".password"
             : "password synod, as earlier releases made it: delete the file to get a new one";
}

std::vector<std::string> own_hosts() { return {"localhost", "127.0.0.1", "::1"}; }

Status write_new_file(const std::string& path, const std::string& text, unsigned mode) {
  // An empty key or certificate would count as made, and never be replaced.
  const std::string fresh = path + ".part-" + std::to_string(::getpid());
  ::unlink(fresh.c_str());
  const int descriptor = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  const bool written = descriptor >= 0 && ::write(descriptor, text.data(), text.size()) ==
                                              static_cast<ssize_t>(text.size());
  const int number = errno;
  if (descriptor >= 0) {
    ::close(descriptor);
  }
  Status made = written ? machine::publish_new_file(fresh, path)
                        : Status(Error{ErrorCode::io, path + ": " + std::strerror(number)});
  ::unlink(fresh.c_str());
  return made;
}

}  // namespace synod::cli
