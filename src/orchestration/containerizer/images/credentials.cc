#include "orchestration/containerizer/images/credentials.h"

#include "platform/base/text/base64.h"
#include "platform/json/value.h"

namespace synod::containerizer {

namespace {

using Json = json::Value;

constexpr char docker_hub[] = "https://index.docker.io/v1/";

// "https://r.example/v1/" is "r.example", and Docker's own registry has three names.
std::string registry_of(std::string name) {
  if (const std::size_t scheme = name.find("://"); scheme != std::string::npos) {
    name.erase(0, scheme + 3);
  }
  name.resize(std::min(name.find('/'), name.size()));
  return name == "index.docker.io" || name == "registry-1.docker.io" ? "docker.io" : name;
}

// What is for a part of the registry only has a path that is no version.
bool is_whole(const std::string& name) {
  const std::size_t scheme = name.find("://");
  const std::size_t slash = name.find('/', scheme == std::string::npos ? 0 : scheme + 3);
  const std::string path = slash == std::string::npos ? "" : name.substr(slash);
  return path.empty() || path == "/" || path.starts_with("/v1") || path.starts_with("/v2");
}

// The old form has the registries themselves, without a name above them.
Result<Json> registries_in(const Json& file) {
  if (const Json* auths = file.find("auths")) {
    return *auths;
  }
  if (file.find("credHelpers") != nullptr || file.find("credsStore") != nullptr) {
    return Json::object();
  }
  for (const auto& [registry, credentials] : file.members()) {
    if (credentials.find("auth") == nullptr) {
      return Error{ErrorCode::invalid_argument,
                   "the credentials have neither \"auths\" nor \"credHelpers\" nor \"credsStore\""};
    }
  }
  return file;
}

bool has_words(const Json& credentials) {
  return !credentials["auth"].as_string().empty() ||
         !credentials["identitytoken"].as_string().empty();
}

}  // namespace

Result<Credentials> credentials_for(const std::string& text, const std::string& registry) {
  const auto file = json::parse(text);
  if (!file || !file->is_object()) {
    return Error{ErrorCode::malformed, "the credentials are not a Docker config.json"};
  }
  SYNOD_TRY_ASSIGN(const Json registries, registries_in(*file));
  Credentials made;
  made.file = json::to_string(Json::object({{"auths", registries}}));
  for (const auto& [name, credentials] : registries.members()) {
    if (registry_of(name) == registry && has_words(credentials)) {
      return made;
    }
  }
  for (const auto& [name, helper] : (*file)["credHelpers"].members()) {
    if (registry_of(name) == registry) {
      made.helper = helper.as_string();
    }
  }
  if (made.helper.empty()) {
    made.helper = (*file)["credsStore"].as_string();
  }
  if (made.helper.contains('/')) {
    return Error{ErrorCode::invalid_argument,
                 "\"" + made.helper + "\" is not a valid credential helper name"};
  }
  made.server = registry == "docker.io" ? docker_hub : registry;
  return made;
}

bool speaks_for(const std::string& text, const std::string& registry) {
  const auto made = credentials_for(text, registry);
  if (!made || !made->helper.empty()) {
    return made.has_value();
  }
  const auto file = json::parse(made->file);
  for (const auto& [name, credentials] : (*file)["auths"].members()) {
    if (registry_of(name) == registry && has_words(credentials)) {
      return true;
    }
  }
  return false;
}

Result<std::string> with_answer(const Credentials& credentials, const std::string& answer) {
  const auto said = json::parse(answer);
  auto file = json::parse(credentials.file);
  if (!said || !(*said)["Secret"].is_string() || !file) {
    return Error{ErrorCode::malformed,
                 "docker-credential-" + credentials.helper + " returned no credentials"};
  }
  const std::string name((*said)["Username"].as_string());
  const std::string secret((*said)["Secret"].as_string());
  // A token that stands for a login, which the registry exchanges for one that opens.
  const bool is_token = name == "<token>";
  Json entry = Json::object({{"auth", text::to_base64(name + ":" + (is_token ? "" : secret))}});
  if (is_token) {
    entry.set("identitytoken", secret);
  }
  Json registries = (*file)["auths"];
  registries.set(registry_of(credentials.server), entry);
  return json::to_string(Json::object({{"auths", registries}}));
}

std::string login_for(const std::string& file, const std::string& registry) {
  const auto parsed = json::parse(file);
  if (!parsed) {
    return "";
  }
  for (const auto& [name, credentials] : (*parsed)["auths"].members()) {
    const auto login = text::from_base64(credentials["auth"].as_string());
    if (registry_of(name) != registry || !is_whole(name) || !login ||
        !credentials["identitytoken"].as_string().empty() ||
        login->find_first_of("\r\n") != std::string::npos) {
      continue;
    }
    std::string text = "user = \"";
    for (const char c : *login) {
      text += c == '"' || c == '\\' ? std::string("\\") + c : std::string(1, c);
    }
    return text + "\"\n";
  }
  return "";
}

}  // namespace synod::containerizer
