#include "server/etcd/settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "platform/base/nearest.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/yaml/tree.h"
#include "server/config/content.h"
#include "server/etcd/flag_table.h"

namespace synod::cli {
namespace {

std::optional<bool> etcd_boolean(const std::string& value) {
  const auto is_among = [word = text::to_lower(value)](std::string_view words) {
    return std::ranges::contains(text::fields(words), word);
  };
  return is_among("true t 1 yes y on")    ? std::optional(true)
         : is_among("false f 0 no n off") ? std::optional(false)
                                          : std::nullopt;
}

bool is_neutral(const EtcdFlag& flag, const std::string& value) {
  const std::string neutral(flag.neutral);
  const bool is_switch = neutral == "true" || neutral == "false" || neutral == "off";
  return value.empty() || value == neutral ||
         (is_switch && etcd_boolean(value) == etcd_boolean(neutral));
}

std::string unknown_etcd_flag(const std::string& name) {
  const auto known = std::ranges::to<std::vector<std::string>>(
      std::views::transform(listed_etcd_flags(), &EtcdFlag::name));
  const auto meant = nearest(name, known);
  return "unknown flag --" + name + (meant ? "; did you mean --" + *meant + "?" : "");
}

// The flag for a key below client-transport-security or peer-transport-security.
std::string transport_flag(const std::string& key, bool of_peers) {
  if (key.starts_with("allowed-")) {
    return (of_peers ? "peer-cert-" : "client-cert-") + key;
  }
  return of_peers ? "peer-" + key : key == "crl-file" ? "client-crl-file" : key;
}

std::string text_of_yaml(const YamlNode& node) {
  std::vector<std::string> items(std::from_range,
                                 std::views::transform(node.children, &YamlNode::text));
  return node.is_scalar() ? node.text : fmt::format("{}", fmt::join(items, ","));
}

}  // namespace

EtcdSettings::EtcdSettings(const std::vector<std::string>& arguments,
                           const std::map<std::string, std::string>& environment) {
  std::map<std::string, Given> all;
  const auto add = [&all](const std::vector<Given>& more) {
    for (const Given& given : more) {
      const EtcdFlag flag = find_etcd_flag(given.name).value();
      all[flag.help.empty() ? given.name : std::string(flag.name)] = given;
    }
  };
  add(read_variables(environment));
  add(read_arguments(arguments));
  if (const auto file = all.extract("config-file"); file && !file.mapped().value.empty()) {
    std::erase_if(all, [this](const auto& one) {
      if (one.first != "version") {
        warnings.push_back(one.second.source + " is ignored beside a configuration file");
      }
      return one.first != "version";
    });
    add(read_file(file.mapped().value));
  }
  take(all);
  if (directory().empty()) {
    values_["data-dir"] = {"data-dir", name() + ".etcd", "--data-dir"};
  }
}

// Go's flags have one dash or two, and the last of the same name counts.
std::vector<EtcdSettings::Given> EtcdSettings::read_arguments(
    const std::vector<std::string>& arguments) {
  std::vector<Given> all;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--") {
      continue;
    }
    if (!word.starts_with('-')) {
      problems.push_back("unexpected argument " + word);
      continue;
    }
    const std::string rest = word.substr(word.starts_with("--") ? 2 : 1);
    const std::string name = rest.substr(0, rest.find('='));
    const std::optional<EtcdFlag> flag = find_etcd_flag(name);
    const EtcdFlag::Kind kind = flag.value_or(EtcdFlag()).kind;
    const bool needs_value = kind == EtcdFlag::Kind::text || kind == EtcdFlag::Kind::path;
    Given given{name, "true", "--" + name};
    if (name.size() < rest.size()) {
      given.value = rest.substr(name.size() + 1);
    } else if (i + 1 < arguments.size() && kind != EtcdFlag::Kind::toggle &&
               (needs_value || !arguments[i + 1].starts_with('-'))) {
      given.value = arguments[++i];
    } else if (needs_value) {
      problems.push_back(given.source + " needs a value");
      continue;
    }
    if (name == "help" || name == "h") {
      wants_help = true;
    } else if (flag.has_value()) {
      all.push_back(std::move(given));
    } else {
      problems.push_back(unknown_etcd_flag(name));
    }
  }
  return all;
}

