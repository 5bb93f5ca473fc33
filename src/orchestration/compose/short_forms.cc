#include "orchestration/compose/short_forms.h"

#include <algorithm>
#include <array>

#include "orchestration/compose/scalars.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

Error expected(const std::string& form) {
  return Error{ErrorCode::invalid_argument, "expected " + form};
}

// Cuts the text behind the last `mark` off, and returns it; all of it if there is no mark.
std::string_view cut_last(std::string_view* text, char mark) {
  const std::size_t at = text->rfind(mark);
  const std::string_view last = text->substr(at == std::string_view::npos ? 0 : at + 1);
  *text = text->substr(0, at == std::string_view::npos ? 0 : at);
  return last;
}

Status add_short_ports(const Node& item, Node* list) {
  std::string_view rest = item.text;
  const std::string protocol = !rest.contains('/') ? "tcp" : text::to_lower(cut_last(&rest, '/'));
  SYNOD_TRY_ASSIGN(const PortRange inside, read_port_range(cut_last(&rest, ':')));
  const std::string published(cut_last(&rest, ':'));
  SYNOD_TRY_ASSIGN(const PortRange outside,
                   published.empty() ? Result<PortRange>(inside) : read_port_range(published));
  const int more = inside.last - inside.first;
  if (more != 0 && more != outside.last - outside.first) {
    return expected("two ranges of the same length");
  }
  if (list->children.size() + static_cast<std::size_t>(more) >= limits::app_ports.value) {
    return Error{ErrorCode::too_large, limits::past(limits::app_ports)};
  }
  for (int i = 0; i <= more; ++i) {
    Node port = node_at(item, Node::Kind::map);
    port.set("target", std::to_string(inside.first + i));
    port.set("protocol", protocol);
    if (!published.empty()) {
      port.set("published", more == 0 ? published : std::to_string(outside.first + i));
    }
    if (!rest.empty()) {
      port.set("host_ip", std::string(text::trim(rest, "[]")));
    }
    list->children.push_back(std::move(port));
  }
  return {};
}

Status expand_ports(Node* node) {
  for (Node& item : std::exchange(node->children, {})) {
    if (item.is_scalar()) {
      SYNOD_TRY(add_short_ports(item, node));
      continue;
    }
    if (item.is_map() && item["protocol"].is_null()) {
      item.set("protocol", "tcp");
    }
    node->children.push_back(std::move(item));
  }
  return {};
}

void add_mount_option(const std::string& option, Node* mount) {
  constexpr std::array<std::string_view, 6> propagations = {"private", "rprivate", "shared",
                                                            "rshared", "slave",    "rslave"};
  if (option == "ro" || option == "rw") {
    mount->set("read_only", option == "ro" ? "true" : "false");
  } else if (option == "nocopy") {
    mount->member("volume").set("nocopy", "true");
  } else if (option == "z" || option == "Z") {
    mount->member("bind").set("selinux", option);
  } else if (std::ranges::contains(propagations, option)) {
    mount->member("bind").set("propagation", option);
  } else if (option == "cached" || option == "delegated" || option == "consistent") {
    mount->set("consistency", option);
  } else {
    mount->set("options", "unknown");  // for keys.cc to reject; `down` must still load the file
  }
}

Status expand_mount(Node* node) {
  const std::vector<std::string> parts = text::to_strings(text::split(node->text, ':'));
  if (parts.size() > 3 || std::ranges::contains(parts, "")) {
    return expected("[SOURCE:]TARGET[:OPTIONS]");
  }
  *node = node_at(*node, Node::Kind::map);
  const bool is_bind = parts.size() > 1 && parts[0].find_first_of("./~") == 0;
  node->set("type", is_bind ? "bind" : "volume");
  node->set("target", parts[parts.size() > 1 ? 1 : 0]);
  if (parts.size() > 1) {
    node->set("source", parts[0]);
  }
  if (is_bind) {
    node->member("bind").set("create_host_path", "true");
  }
  if (parts.size() == 3) {
    for (const std::string_view option : text::fields(parts[2], ",")) {
      add_mount_option(std::string(option), node);
    }
  }
  return {};
}

