// What runs in a service's container, and with which privileges.
#include <algorithm>
#include <array>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// The service whose build makes this one's image; nullptr if it comes from a registry.
const Node* builder_of(const Draft& draft) {
  if (is_built(draft.service, draft.site.is_stack)) {
    return &draft.service;
  }
  const auto other = draft.relations.builders.find(draft.service["image"].text);
  return other == draft.relations.builders.end() ? nullptr : other->second;
}

void check_build(const Draft& draft) {
  const Node& build = draft.service["build"];
  for (const Node& context : build["additional_contexts"].children) {
    if (context.text.starts_with("service:")) {
      draft.reject(context, "build.additional_contexts", "another service cannot be a context");
    }
  }
  for (const Node& secret : build["secrets"].children) {
    const Node& source = draft.project.model["secrets"][secret["source"].text];
    if (source["file"].is_null() && source["environment"].is_null()) {
      draft.reject(secret, "build.secrets",
                   "a secret of a build needs a file or an environment variable");
    }
  }
}

void add_image(Draft* draft) {
  const Node& service = draft->service;
  const Node* builder = builder_of(*draft);
  std::string image = service["image"].text;
  if (builder != nullptr) {
    const auto built = draft->site.built_images.find(builder->key);
    image = built != draft->site.built_images.end() ? built->second : "/not-built-yet.tar";
  }
  if (builder == &service) {
    check_build(*draft);
  } else if (!service["build"].is_null()) {
    draft->ignore("build");
  }
  const auto digest = draft->site.digests.find(service.key);
  const bool is_resolved = builder == nullptr && digest != draft->site.digests.end();
  draft->docker.set("image", is_resolved ? image + "@" + digest->second : image);
  if (is_resolved) {
    draft->labels.set(digest_label, digest->second);
  }
  const std::string& policy = service["pull_policy"].text;
  if (policy == "always" && builder == nullptr) {
    if (!is_resolved) {
      draft->docker.set("forcePullImage", true);
    }
  } else if (builder == nullptr && !image.starts_with('/') && !policy.empty() &&
             policy != "missing" && policy != "if_not_present") {
    draft->reject(service["pull_policy"], "pull_policy",
                  policy == "never" || policy == "build"
                      ? "the image " + image + " is not built, so only a registry can provide it"
                      : "must be missing, always, build or never");
  }
}

// Each has a few values that ask for what happens anyway, or that change nothing here.
void check_engine_settings(const Draft& draft) {
  using Values = std::initializer_list<std::string_view>;
  const auto check = [&draft](const Node& node, const std::string& key, Values honored,
                              Values ignored, const std::string& why) {
    if (std::ranges::contains(ignored, node.text)) {
      draft.ignore(key);
    } else if (!node.text.empty() && !std::ranges::contains(honored, node.text)) {
      draft.reject(node, key, why);
    }
  };
  const Node& service = draft.service;
  check(service["platform"], "platform", {"linux"}, {},
        "each agent pulls the Linux image for its own architecture; remove this key");
  check(service["runtime"], "runtime", {}, {"runc", "crun"}, "only runc and crun are supported");
  check(service["userns_mode"], "userns_mode", {}, {"host"},
        "the limit userns of the namespace decides");
  check(service["logging"]["driver"], "logging.driver", {"json-file", "local"}, {},
        "must be json-file or local: output is always kept in files on the node");
}

void add_command(Draft* draft) {
  const Node& entrypoint = draft->service["entrypoint"];
  const Node& command = draft->service["command"];
  Json args = Json::array();
  if (entrypoint.is_list()) {
    draft->parameter("entrypoint", entrypoint.children.empty() ? "" : entrypoint.children[0].text);
    for (std::size_t i = 1; i < entrypoint.children.size(); ++i) {
      args.push(entrypoint.children[i].text);
    }
  }
  for (const Node& word : command.children) {
    args.push(word.text);
  }
  if (!args.items().empty()) {
    draft->app.set("args", args);
  } else if (command.is_list() && !entrypoint.is_list()) {
    draft->docker.set("ignoreImageCmd", true);
  }
}

// Swarm's templates as those that the app scheduler expands for each task.
std::string as_template(const Node& variable, Draft* draft) {
  const std::string service = draft->project.name + "_" + draft->service.key;
  const std::pair<const char*, std::string> templates[] = {
      {"{{.Task.Slot}}", "{{ instance }}"},
      {"{{.Task.ID}}", "{{ task }}"},
      {"{{.Task.Name}}", service + ".{{ instance }}.{{ task }}"},
      {"{{.Node.Hostname}}", "{{ node.hostname }}"},
      {"{{.Service.Name}}", service}};
  std::string text = variable.text;
  std::string rest = text;
  for (const auto& [swarm, ours] : templates) {
    text = replaced(text, swarm, ours);
    rest = replaced(rest, swarm, "");
  }
  if (rest.contains("{{") || !is_utf8(text)) {
    draft->reject(variable, "environment." + variable.key,
                  "only the templates .Task.Slot, .Task.ID, .Task.Name, .Node.Hostname and "
                  ".Service.Name are expanded");
  }
  draft->list_in("compose.templates", variable.key);
  return text;
}

