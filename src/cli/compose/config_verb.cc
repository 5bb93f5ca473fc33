// `synod compose config`: the loaded project as a Compose file.
#include <fmt/format.h>

#include <algorithm>

#include "cli/compose/verb.h"
#include "orchestration/compose/checks.h"
#include "orchestration/compose/keys.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "platform/yaml/yaml.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using compose::Form;
using Json = json::Value;

// So that loading it again does not interpolate twice.
std::string with_doubled_dollars(const std::string& text) {
  std::string escaped;
  for (const char c : text) {
    escaped.append(c == '$' ? 2 : 1, c);
  }
  return escaped;
}

Json written_scalar(const compose::Node& node, Form form) {
  const std::int64_t number = compose::number_or(node, 0);
  switch (form) {
    case Form::boolean: return compose::is_true(node);
    case Form::integer:
    case Form::size: return number;
    case Form::decimal: return static_cast<double>(number) / 1000;
    case Form::mode: return fmt::format("{:04o}", number);
    case Form::duration:
      return number % 1000 == 0 ? fmt::format("{}s", number / 1000) : fmt::format("{}ms", number);
    case Form::opaque:
      // Its type is not known, but a plain true or 5 should not become text.
      if (const auto plain = json::parse(node.text); node.is_plain && plain) {
        return *plain;
      }
      [[fallthrough]];
    default: return with_doubled_dollars(node.text);
  }
}

// `pattern` is the node's Key::path.
Json written_node(const compose::Node& node, Form form, const std::string& pattern) {
  if (node.is_null() || node.is_scalar()) {
    return node.is_null() ? Json() : written_scalar(node, form);
  }
  Json written = node.is_map() ? Json::object() : Json::array();
  for (const compose::Node& child : node.children) {
    // The loader has copied it from the variable that `environment` names.
    if ((pattern == "secrets.*" || pattern == "configs.*") && child.key == "content" &&
        !node["environment"].is_null()) {
      continue;
    }
    const std::string below = compose::join_path(pattern, form == Form::section ? child.key : "*");
    const compose::Key* key = compose::find_key(below);
    const Form unlisted = form == Form::opaque ? Form::opaque : Form::text;
    Json value = written_node(child, key == nullptr ? unlisted : key->form, below);
    node.is_map() ? written.append_member(child.key, std::move(value))
                  : written.push(std::move(value));
  }
  return written;
}

bool is_all_utf8(const compose::Node& node) {
  return compose::is_utf8(node.key) && compose::is_utf8(node.text) &&
         std::ranges::all_of(node.children, is_all_utf8);
}

class ConfigVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("quiet,-q", &is_quiet_, "config: only validate");
    flags.toggle("services", &lists_services_, "config: print the names of the services");
    flags.toggle("volumes", &lists_volumes_, "config: print the names of the volumes");
    flags.toggle("profiles", &lists_profiles_, "config: print the names of the profiles");
    flags.toggle("images", &lists_images_, "config: print the names of the images");
    flags.text("format=yaml|json", &format_, "config: the output format");
  }

  Result<int> run(const ComposeCall& call) override {
    if (format_ != "yaml" && format_ != "json") {
      return Error{ErrorCode::invalid_argument, "--format is yaml or json"};
    }
    SYNOD_TRY_ASSIGN(OpenProject open, open_called_project(call));
    SYNOD_TRY_ASSIGN(const compose::Translation translation, translate_for_any_cluster(open));
    for (const std::string& warning : warnings_of(open, translation)) {
      stdio::println(stderr, " warning: {}", warning);
    }
    if (const auto chosen = with_dependencies(open, call.project.services); !chosen.empty()) {
      std::erase_if(open.project.model.member("services").children,
                    [&](const compose::Node& service) { return !chosen.contains(service.key); });
    }
    if (is_quiet_) {
      return exit_success;
    }
    if (!lists_services_ && !lists_volumes_ && !lists_profiles_ && !lists_images_) {
      return print_file(open.project);
    }
    for (const std::string& name : names_in(open.project)) {
      stdio::println("{}", name);
    }
    return exit_success;
  }

 private:
  std::vector<std::string> names_in(const compose::Project& project) const {
    const compose::Node& services = project.model["services"];
    if (lists_services_) {
      return compose::start_order(services);
    }
    std::set<std::string> names;
    if (lists_volumes_) {
      for (const compose::Node& volume : project.model["volumes"].children) {
        names.insert(volume.key);
      }
    } else if (lists_profiles_) {
      for (const compose::Node* all : {&services, &project.disabled["services"]}) {
        for (const compose::Node& service : all->children) {
          const std::vector<std::string> own = compose::texts_of(service["profiles"]);
          names.insert(own.begin(), own.end());
        }
      }
    } else {
      for (const compose::Node& service : services.children) {
        const std::string& image = service["image"].text;
        names.insert(image.empty() ? project.name + "-" + service.key : image);
      }
    }
    return {names.begin(), names.end()};
  }

  Result<int> print_file(const compose::Project& project) const {
    if (!is_all_utf8(project.model)) {
      return Error{ErrorCode::invalid_argument, "a value of the project is not UTF-8 text"};
    }
    Json file = Json::object({{"name", project.name}});
    const Json model = written_node(project.model, Form::section, "");
    for (const auto& [key, value] : model.members()) {
      if (!value.members().empty()) {
        file.set(key, value);
      }
    }
    stdio::print("{}", format_ == "json" ? json::to_pretty_string(file) + "\n" : to_yaml(file));
    return exit_success;
  }

  bool is_quiet_ = false;
  bool lists_services_ = false;
  bool lists_volumes_ = false;
  bool lists_profiles_ = false;
  bool lists_images_ = false;
  std::string format_ = "yaml";
};

}  // namespace

std::unique_ptr<ComposeVerb> make_config_verb(std::string_view name) {
  return name == "config" ? std::make_unique<ConfigVerb>() : nullptr;
}

}  // namespace synod::cli
