#include "server/session/proof.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "platform/access/identity.h"
#include "platform/json/value.h"
#include "platform/ports/address.h"
#include "server/config/context_file.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

using Json = json::Value;
namespace fs = std::filesystem;

constexpr int status_unauthorized = 401;
constexpr int forbidden = 403;
constexpr std::size_t sentence_size_max = 500;
constexpr char kept_source[] = "synod login";

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Empty if this user has no place for settings.
std::string logins_folder() {
  const std::string settings = user_settings_directory();
  return settings.empty() ? "" : settings + "/logins";
}

struct Login {
  std::string path;
  std::vector<std::string> servers;
  std::string token;
};

bool is_of(const Login& login, const std::vector<std::string>& servers) {
  return std::any_of(servers.begin(), servers.end(), [&](const std::string& server) {
    return std::ranges::contains(login.servers, server);
  });
}

// Those that are there and can be read; what is damaged counts for nothing.
std::vector<Login> kept_logins(const std::vector<std::string>& servers) {
  std::vector<Login> found;
  std::error_code error;
  const std::string folder = logins_folder();
  if (folder.empty()) {
    return found;
  }
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, error)) {
    const auto json = json::parse(read_secret(entry.path()));
    if (!json || (*json)["token"].as_string().empty()) {
      continue;
    }
    Login login{entry.path(), {}, std::string((*json)["token"].as_string())};
    for (const Json& server : (*json)["servers"].items()) {
      login.servers.emplace_back(server.as_string());
    }
    if (is_of(login, servers)) {
      found.push_back(std::move(login));
    }
  }
  return found;
}

// Of a server's name: what a path may hold.
std::string file_name_of(std::string server) {
  std::replace_if(
      server.begin(), server.end(),
      [](unsigned char c) { return std::isalnum(c) == 0 && c != '.' && c != '-'; }, '_');
  return server;
}

}  // namespace

Proof proof_of_environment() {
  const std::string token = variable("SYNOD_TOKEN");
  if (!token.empty()) {
    return {token, "SYNOD_TOKEN"};
  }
  // Of the task that we run in. The file is replaced from time to time.
  const std::string file = variable(access::identity_variable);
  const std::string identity = file.empty() ? "" : read_secret(file);
  return identity.empty() ? Proof() : Proof{identity, access::identity_variable};
}

Proof kept_proof(const std::vector<std::string>& servers) {
  const std::vector<Login> found = kept_logins(servers);
  return found.empty() ? Proof() : Proof{found.front().token, kept_source};
}

Status keep_proof(const std::vector<std::string>& servers, const std::string& token) {
  const std::string folder = logins_folder();
  if (folder.empty() || servers.empty()) {
    return Error{ErrorCode::io,
                 "there is no directory to store the login in: set HOME or XDG_CONFIG_HOME"};
  }
  SYNOD_TRY(forget_proof(servers));
  Json list = Json::array();
  for (const std::string& server : servers) {
    list.push(server);
  }
  std::error_code error;
  fs::create_directories(folder, error);
  fs::permissions(folder, fs::perms::owner_all, error);
  return write_secret(folder + "/" + file_name_of(servers.front()),
                      json::to_string(Json::object({{"servers", list}, {"token", token}})));
}

Result<bool> forget_proof(const std::vector<std::string>& servers) {
  const std::vector<Login> found = kept_logins(servers);
  for (const Login& login : found) {
    std::error_code error;
    if (!fs::remove(login.path, error) && error) {
      return Error{ErrorCode::io, login.path + ": " + error.message()};
    }
  }
  return !found.empty();
}

bool stays_here(const std::string& host) {
  // "127.example.org" is a name, and anybody's.
  const bool is_name =
      !host.contains(':') && host.find_first_not_of("0123456789.") != std::string::npos;
  return is_name ? host == "localhost" : ports::is_loopback({host, 0});
}

std::string sentence_of(const http::Response& response) {
  const auto json = json::parse(response.body);
  std::string sentence;
  for (const char* member : {"error", "message"}) {
    if (sentence.empty() && json && json->is_object()) {
      sentence = (*json)[member].as_string();
    }
  }
  if (sentence.empty()) {
    sentence = response.body.substr(0, sentence_size_max);
  }
  sentence.erase(sentence.find_last_not_of(" \r\n") + 1);
  return sentence;
}

std::optional<Error> denial_of(const http::Response& response, const Proof& shown) {
  if (response.status != status_unauthorized && response.status != forbidden) {
    return std::nullopt;
  }
  std::string text = sentence_of(response);
  if (response.status == status_unauthorized && shown.token.empty() &&
      text.contains("synod login")) {
    return Error{ErrorCode::permission_denied, text};  // it says all
  }
  if (text.empty()) {
    text = "the server returned " + std::to_string(response.status);
  }
  if (response.status == forbidden && shown.token.empty() && shown.by_certificate) {
    text += ". You are authenticated by your certificate; to use a token instead: synod login";
  }
  if (response.status == status_unauthorized) {
    text += text.ends_with('?') || text.ends_with('.') ? " " : ". ";
    if (shown.token.empty()) {
      text += "Log in: synod login";
    } else if (shown.source == kept_source) {
      text += "Log in again: synod login";
    } else {
      text += "The token came from " + shown.source;
    }
  }
  return Error{ErrorCode::permission_denied, text};
}

}  // namespace synod::cli