std::vector<EtcdSettings::Given> EtcdSettings::read_variables(
    const std::map<std::string, std::string>& environment) {
  constexpr std::string_view prefix = "ETCD_";
  std::vector<Given> all;
  for (const auto& [variable, value] : environment) {
    // Kubernetes sets some for a Service named etcd, and images set ETCD_VERSION.
    if (!variable.starts_with(prefix) || value.empty() || variable.starts_with("ETCD_PORT") ||
        variable.starts_with("ETCD_SERVICE_") || variable == "ETCD_VERSION") {
      continue;
    }
    std::string name = text::to_lower(variable.substr(prefix.size()));
    std::ranges::replace(name, '_', '-');
    if (find_etcd_flag(name).has_value()) {
      all.push_back({name, value, variable});
    } else {
      warnings.push_back(variable + " is not a variable of etcd, and is ignored");
    }
  }
  return all;
}

std::vector<EtcdSettings::Given> EtcdSettings::read_file(const std::string& path) {
  const Result<std::string> content = read_content(path, limits::document_size);
  const auto documents = content ? parse_yaml_tree(to_utf8(*content), path)
                                 : Result<std::vector<YamlNode>>(content.error());
  if (!documents || documents->size() > 1 ||
      (!documents->empty() && !documents->front().is_map())) {
    problems.push_back("--config-file: " +
                       (documents ? path + " is not one YAML mapping" : documents.error().message));
    return {};
  }
  std::vector<Given> all;
  const auto add = [&](const std::string& name, const YamlNode& node) {
    const std::string source = node.where + ": " + node.key;
    if (find_etcd_flag(name).has_value()) {
      all.push_back({name, text_of_yaml(node), source});
    } else if (!node.is_null()) {
      warnings.push_back(source + " is not a key of etcd, and is ignored");
    }
  };
  for (const YamlNode& document : *documents) {
    for (const YamlNode& node : document.children) {
      const bool of_peers = node.key == "peer-transport-security";
      if (!of_peers && node.key != "client-transport-security") {
        add(node.key, node);
        continue;
      }
      for (const YamlNode& inner : node.children) {
        add(transport_flag(inner.key, of_peers), inner);
      }
    }
  }
  return all;
}

void EtcdSettings::take(const std::map<std::string, Given>& all) {
  std::vector<std::string> tuning;
  for (const auto& [name, given] : all) {
    const EtcdFlag flag = find_etcd_flag(name).value();
    if (is_neutral(flag, given.value)) {
      continue;
    }
    if (flag.kind == EtcdFlag::Kind::unsupported) {
      problems.push_back(fmt::format("{} is not supported: {}", given.source, flag.help));
    } else if (flag.kind != EtcdFlag::Kind::ignored) {
      take_value(name, given);
    } else if (flag.help.empty()) {
      tuning.push_back(given.source);
    } else {
      warnings.push_back(fmt::format("{} has no effect here: {}", given.source, flag.help));
    }
  }
  if (!tuning.empty()) {
    warnings.push_back(fmt::format("settings with no effect here: {}", fmt::join(tuning, ", ")));
  }
}

// file:///path stands for what that file holds, as for the flags of every command.
void EtcdSettings::take_value(const std::string& flag, Given given) {
  constexpr std::string_view file_scheme = "file://";
  const EtcdFlag::Kind kind = find_etcd_flag(flag).value().kind;
  const bool names_file = given.value.starts_with(file_scheme);
  given.value.erase(0, names_file ? file_scheme.size() : 0);
  if (names_file && kind == EtcdFlag::Kind::text) {
    const Result<std::string> content = read_content(given.value);
    if (!content) {
      return problems.push_back(given.source + ": " + content.error().message);
    }
    given.value = text::trim(to_utf8(*content));
  }
  if (kind == EtcdFlag::Kind::toggle) {
    const std::optional<bool> is_on = etcd_boolean(given.value);
    if (!is_on.has_value()) {
      return problems.push_back(given.source + ": expected true or false, found " + given.value);
    }
    given.value = *is_on ? "true" : "false";
  }
  if (given.value.find_first_of("\\\r\n") != std::string::npos) {
    return problems.push_back(given.source + " has a backslash or a line break");
  }
  values_[flag] = std::move(given);
}

std::string EtcdSettings::text(const std::string& flag) const {
  const auto found = values_.find(flag);
  return found == values_.end() ? std::string() : found->second.value;
}

std::string EtcdSettings::source(const std::string& flag) const {
  const auto found = values_.find(flag);
  return found == values_.end() ? "--" + flag : found->second.source;
}

std::vector<http::Url> EtcdSettings::urls(const std::string& flag) {
  const std::string value = text(flag);
  std::vector<http::Url> all;
  for (const std::string_view item : synod::text::fields(value, ", ")) {
    if (Result<http::Url> url = http::parse_url(std::string(item)); url) {
      all.push_back(std::move(url).value());
    } else {
      problems.push_back(fmt::format("{}: expected http://HOST:PORT or https://HOST:PORT, found {}",
                                     source(flag), item));
    }
  }
  return all;
}

}  // namespace synod::cli
