#include "orchestration/services/spec/app_secrets.h"

#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/app_parts.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

Json object_of(const std::map<std::string, std::string>& map) {
  Json object = Json::object();
  for (const auto& [name, value] : map) {
    object.append_member(name, value);
  }
  return object;
}

std::map<std::string, std::string> texts_from(const Json& json) {
  std::map<std::string, std::string> map;
  for (const auto& [name, value] : json.members()) {
    map[name] = std::string(value.as_string());
  }
  return map;
}

void read_sources(const Json& json, AppSecrets* secrets, Faults* faults) {
  secrets->sources.clear();
  for (const auto& [name, secret] : json.members()) {
    const std::string_view source = secret["source"].as_string();
    if (source.empty() || secret.members().size() != 1) {
      faults->push_back(
          {"/secrets(" + name + ")", R"(must name its source, as {"source":"shop/db-password"})"});
    }
    secrets->sources[name] = std::string(source);
  }
}

void read_files(const Json& container, AppSecrets* secrets, Faults* faults) {
  secrets->files.clear();
  for (const Json& volume : container["volumes"].items()) {
    if (volume.find("secret") == nullptr) {
      continue;
    }
    const std::string path(volume["containerPath"].as_string());
    if (path.empty() || volume.members().size() != 2) {
      faults->push_back(
          {"/container/volumes", "with a secret must have a containerPath and no other field"});
    }
    secrets->files.push_back({path, std::string(volume["secret"].as_string())});
  }
}

void read_pull_config(const Json& container, AppSecrets* secrets, Faults* faults) {
  const Json& config = container["docker"]["pullConfig"];
  secrets->pull_config = std::string(config["secret"].as_string());
  if (says_nothing(config)) {
    return;
  }
  if (secrets->pull_config.empty() || config.members().size() != 1) {
    faults->push_back({"/container/docker/pullConfig", R"(must be like {"secret":"registry"})"});
  }
}

v1::Secret reference_to(const std::string& source) {
  v1::Secret secret;
  secret.set_type(v1::Secret::REFERENCE);
  secret.mutable_reference()->set_name(source);
  return secret;
}

}  // namespace

AppSecrets secrets_of(const core::App& app) {
  AppSecrets secrets;
  const auto json = app.secrets.empty() ? Result<Json>(Json()) : json::parse(app.secrets);
  if (json) {
    secrets.sources = texts_from((*json)["sources"]);
    secrets.variables = texts_from((*json)["env"]);
    secrets.pull_config = std::string((*json)["pull"].as_string());
    for (const Json& file : (*json)["files"].items()) {
      secrets.files.push_back(
          {std::string(file["path"].as_string()), std::string(file["secret"].as_string())});
    }
  }
  return secrets;
}

std::string text_of(const AppSecrets& secrets) {
  if (secrets.sources.empty() && secrets.variables.empty() && secrets.files.empty() &&
      secrets.pull_config.empty()) {
    return "";
  }
  Json files = Json::array();
  for (const SecretFile& file : secrets.files) {
    files.push(Json::object({{"path", file.path}, {"secret", file.secret}}));
  }
  Json all = Json::object({{"sources", object_of(secrets.sources)},
                           {"env", object_of(secrets.variables)},
                           {"files", std::move(files)}});
  if (!secrets.pull_config.empty()) {
    all.set("pull", secrets.pull_config);
  }
  return json::to_string(all);
}

void read_secrets(const SecretFields& fields, core::App* app, Faults* faults) {
  AppSecrets secrets = secrets_of(*app);
  if (fields.secrets != nullptr) {
    read_sources(*fields.secrets, &secrets, faults);
  }
  if (fields.env != nullptr) {
    secrets.variables.clear();
    for (const auto& [name, value] : fields.env->members()) {
      if (value["secret"].is_string()) {
        secrets.variables[name] = std::string(value["secret"].as_string());
      }
    }
  }
  if (fields.container != nullptr) {
    read_files(*fields.container, &secrets, faults);
    read_pull_config(*fields.container, &secrets, faults);
  }
  app->secrets = text_of(secrets);
}

Json without_secrets(const Json& container) {
  Json kept = Json::object();
  bool had_secrets = false;
  for (const auto& [name, value] : container.members()) {
    if (name != "volumes") {
      const bool pulls = name == "docker" && value.is_object();
      kept.append_member(name, pulls ? without_member(value, "pullConfig") : value);
      continue;
    }
    Json volumes = Json::array();
    for (const Json& volume : value.items()) {
      volume.find("secret") == nullptr ? static_cast<void>(volumes.push(volume))
                                       : static_cast<void>(had_secrets = true);
    }
    kept.append_member(name, std::move(volumes));
  }
  const bool is_bare = had_secrets && kept["docker"].is_null() && kept["linuxInfo"].is_null() &&
                       kept["portMappings"].is_null() && kept["volumes"].items().empty();
  return is_bare ? Json() : kept;
}

