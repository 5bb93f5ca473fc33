#include "orchestration/compose/normalize.h"

#include <map>

#include "orchestration/compose/keys.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/short_forms.h"
#include "platform/base/input_limits.h"
#include "platform/base/nearest.h"

namespace synod::compose {
namespace {

// Of services, volumes, ports and the like, which are searched one by one.
constexpr std::size_t entries_max = limits::app_variables.value;

std::optional<std::int64_t> number_of(const Node& node, Form form) {
  const std::string text = node.is_plain ? plain_as_text(node.text) : node.text;
  switch (form) {
    case Form::decimal: return read_thousandths(node.text);
    case Form::duration: return read_milliseconds(node.text);
    case Form::size: return read_bytes(text);
    case Form::mode: return read_integer(text, node.is_plain ? 10 : 8);
    default: return read_integer(text);
  }
}

std::string number_wanted(Form form) {
  switch (form) {
    case Form::decimal: return "must be a number, such as 0.5";
    case Form::duration: return "must be a duration with a unit, such as 30s or 1m30s";
    case Form::size: return "must be a size, such as 512m";
    case Form::mode: return "must be an octal mode, such as 0440";
    default: return "must be an integer";
  }
}

class Normalizer {
 public:
  Normalizer(const Origin& origin, std::vector<std::string>* warnings)
      : origin_(origin), warnings_(warnings) {}

  Status section(Node* node, const std::string& pattern, const std::string& path) {
    if (!node->is_map()) {
      return fault(*node, path, "must be a map");
    }
    std::erase_if(node->children, [&pattern](const Node& child) {
      return child.key.starts_with("x-") && find_key(join_path(pattern, child.key)) == nullptr;
    });
    for (Node& child : node->children) {
      const Key* key = !child.key.contains('.') ? find_key(join_path(pattern, child.key)) : nullptr;
      if (key == nullptr) {
        const auto meant = nearest(child.key.substr(0, 100), keys_below(pattern));
        return fault(
            child, join_path(path, child.key),
            "is not a key of Compose files" + (meant ? "; did you mean \"" + *meant + "\"?" : ""));
      }
      SYNOD_TRY(value(&child, *key, join_path(path, child.key)));
    }
    return {};
  }

 private:
  Status value(Node* node, const Key& key, const std::string& path) {
    if (node->tag == "!reset") {
      *node = node_at(*node, Node::Kind::null);
    } else if (!node->tag.empty() && node->tag != "!override") {
      return fault(*node, path, "the tag " + node->tag + " is not supported");
    }
    if (node->is_null() || key.form == Form::opaque) {
      return {};
    }
    if (node->children.size() > entries_max) {
      return fault(*node, path, "has more than " + std::to_string(entries_max) + " entries");
    }
    if (const Status expanded = expand_short_form(key.path, node); !expanded) {
      return fault(*node, path, expanded.error().message);
    }
    switch (key.form) {
      case Form::section: SYNOD_TRY(section(node, std::string(key.path), path)); break;
      case Form::named:
      case Form::items: SYNOD_TRY(entries(node, key, path)); break;
      case Form::pairs: SYNOD_TRY(pairs(node, path)); break;
      case Form::texts:
      case Form::command: SYNOD_TRY(words(node, key.form, path)); break;
      default: SYNOD_TRY(scalar(node, key.form, path)); break;
    }
    resolve_paths(node, key.path);
    return {};
  }

  Status entries(Node* node, const Key& key, const std::string& path) {
    if (key.form == Form::named ? !node->is_map() : !node->is_list()) {
      return fault(*node, path, key.form == Form::named ? "must be a map" : "must be a list");
    }
    const Key& each = *find_key(std::string(key.path) + ".*");
    for (Node& child : node->children) {
      if (node->is_list() && child.is_null()) {
        return fault(child, path, "has an empty item");
      }
      SYNOD_TRY(value(&child, each, node->is_map() ? join_path(path, child.key) : path));
    }
    return {};
  }

