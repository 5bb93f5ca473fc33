#include "orchestration/containerizer/parameters.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "orchestration/containerizer/compose_service.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/mount_words.h"
#include "orchestration/mesos/task_setup.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

Error wrong(const std::string& key, const std::string& value, const std::string& wanted) {
  return wrong_parameter(key, value, wanted);
}

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && rest == end ? std::optional(number) : std::nullopt;
}

// "64m", "1gb", "4096"
std::optional<std::uint64_t> bytes_of(std::string text) {
  text = text::to_lower(text);
  if (text.size() > 1 && text.back() == 'b') {
    text.pop_back();
  }
  const std::size_t unit =
      text.empty() ? std::string::npos : std::string_view("bkmg").find(text.back());
  if (unit != std::string::npos) {
    text.pop_back();
  }
  const auto number = whole_number(text);
  const unsigned shift = unit == std::string::npos ? 0 : static_cast<unsigned>(unit) * 10;
  return number && *number <= (~0ULL >> shift) ? std::optional(*number << shift) : std::nullopt;
}

// "nofile=1024:2048", "memlock=-1"
Status read_ulimit(const std::string& value, Container& container) {
  const std::size_t equals = value.find('=');
  const std::string name = value.substr(0, equals);
  constexpr std::array known = {"as",      "core",     "cpu",        "data",   "fsize", "locks",
                                "memlock", "msgqueue", "nice",       "nofile", "nproc", "rss",
                                "rtprio",  "rttime",   "sigpending", "stack"};
  if (equals == std::string::npos || !std::ranges::contains(known, name)) {
    return wrong("ulimit", value, "NAME=SOFT[:HARD]");
  }
  const std::string amounts = value.substr(equals + 1);
  const std::size_t colon = amounts.find(':');
  const auto read = [](const std::string& text) {
    return text == "-1" ? std::optional<std::uint64_t>(~0ULL) : whole_number(text);
  };
  const auto soft = read(amounts.substr(0, colon));
  const auto hard = colon == std::string::npos ? soft : read(amounts.substr(colon + 1));
  if (!soft || !hard || *soft > *hard) {
    return wrong("ulimit", value, "NAME=SOFT[:HARD]");
  }
  std::string type = "RLIMIT_" + name;
  std::transform(type.begin(), type.end(), type.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  container.limits.push_back({type, *soft, *hard});
  return {};
}

Status read_host(const std::string& value, Container& container) {
  const std::size_t mark = value.find_first_of(":=");
  if (mark == 0 || mark == std::string::npos || mark + 1 == value.size() ||
      value.find_first_of(" \t\n") != std::string::npos) {
    return wrong("add-host", value, "NAME:ADDRESS or NAME:host-gateway");
  }
  container.hosts.push_back(value.substr(mark + 1) + "\t" + value.substr(0, mark));
  return {};
}

// A word for a line of resolv.conf.
Status read_name_word(const std::string& key, const std::string& value,
                      std::vector<std::string>& target) {
  const bool is_address =
      !value.empty() && value.find_first_not_of("0123456789abcdefABCDEF.:") == std::string::npos;
  const bool is_word = !value.empty() && value.find_first_of(" \t\n") == std::string::npos;
  if (key == "dns" ? !is_address : !is_word) {
    return wrong(key, value, key == "dns" ? "an address" : "one word");
  }
  target.push_back(value);
  return {};
}

// There are no SELinux labels here: what turns them off is so already.
Status read_security(const std::string& value, Container& container) {
  std::string text = value;
  std::replace(text.begin(), text.end(), ':', '=');
  if (text == "no-new-privileges" || text == "no-new-privileges=true") {
    container.no_new_privileges = true;
    return {};
  }
  if (text == "seccomp=unconfined" || text == "seccomp=builtin") {
    container.seccomp =
        text.ends_with("builtin") ? Container::Seccomp::on : Container::Seccomp::off;
    return {};
  }
  if (text == "no-new-privileges=false" || text == "apparmor=unconfined" ||
      text == "label=disable" || text == "systempaths=unconfined") {
    container.skips_apparmor |= text.starts_with("apparmor");
    container.shows_system_paths = container.shows_system_paths || text.starts_with("systempaths");
    return {};
  }
  return Error{ErrorCode::unsupported,
               "the docker parameter security-opt=" + value +
                   " is not supported by this agent (no-new-privileges "
                   "and seccomp=builtin are, and what turns a profile off)"};
}

Status read_assignment(const std::string& key, const std::string& value,
                       std::map<std::string, std::string>& target) {
  const std::size_t equals = value.find('=');
  if (equals == 0 || (key != "label" && equals == std::string::npos)) {
    return wrong(key, value, "NAME=VALUE");
  }
  target[value.substr(0, equals)] = equals == std::string::npos ? "" : value.substr(equals + 1);
  return {};
}

// Labels become annotations, and runtimes take these as orders.
Status read_label(const std::string& value, Container& container) {
  for (const char* prefix : {"run.oci.", "org.systemd.", "org.criu.", "module.wasm."}) {
    if (value.starts_with(prefix)) {
      return wrong("label", value, std::string("a name that does not begin with ") + prefix);
    }
  }
  return read_assignment("label", value, container.labels);
}

Status read_shared(const std::string& key, const std::string& value, bool& shared) {
  if (value != "host" && value != "private" && !value.empty()) {
    return wrong(key, value, "host or private");
  }
  shared = value == "host";
  return {};
}

Status read_switch(const std::string& key, const std::string& value, bool& on) {
  if (value != "true" && value != "false" && !value.empty()) {
    return wrong(key, value, "true or false");
  }
  on = value != "false";
  return {};
}

// Docker: -1 and 0 are no limit.
Status read_processes_max(const std::string& value, Container& container) {
  std::int32_t number = 0;
  const char* end = value.data() + value.size();
  const auto [rest, error] = std::from_chars(value.data(), end, number);
  if (value.empty() || error != std::errc() || rest != end || number < -1) {
    return wrong("pids-limit", value, "a number");
  }
  container.processes_max = static_cast<std::uint32_t>(std::max(number, 0));
  return {};
}

Status read_network(const std::string& key, const std::string& value, Container& container) {
  if (constexpr std::string_view service = "service:"; value.starts_with(service)) {
    container.labels[network_owner_label] = value.substr(service.size());
    container.network = Container::Network::none;  // of its own
    return {};
  }
  if (value != "host" && value != "none" && value != "bridge") {
    return wrong(key, value, "host, bridge or none");
  }
  container.network = value == "host"   ? Container::Network::host
                      : value == "none" ? Container::Network::none
                                        : Container::Network::bridge;
  return {};
}

std::string capability(std::string name) {
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  return name.starts_with("CAP_") ? name.substr(4) : name;
}

// What says how docker itself keeps its containers and their output has no object here.
bool has_no_object(const std::string& key, const std::string& value) {
  return key == "rm" || key == "restart" || key == "log-opt" ||
         (key == "log-driver" && (value == "none" || value == "json-file"));
}

// nullopt: it is none of these.
std::optional<Status> apply_structured(const std::string& key, const std::string& value,
                                       Container& container) {
  using Read = Status (*)(const std::string& value, Container& container);
  struct Known {
    std::string_view key;
    Read read;
  };
  constexpr std::array known = {
      Known{"volume", read_volume},         Known{"v", read_volume},
      Known{"mount", read_mount},           Known{"tmpfs", read_memory_mount},
      Known{"device", read_device},         Known{"ulimit", read_ulimit},
      Known{"add-host", read_host},         Known{"pids-limit", read_processes_max},
      Known{"security-opt", read_security},
  };
  for (const Known& one : known) {
    if (one.key == key) {
      return one.read(value, container);
    }
  }
  if (key == "env" || key == "e") {
    return read_assignment("env", value, container.environment);
  }
  if (key == "label" || key == "l") {
    return read_label(value, container);
  }
  if (key == "sysctl") {
    return read_assignment("sysctl", value, container.kernel_settings);
  }
  if (key == "net" || key == "network") {
    return read_network(key, value, container);
  }
  if (key == "dns") {
    return read_name_word(key, value, container.name_servers);
  }
  if (key == "dns-search") {
    return read_name_word(key, value, container.name_search);
  }
  if (key == "dns-option" || key == "dns-opt") {
    return read_name_word(key, value, container.name_options);
  }
  if (key == "shm-size") {
    const auto bytes = bytes_of(value);
    container.shm_bytes = bytes.value_or(0);
    return bytes ? Status() : wrong(key, value, "an amount such as 64m");
  }
  return std::nullopt;
}

}  // namespace

