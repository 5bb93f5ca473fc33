#include "orchestration/containerizer/secrets.h"

#include <utility>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;
using SaidVariable = v1::Environment::Variable;

SecretWish wish_for(const v1::Secret& secret, const std::string& variable,
                    const std::string& path) {
  if (secret.type() == v1::Secret::VALUE) {
    return {"", variable, path, secret.value().data()};
  }
  return {secret.reference().name(), variable, path};
}

void add_variables(const v1::CommandInfo& command, SecretWishes* all) {
  for (const SaidVariable& variable : command.environment().variables()) {
    if (variable.type() == SaidVariable::SECRET) {
      all->wishes.push_back(wish_for(variable.secret(), variable.name(), ""));
    }
  }
}

void add_files(const v1::ContainerInfo& container, SecretWishes* all) {
  if (const v1::Secret& config = container.mesos().image().docker().config();
      config.type() == v1::Secret::REFERENCE) {
    all->wishes.push_back(wish_for(config, "", ""));
    all->wishes.back().is_pull_config = true;
  }
  for (const v1::Volume& volume : container.volumes()) {
    if (is_secret(volume)) {
      all->wishes.push_back(wish_for(volume.source().secret(), "", volume.container_path()));
    }
  }
}

}  // namespace

std::optional<std::string> unsupported_source(const v1::Secret& secret) {
  if (secret.type() == v1::Secret::VALUE && secret.has_value()) {
    return std::nullopt;
  }
  if (secret.type() != v1::Secret::REFERENCE || secret.reference().name().empty()) {
    return "a secret needs the type REFERENCE and a name, or VALUE and a value";
  }
  return secret.reference().has_key()
             ? std::optional<std::string>("a key within a secret is not supported by this agent")
             : std::nullopt;
}

bool is_secret(const v1::Volume& volume) {
  return volume.source().type() == v1::Volume::Source::SECRET;
}

std::optional<std::string> unsupported_secrets(const v1::CommandInfo& command) {
  for (const SaidVariable& variable : command.environment().variables()) {
    if (variable.type() == SaidVariable::SECRET) {
      if (auto why = unsupported_source(variable.secret())) {
        return why;
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> unsupported_secret(const v1::Volume& volume, bool has_image) {
  const std::string& path = volume.container_path();
  const bool leaves =
      path.empty() || (path.front() == '/' && !has_image) || ("/" + path + "/").contains("/../");
  if (leaves) {
    return "a secret whose path is not below the sandbox is not supported by this agent, but for "
           "an absolute path in an image";
  }
  return unsupported_source(volume.source().secret());
}

void add_file_secrets(Plan& plan) {
  for (SecretWish& wish : plan.secrets.wishes) {
    if (wish.path.starts_with('/')) {
      wish.name_in_files = "at " + wish.path;
      plan.setup.files.push_back(
          {std::exchange(wish.path, ""), mesos::TaskFile::Kind::secret, wish.name_in_files});
    }
  }
  for (const auto& [name, source] : plan.setup.secrets) {
    SecretWish& wish = plan.secrets.wishes.emplace_back();
    wish.source = source;
    wish.name_in_files = name;
  }
}

SecretWishes secrets_of(const Request& request, const std::string& owner) {
  SecretWishes all;
  all.framework = request.key.framework_id;
  all.owner = owner;
  if (!request.tasks.empty()) {
    all.task = request.tasks.front().task_id().value();
  }
  if (request.kind == RunKind::command && !request.tasks.empty()) {
    add_variables(request.tasks.front().command(), &all);
    add_files(request.tasks.front().container(), &all);
  } else {
    add_variables(request.executor.command(), &all);
    add_files(request.executor.container(), &all);
  }
  return all;
}

}  // namespace synod::containerizer