  Status pairs(Node* node, const std::string& path) {
    if (node->is_scalar()) {
      return fault(*node, path, "must be a map, or a list of NAME=VALUE");
    }
    std::map<std::string, Node> by_name;
    for (Node& entry : node->children) {
      if (entry.is_map() || entry.is_list() || (node->is_list() && entry.is_null())) {
        return fault(entry, path, node->is_list() ? "expected NAME=VALUE" : "a value must be text");
      }
      if (node->is_list()) {
        const std::size_t equals = entry.text.find('=');
        entry.key = entry.text.substr(0, equals);
        entry.kind = equals == std::string::npos ? Node::Kind::null : Node::Kind::scalar;
        entry.text = entry.is_null() ? "" : entry.text.substr(equals + 1);
      } else if (const std::string read = plain_as_text(entry.text);
                 entry.is_plain && read != entry.text) {
        warnings_->push_back(entry.where + ": " + join_path(path, entry.key) + ": YAML reads " +
                             entry.text + " as " + read + "; put it in quotes to keep it");
        entry.text = read;
      }
      if (entry.key.empty()) {
        return fault(entry, path, "a name is empty");
      }
      by_name[entry.key] = entry;
    }
    *node = node_at(*node, Node::Kind::map);
    for (auto& [name, entry] : by_name) {
      node->children.push_back(std::move(entry));
    }
    return {};
  }

  static Status words(Node* node, Form form, const std::string& path) {
    if (node->is_scalar()) {
      auto split = form == Form::command ? split_command(node->text) : std::vector{node->text};
      if (!split) {
        return fault(*node, path, split.error().message);
      }
      *node = node_at(*node, Node::Kind::list);
      for (std::string& word : *split) {
        append(node, std::move(word));
      }
    }
    for (const Node& item : node->children) {
      if (!item.is_scalar()) {
        return fault(item, path, "each item must be text; quote one that has a colon and a space");
      }
    }
    return node->is_list() ? Status() : fault(*node, path, "must be a list");
  }

  Status scalar(Node* node, Form form, const std::string& path) const {
    if (!node->is_scalar()) {
      return fault(*node, path, "must be a single value");
    }
    if (form == Form::path) {
      node->text = resolved(node->text);
    } else if (form == Form::boolean) {
      const auto truth = read_boolean(node->text);
      if (!truth) {
        return fault(*node, path, "must be true or false");
      }
      node->text = *truth ? "true" : "false";
    } else if (form != Form::text) {
      const auto number = number_of(*node, form);
      if (!number) {
        return fault(*node, path, number_wanted(form));
      }
      node->text = std::to_string(*number);
    }
    return {};
  }

  std::string resolved(const std::string& path) const {
    const bool is_at_home = (path + "/").starts_with("~/");
    return absolute_in(origin_.directory, is_at_home ? origin_.home + "/" + path.substr(1) : path);
  }

  // Those that the form of their key does not mark as paths.
  void resolve_paths(Node* node, std::string_view pattern) const {
    if (pattern == "services.*.build.context" && !is_remote_context(node->text)) {
      node->text = resolved(node->text);
    } else if (pattern == "services.*.volumes.*.target" && node->text.starts_with('/')) {
      node->text = absolute_in("/", node->text);
    } else if (pattern == "services.*.volumes.*" && (*node)["type"].text == "bind" &&
               !(*node)["source"].text.empty()) {
      node->set("source", resolved((*node)["source"].text));
    } else if (pattern == "volumes.*.driver_opts" && (*node)["o"].text == "bind" &&
               !(*node)["device"].text.empty()) {
      node->set("device", resolved((*node)["device"].text));
    } else if (pattern == "include.*.path" || pattern == "include.*.env_file" ||
               pattern.ends_with(".label_file") || pattern.ends_with(".additional_contexts")) {
      for (Node& child : node->children) {
        const bool is_path = !is_remote_context(child.text) && !child.text.starts_with("service:");
        child.text = is_path ? resolved(child.text) : child.text;
      }
    }
  }

  const Origin& origin_;
  std::vector<std::string>* warnings_;
};

}  // namespace

bool is_remote_context(const std::string& context) {
  return context.contains("://") || context.starts_with("git@") ||
         context.starts_with("github.com/");
}

Status normalize(Node* document, const Origin& origin, std::vector<std::string>* warnings) {
  return Normalizer(origin, warnings).section(document, "", "");
}

}  // namespace synod::compose