void add_environment(Draft* draft) {
  Json env = Json::object();
  for (const Node& variable : draft->service["environment"].children) {
    const auto has = [&variable](const char* part) { return variable.text.contains(part); };
    if (draft->site.is_stack && (has("{{.Task.") || has("{{.Node.") || has("{{.Service."))) {
      env.append_member(variable.key, as_template(variable, draft));
    } else if (!is_utf8(variable.text)) {
      draft->reject(variable, "environment." + variable.key, "is not UTF-8 text");
    } else if (variable.is_scalar()) {
      env.append_member(variable.key, variable.text);
    }
  }
  draft->app.set("env", env);
}

void add_plain_parameters(Draft* draft) {
  using Names = std::pair<const char*, const char*>;  // the key, and its parameter
  constexpr std::array<Names, 11> plain = {{{"user", "user"},
                                            {"working_dir", "workdir"},
                                            {"group_add", "group-add"},
                                            {"cap_add", "cap-add"},
                                            {"cap_drop", "cap-drop"},
                                            {"security_opt", "security-opt"},
                                            {"shm_size", "shm-size"},
                                            {"read_only", "read-only"},
                                            {"init", "init"},
                                            {"privileged", "privileged"},
                                            {"tmpfs", "tmpfs"}}};
  const Node& service = draft->service;
  for (const auto& [key, name] : plain) {
    const Node& node = service[key];
    for (const std::string& value : node.is_list() ? texts_of(node) : std::vector{node.text}) {
      if (!value.empty() && value != "false") {
        draft->parameter(name, value);
      }
    }
  }
  if (service["labels"][oneoff_label].text == "held") {
    draft->parameter("hold", "true");
  } else if (read_boolean(service["tty"].text).value_or(false)) {
    draft->parameter("tty", "true");
  }
  for (const Node& setting : service["sysctls"].children) {
    draft->parameter("sysctl", setting.key + "=" + setting.text);
  }
  for (const Node& limit : service["ulimits"].children) {
    draft->parameter("ulimit", limit.key + "=" + limit["soft"].text + ":" + limit["hard"].text);
  }
  for (const Node& device : service["devices"].children) {
    const std::string& access = device["permissions"].text;
    draft->parameter("device", device["source"].text + ":" +
                                   either(device["target"], device["source"]).text + ":" +
                                   (access.empty() ? "rwm" : access));
  }
}

void add_privileges(Draft* draft) {
  const Node& service = draft->service;
  Privileges& privileges = draft->translation.privileges;
  for (const std::string key : {"pid", "ipc"}) {
    const std::string& mode = service[key].text;
    if (mode == "host") {
      draft->parameter(key, mode);
      privileges.is_privileged = true;
    } else if (!mode.empty() && mode != "private" && mode != "shareable") {
      draft->reject(service[key], key, "only the host's namespace can be shared");
    }
  }
  for (const Node& capability : service["cap_add"].children) {
    const std::string name = text::to_upper(capability.text);
    privileges.capabilities.insert(name.substr(name.starts_with("CAP_") ? 4 : 0));
  }
  if (!service["user"].text.empty()) {
    privileges.users.insert(service["user"].text);
  }
  for (const Node& group : service["group_add"].children) {
    privileges.groups.insert(group.text);
  }
  const auto is_opt_out = [](const Node& option) { return option.text.ends_with("unconfined"); };
  privileges.is_privileged = privileges.is_privileged || is_true(service["privileged"]) ||
                             !service["devices"].children.empty() ||
                             std::ranges::any_of(service["security_opt"].children, is_opt_out);
}

}  // namespace

// Unlike other secrets, a new login restarts nothing.
void add_registry_login(Draft* draft) {
  const auto found = draft->site.logins.find(draft->service.key);
  if (found == draft->site.logins.end() || builder_of(*draft) != nullptr) {
    return;
  }
  const Login& login = found->second;
  const std::string path = draft->site.group + "/" + login.secret;
  if (!login.config.empty()) {
    draft->translation.secrets[path] = login.config;
  }
  Json secrets = std::as_const(draft->app)["secrets"];
  draft->app.set("secrets", secrets.set(login.secret, Json::object({{"source", path.substr(1)}})));
  draft->docker.set("pullConfig", Json::object({{"secret", login.secret}}));
}

void add_process(Draft* draft) {
  add_image(draft);
  check_engine_settings(*draft);
  add_command(draft);
  add_environment(draft);
  add_plain_parameters(draft);
  add_privileges(draft);
}

}  // namespace synod::compose