void check_secrets(const core::App& app, Faults* faults) {
  const AppSecrets secrets = secrets_of(app);
  const auto demand = [&](const std::string& name, const std::string& path) {
    if (!secrets.sources.contains(name)) {
      faults->push_back(
          {path, "names the secret \"" + name + "\", which \"secrets\" does not have"});
    }
  };
  for (const auto& [variable, secret] : secrets.variables) {
    demand(secret, "/env(" + variable + ")");
  }
  if (!secrets.pull_config.empty()) {
    demand(secrets.pull_config, "/container/docker/pullConfig");
  }
  for (const SecretFile& file : secrets.files) {
    demand(file.secret, "/container/volumes");
    if (("/" + file.path + "/").contains("/../")) {
      faults->push_back({"/container/volumes", "must stay in the sandbox: " + file.path});
    } else if (file.path.starts_with('/') && app.container.empty()) {
      faults->push_back(
          {"/container/volumes",
           "with a secret need an image or a relative containerPath in the sandbox: " + file.path});
    }
  }
}

std::vector<std::string> unused_secret_warnings(const core::App& app) {
  std::vector<std::string> warnings;
  if (app.secrets.empty() || !app.setup.empty()) {
    return warnings;
  }
  AppSecrets secrets = secrets_of(app);
  secrets.sources.erase(secrets.pull_config);
  for (const auto& [variable, name] : secrets.variables) {
    secrets.sources.erase(name);
  }
  for (const SecretFile& file : secrets.files) {
    secrets.sources.erase(file.secret);
  }
  for (const auto& [name, source] : secrets.sources) {
    warnings.push_back("its tasks do not get the secret \"" + name +
                       "\": use it in env or in a volume");
  }
  return warnings;
}

void write_secrets(const core::App& app, Json* json) {
  if (app.secrets.empty()) {
    return;
  }
  const AppSecrets secrets = secrets_of(app);
  Json sources = Json::object();
  for (const auto& [name, source] : secrets.sources) {
    sources.append_member(name, Json::object({{"source", source}}));
  }
  json->set("secrets", std::move(sources));
  Json env = (*json)["env"];
  for (const auto& [name, secret] : secrets.variables) {
    env.set(name, Json::object({{"secret", secret}}));
  }
  json->set("env", std::move(env));
  if (!secrets.pull_config.empty()) {
    Json container = (*json)["container"];
    Json docker = container["docker"];
    docker.set("pullConfig", Json::object({{"secret", secrets.pull_config}}));
    json->set("container", container.set("docker", std::move(docker)));
  }
  if (secrets.files.empty()) {
    return;
  }
  Json container =
      json->find("container") == nullptr ? Json::object({{"type", "MESOS"}}) : (*json)["container"];
  Json volumes = container["volumes"].is_array() ? container["volumes"] : Json::array();
  for (const SecretFile& file : secrets.files) {
    volumes.push(Json::object({{"containerPath", file.path}, {"secret", file.secret}}));
  }
  json->set("container", container.set("volumes", std::move(volumes)));
}

void fill_secrets(const core::App& app, v1::TaskInfo* task) {
  const AppSecrets secrets = secrets_of(app);
  const auto source_of = [&](const std::string& name) {
    const auto source = secrets.sources.find(name);
    return source == secrets.sources.end() ? name : source->second;
  };
  for (const auto& [name, secret] : secrets.variables) {
    v1::Environment::Variable* variable =
        task->mutable_command()->mutable_environment()->add_variables();
    variable->set_name(name);
    variable->set_type(v1::Environment::Variable::SECRET);
    *variable->mutable_secret() = reference_to(source_of(secret));
  }
  if (!secrets.pull_config.empty()) {
    // DockerInfo has no field for it, so agents look here for both types.
    v1::Image& image = *task->mutable_container()->mutable_mesos()->mutable_image();
    if (task->container().has_docker()) {
      image.set_type(v1::Image::DOCKER);
      image.mutable_docker()->set_name(task->container().docker().image());
    }
    *image.mutable_docker()->mutable_config() = reference_to(source_of(secrets.pull_config));
  }
  for (const SecretFile& file : secrets.files) {
    if (!task->has_container()) {
      task->mutable_container()->set_type(v1::ContainerInfo::MESOS);
    }
    v1::Volume* volume = task->mutable_container()->add_volumes();
    volume->set_mode(v1::Volume::RO);
    volume->set_container_path(file.path);
    volume->mutable_source()->set_type(v1::Volume::Source::SECRET);
    *volume->mutable_source()->mutable_secret() = reference_to(source_of(file.secret));
  }
}

}  // namespace synod::services