Status expand_device(Node* node) {
  const std::vector<std::string> parts = text::to_strings(text::split(node->text, ':'));
  if (parts.size() > 3) {
    return expected("SOURCE[:TARGET[:PERMISSIONS]]");
  }
  *node = node_at(*node, Node::Kind::map);
  node->set("source", parts[0]);
  node->set("target", parts[parts.size() > 1 ? 1 : 0]);
  node->set("permissions", parts.size() > 2 ? parts[2] : "rwm");
  return {};
}

// Into a list of HOST=ADDRESS.
Status expand_hosts(Node* node) {
  Node list = node_at(*node, Node::Kind::list);
  const auto add = [&list](const std::string& host, std::string_view address) {
    append(&list, host + "=" + std::string(text::trim(address, "[]")));
  };
  for (const Node& entry : node->children) {
    if (node->is_map()) {
      for (const std::string& address :
           entry.is_list() ? texts_of(entry) : std::vector{entry.text}) {
        add(entry.key, address);
      }
      continue;
    }
    const std::size_t mark = entry.text.find_first_of("=:");
    if (mark == std::string::npos) {
      return expected("HOST=ADDRESS");
    }
    add(entry.text.substr(0, mark), std::string_view(entry.text).substr(mark + 1));
  }
  *node = std::move(list);
  return {};
}

// The key that a scalar stands for; "" if there is none.
std::string key_of_scalar(std::string_view pattern) {
  if (pattern == "include.*" || pattern == "services.*.env_file.*") {
    return "path";
  }
  if (pattern.ends_with(".secrets.*") || pattern.ends_with(".configs.*")) {
    return "source";
  }
  return pattern == "services.*.build"     ? "context"
         : pattern == "services.*.extends" ? "service"
                                           : "";
}

Status expand_scalar(std::string_view pattern, Node* node) {
  if (pattern == "services.*.volumes.*") {
    return expand_mount(node);
  }
  if (pattern == "services.*.devices.*") {
    return expand_device(node);
  }
  const std::string value = node->text;
  if (const std::string key = key_of_scalar(pattern); !key.empty()) {
    *node = node_at(*node, Node::Kind::map);
    node->set(key, value);
  } else if (pattern == "services.*.ulimits.*") {
    *node = node_at(*node, Node::Kind::map);
    node->set("soft", value);
    node->set("hard", value);
  } else if (pattern.ends_with("check.test") || pattern == "services.*.env_file") {
    *node = node_at(*node, Node::Kind::list);
    if (pattern.ends_with("test")) {
      append(node, "CMD-SHELL");
    }
    append(node, value);
  }
  return {};
}

Status expand_names(std::string_view pattern, Node* node) {
  Node map = node_at(*node, Node::Kind::map);
  for (const Node& item : node->children) {
    if (!item.is_scalar()) {
      return expected("a list of names, or a map");
    }
    Node& entry = map.member(item.text);
    entry.where = item.where;
    if (pattern.ends_with("depends_on")) {
      entry.set("condition", "service_started");
      entry.set("required", "true");
    }
  }
  *node = std::move(map);
  return {};
}

}  // namespace

Result<PortRange> read_port_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto first = read_integer(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : read_integer(text.substr(dash + 1));
  if (!first || !last || *first < 0 || *first > *last || *last > 65535) {
    return expected("[[ADDRESS:]HOST_PORT:]PORT[/PROTOCOL], with ports up to 65535");
  }
  return PortRange{static_cast<int>(*first), static_cast<int>(*last)};
}

Status expand_short_form(std::string_view pattern, Node* node) {
  if (node->is_scalar()) {
    return expand_scalar(pattern, node);
  }
  if (pattern.ends_with(".extra_hosts")) {
    return expand_hosts(node);
  }
  if (node->is_list() && pattern == "services.*.ports") {
    return expand_ports(node);
  }
  if (node->is_list() && (pattern == "services.*.depends_on" || pattern == "services.*.networks")) {
    return expand_names(pattern, node);
  }
  const bool is_resource = pattern == "networks.*" || pattern == "volumes.*" ||
                           pattern == "secrets.*" || pattern == "configs.*";
  if (is_resource && (*node)["external"].is_map()) {
    node->set("name", (*node)["external"]["name"]);
    node->set("external", "true");
  }
  return {};
}

}  // namespace synod::compose
