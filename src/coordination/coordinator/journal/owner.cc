#include "coordination/coordinator/journal/owner.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "coordination/coordinator/config/properties.h"
#include "platform/base/checksum.h"

namespace synod::coordinator {
namespace {

constexpr std::size_t owner_size_bytes_max = 64 << 10;
constexpr std::string_view beside = "beside";  // as <dataDir>/log, wherever that is mounted
constexpr int hexadecimal = 16;

constexpr char sum_line[] = "sum=";

std::string sum_of(const std::string& text) {
  return fmt::format("{}{:08x}\n", sum_line, crc32c(0, text));
}

std::string path_of(const std::string& snapshot_directory) { return snapshot_directory + "/owner"; }

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "." : path.substr(0, slash);
}

std::string log_beside(const std::string& snapshot_directory) {
  return parent_of(snapshot_directory) + "/log";
}

template <typename Number>
bool read_number(const std::string& text, int base, Number& to) {
  const char* const end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data(), end, to, base);
  return error == std::errc() && at == end && to != 0;
}

bool any_snapshot(ports::Disk& disk, const std::string& data_directory) {
  const auto names = disk.list(data_directory + "/snapshots");
  return names && !names->empty();
}

// A log in dataDir that the owner does not name is an old copy: the one that went on lay elsewhere.
std::string log_left_behind(ports::Disk& disk, const ZooConfig& config,
                            const std::optional<DataOwner>& owner) {
  const std::string log =
      owner.has_value() ? owner->log_directory : log_beside(config.data_dir + "/snapshots");
  return holds_log(disk, log) ? log : "";
}

}  // namespace

Result<std::optional<DataOwner>> read_owner(ports::Disk& disk,
                                            const std::string& snapshot_directory) {
  const auto bytes = ports::read_file(disk, path_of(snapshot_directory), owner_size_bytes_max);
  if (!bytes) {
    return bytes.error().code == ErrorCode::not_found
               ? Result<std::optional<DataOwner>>(std::nullopt)
               : bytes.error();
  }
  DataOwner owner;
  std::uint32_t node = 0;
  std::uint64_t cluster = 0;
  bool known = false;
  for (const Property& property : parse_properties(*bytes)) {
    if (property.key == "version") {
      known = property.value == "1";
    } else if (property.key == "server") {
      read_number(property.value, 10, node);
    } else if (property.key == "cluster") {
      read_number(property.value, hexadecimal, cluster);
    } else if (property.key == "log") {
      owner.log_directory =
          property.value == beside ? log_beside(snapshot_directory) : property.value;
    }
  }
  owner.node = NodeId(node);
  owner.cluster = ClusterId(cluster);
  // One flipped bit would make it another cluster's.
  const std::size_t sum = bytes->rfind(sum_line);
  const bool is_whole =
      sum != std::string::npos && bytes->substr(sum) == sum_of(bytes->substr(0, sum));
  if (!is_whole || !known || node == 0 || cluster == 0 || owner.log_directory.empty()) {
    return Error{ErrorCode::corrupt,
                 path_of(snapshot_directory) + " does not record which server owns this data"};
  }
  return std::optional<DataOwner>(std::move(owner));
}

Status write_owner(ports::Disk& disk, const std::string& snapshot_directory,
                   const DataOwner& owner) {
  const bool is_beside = owner.log_directory == log_beside(snapshot_directory);
  std::string log = is_beside ? std::string(beside) : "";
  for (const char c : is_beside ? std::string() : owner.log_directory) {
    log += c == '\\' ? "\\\\" : std::string(1, c);
  }
  const std::string text = fmt::format(
      "# Whose data this is and where its log lies. Written by synod.\n"
      "version=1\nserver={}\ncluster={:016x}\nlog={}\n",
      owner.node.value(), owner.cluster.value(), log);
  return ports::write_file_atomically(disk, path_of(snapshot_directory), text + sum_of(text));
}

bool holds_log(ports::Disk& disk, const std::string& log_directory) {
  const auto names = disk.list(log_directory);
  return names && std::any_of(names->begin(), names->end(),
                              [](const std::string& name) { return name.starts_with("segment-"); });
}

Result<std::string> use_data_where_it_lies(ports::Disk& disk, ZooConfig& config) {
  const bool two = config.data_dir != config.data_log_dir;
  if (two && !holds_log(disk, config.data_log_dir + "/log") &&
      !any_snapshot(disk, config.data_dir) && any_snapshot(disk, config.data_log_dir) &&
      holds_log(disk, config.data_dir + "/log")) {
    std::swap(config.data_dir, config.data_log_dir);
    return fmt::format(
        "dataDir and dataLogDir are swapped in zoo.cfg: the snapshots are in {} and the log is in "
        "{}. Both are used in place",
        config.data_dir, config.data_log_dir);
  }
  if (holds_log(disk, config.data_log_dir + "/log")) {
    return std::string();
  }
  SYNOD_TRY_ASSIGN(const auto owner, read_owner(disk, config.data_dir + "/snapshots"));
  const std::string log = log_left_behind(disk, config, owner);
  if (log.empty() || log == config.data_log_dir + "/log") {
    return std::string();
  }
  const std::string wanted = std::exchange(config.data_log_dir, parent_of(log));
  return fmt::format(
      "the log is in {} and stays there, although zoo.cfg specifies {}. To move it, stop this "
      "server, run mv {} {}/log, and restart it",
      log, wanted, log, wanted);
}

}  // namespace synod::coordinator
