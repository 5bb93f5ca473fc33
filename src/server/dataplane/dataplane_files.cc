#include "server/dataplane/dataplane_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "platform/access/digest.h"
#include "platform/json/value.h"
#include "platform/machine/disk.h"

namespace synod::cli {
namespace {

constexpr std::size_t dataplane_file_size_max = 1 << 20;

json::Value range_json(const std::optional<names::core::IpRange>& range) {
  return range ? to_string(*range) : "";
}

}  // namespace

ports::Disk& private_disk() {
  static const auto disk = machine::make_disk(machine::Others::nothing);
  return *disk;
}

std::string to_text(const DataplaneSettings& settings) {
  json::Value task_ports = json::Value::array();
  for (const auto& [first, last] : settings.task_ports) {
    task_ports.push(json::Value::object({{"first", first}, {"last", last}}));
  }
  return json::to_pretty_string(json::Value::object({
      {"program", settings.program},
      {"master", settings.master},
      {"session_timeout_ms", settings.session_timeout.millis()},
      {"tls", settings.tls},
      {"certificate", settings.certificate},
      {"hostname", settings.hostname},
      {"ip", settings.ip},
      {"advertised_ip", settings.advertised_ip},
      {"agent_port", settings.agent_port},
      {"zone", settings.zone},
      {"dns_port", settings.dns_port},
      {"xds_port", settings.xds_port},
      {"follows_used_alone", settings.follows_used_alone},
      {"service_ports", settings.service_ports},
      {"threads", settings.threads},
      {"task_ports", task_ports},
      {"virtual_ips", range_json(settings.virtual_ips)},
      {"resolver", settings.resolver},
      {"identities", settings.identities},
      {"container_network", range_json(settings.container_network)},
      {"container_resolver", settings.container_resolver},
      {"overlay", range_json(settings.overlay)},
      {"overlay_subnet", settings.overlay_subnet},
      {"tunnel_key", settings.tunnel_key},
  }));
}

Result<DataplaneSettings> dataplane_settings_from(const std::string& text) {
  SYNOD_TRY_ASSIGN(const json::Value all, json::parse(text));
  const auto string = [&all](const char* name) { return std::string(all[name].as_string()); };
  const auto port = [&all](const char* name) {
    return static_cast<std::uint16_t>(all[name].as_int());
  };
  DataplaneSettings settings;
  settings.program = string("program");
  settings.master = string("master");
  settings.session_timeout = Duration::millis(all["session_timeout_ms"].as_int());
  settings.tls = string("tls");
  settings.certificate = string("certificate");
  settings.hostname = string("hostname");
  settings.ip = string("ip");
  settings.advertised_ip = string("advertised_ip");
  settings.agent_port = port("agent_port");
  settings.zone = string("zone");
  settings.dns_port = port("dns_port");
  settings.xds_port = port("xds_port");
  settings.follows_used_alone = all["follows_used_alone"].as_bool();
  settings.service_ports = string("service_ports");
  settings.threads = all["threads"].as_int();
  for (const json::Value& range : all["task_ports"].items()) {
    settings.task_ports.emplace_back(range["first"].as_unsigned(), range["last"].as_unsigned());
  }
  settings.virtual_ips = names::core::parse_ip_range(string("virtual_ips"));
  settings.resolver = string("resolver");
  settings.identities = string("identities");
  settings.container_network = names::core::parse_ip_range(string("container_network"));
  settings.container_resolver = string("container_resolver");
  settings.overlay = names::core::parse_ip_range(string("overlay"));
  settings.overlay_subnet = string("overlay_subnet");
  settings.tunnel_key = string("tunnel_key");
  return settings;
}

std::string settings_digest(const std::string& text) {
  return access::to_hex(access::sha256(text));
}

Result<DataplaneDirectory> DataplaneDirectory::open(const std::string& path) {
  ::mkdir(path.c_str(), 0700);
  DataplaneDirectory directory;
  directory.path_ = path;
  directory.descriptor_ =
      machine::Descriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.descriptor_.is_open() || ::fchmod(directory.descriptor(), 0700) != 0) {
    return machine::last_error(path);
  }
  return directory;
}

std::string DataplaneDirectory::short_path(const std::string& name) const {
  return "/proc/self/fd/" + std::to_string(descriptor_.get()) + "/" + name;
}

bool DataplaneDirectory::is_gone() const {
  struct stat opened = {};
  struct stat named = {};
  if (::stat(path_.c_str(), &named) != 0) {
    return errno == ENOENT;
  }
  return ::fstat(descriptor_.get(), &opened) == 0 &&
         (opened.st_dev != named.st_dev || opened.st_ino != named.st_ino);
}

Result<Bytes> DataplaneDirectory::read(const std::string& name) const {
  return ports::read_file(private_disk(), path_ + "/" + name, dataplane_file_size_max);
}

Status DataplaneDirectory::write(const std::string& name, const std::string& text) const {
  if (const auto there = read(name); there && *there == text) {
    return {};
  }
  return ports::write_file_atomically(private_disk(), path_ + "/" + name, text);
}

std::optional<DataplaneRecord> DataplaneDirectory::read_record(const std::string& name,
                                                               const std::string& boot_id) const {
  const auto record = json::parse(read(name).value_or(""));
  if (!record || (*record)["boot_id"].as_string() != boot_id) {
    return std::nullopt;
  }
  return DataplaneRecord{{(*record)["pid"].as_int(), (*record)["start_time"].as_unsigned()},
                         boot_id,
                         std::string((*record)["settings"].as_string())};
}

Status DataplaneDirectory::write_record(const std::string& name,
                                        const DataplaneRecord& record) const {
  return write(name, json::to_string(json::Value::object({{"pid", record.process.pid},
                                                          {"start_time", record.process.start_time},
                                                          {"boot_id", record.boot_id},
                                                          {"settings", record.settings}})) +
                         "\n");
}

}  // namespace synod::cli