Error wrong_parameter(const std::string& key, const std::string& value, const std::string& wanted) {
  return Error{ErrorCode::invalid_argument,
               "docker parameter " + key + "=" + value + ": expected " + wanted};
}

Status apply_parameter(const std::string& key, const std::string& value, Container& container) {
  if (const auto done = apply_structured(key, value, container)) {
    return *done;
  }
  if (key == "pid") {
    return read_shared(key, value, container.share_pid);
  }
  if (key == "ipc") {
    return read_shared(key, value, container.share_ipc);
  }
  if (key == "privileged") {
    return read_switch(key, value, container.privileged);
  }
  if (key == "read-only") {
    return read_switch(key, value, container.read_only);
  }
  if (key == "init") {
    return read_switch(key, value, container.has_init);
  }
  if (key == "tty") {
    return read_switch(key, value, container.has_terminal);
  }
  if (key == "internal") {
    return read_switch(key, value, container.is_internal);
  }
  if (key == "hold") {
    return read_switch(key, value, container.is_held);
  }
  if (key == "docker-api") {
    container.docker_socket = value;
    return value.starts_with('/') ? Status() : wrong(key, value, "an absolute path");
  }
  if (key == "stop-signal") {
    container.stop_signal = value;
    return mesos::signal_number(value) ? Status() : wrong(key, value, "a signal such as SIGQUIT");
  }
  if (key == "cap-add") {
    container.capabilities_added.push_back(capability(value));
  } else if (key == "cap-drop") {
    container.capabilities_dropped.push_back(capability(value));
  } else if (key == "user" || key == "u") {
    container.user = value;
  } else if (key == "group-add") {
    container.groups.push_back(value);
  } else if (key == "workdir" || key == "w") {
    container.directory = value;
  } else if (key == "hostname" || key == "h") {
    container.hostname = value;
  } else if (key == "entrypoint") {
    container.entrypoint = value;
  } else if (key == "volumes-from") {
    return Error{
        ErrorCode::unsupported,
        "the docker parameter volumes-from names a container of a Docker daemon, and there "
        "is none: give both apps the same named volume, by the parameter volume=NAME:/PATH"};
  } else if (key == "lxc-conf") {
    return Error{ErrorCode::unsupported,
                 "the docker parameter lxc-conf was removed in Docker 1.10, with the LXC driver: "
                 "delete it, and set limits by cpus, mem and resourceLimits"};
  } else if (!has_no_object(key, value)) {
    return Error{ErrorCode::unsupported,
                 "the docker parameter " + key + "=" + value + " is not supported by this agent"};
  }
  return {};
}

}  // namespace synod::containerizer
