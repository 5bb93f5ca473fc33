#include "network/names/node.h"

#include "network/names/table_json.h"
#include "platform/ports/submit.h"

namespace synod::names {
namespace {

constexpr Duration keep_after = Duration::seconds(2);
constexpr std::size_t kept_size_max = 256 << 20;

}  // namespace

Bytes kept_text(const Directory& directory) {
  const core::Table& table = directory.table();
  json::Value head =
      json::Value::object({{"version", to_string(table.version())},
                           {"cluster", directory.cluster()},
                           {"apps", static_cast<std::int64_t>(table.rows().size())}});
  if (directory.only()) {
    head.set("only", names_json(*directory.only()));
  }
  Bytes text = json::to_string(head) + "\n";
  for (const auto& [name, row] : table.rows()) {
    json::Writer out;
    append_row(out, row);
    text += out.take() + "\n";
  }
  return text;
}

bool take_kept(const Bytes& text, Directory* directory) {
  core::Table table;
  json::Value head;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    if (end == Bytes::npos) {
      return false;
    }
    auto line = json::parse(ByteView(text).substr(at, end - at));
    if (!line.ok()) {
      return false;
    }
    if (at == 0) {
      head = std::move(*line);
    } else if (auto row = row_of(*line)) {
      table.take(std::move(*row));
    }
    at = end + 1;
  }
  const core::Version version = core::version_of(head["version"].as_string());
  if (version == core::Version() ||
      head["apps"].as_int(-1) != static_cast<std::int64_t>(table.rows().size())) {
    return false;
  }
  table.complete(version);
  return directory->replace(
      std::move(table), std::string(head["cluster"].as_string()),
      head["only"].is_array() ? std::optional(names_of(head["only"])) : std::nullopt);
}

Node::Node(const NodePorts& ports, NodeOptions options)
    : ports_(ports),
      options_(std::move(options)),
      directory_(ports.lane),
      follower_(ports.lane, ports.network, options_.tls, directory_),
      reporter_(ports.lane, ports.network, options_.tls,
                [this] { return follower_.server_address(); }) {
  if (ports.callers != nullptr) {
    finder_ =
        std::make_unique<calls::CallerFinder>(ports.lane, *ports.callers_lane, *ports.callers);
  }
  read_kept();
}

Node::~Node() {
  directory_.remove(*this);
  ports_.lane.cancel(keep_timer_);
}

void Node::read_kept() {
  if (options_.file.empty()) {
    ports_.lane.after(Duration(), scope_.wrap([this] { start(""); }));
    return;
  }
  ports::submit(
      ports_.lane, ports_.files_lane,
      [disk = &ports_.disk, path = options_.file] {
        return ports::read_file(*disk, path, kept_size_max).value_or("");
      },
      scope_.wrap([this](const Bytes& kept) { start(kept); }));
}

void Node::start(const Bytes& kept) {
  if (!kept.empty()) {
    const bool is_whole = take_kept(kept, &directory_);
    ports_.lane.log().info(
        "names", "{}: {}", options_.file,
        is_whole ? "serving the cached service table until a scheduler sends the current one"
                 : "cannot be read and is ignored");
  }
  directory_.add(*this);
  if (options_.follows_used_alone) {
    interest_ = std::make_unique<Interest>(ports_.lane, directory_, follower_);
  }
  if (options_.serves) {
    options_.serves->counts = &reporter_;
    options_.serves->finder = finder_.get();
    service_ports_ =
        std::make_unique<ServicePorts>(ports_.lane, ports_.network, directory_, *options_.serves);
    port_reports_ = std::make_unique<PortReports>(ports_.lane, ports_.network, options_.tls,
                                                  *service_ports_, options_.machine);
  }
  std::vector<DnsPlace> places;
  for (const ports::Address& at : options_.dns) {
    places.push_back({at, [this](const core::Row& row) {
                        return service_ports_ == nullptr ? "" : service_ports_->address_of(row);
                      }});
  }
  for (const ports::Address& at : options_.dns_of_others) {
    places.push_back({at});
  }
  for (const ports::Address& at : options_.dns_of_containers) {
    places.push_back({at, [this](const core::Row& row) {
                        return service_ports_ == nullptr
                                   ? ""
                                   : service_ports_->address_for_containers(row);
                      }});
  }
  dns_ = std::make_unique<DnsServer>(ports_.lane, ports_.network, ports_.datagrams, directory_,
                                     std::move(places));
  schedulers_ = std::make_unique<Schedulers>(ports_.lane, ports_.network, options_.connect,
                                             options_.session_timeout,
                                             [this](const std::vector<ports::HostPort>& found) {
                                               follower_.follow(found);
                                               if (port_reports_ != nullptr) {
                                                 port_reports_->send_to(found);
                                               }
                                             });
}

void Node::reserve_ports(const ServerAddresses& reserved) {
  if (service_ports_ != nullptr) {
    service_ports_->reserve(reserved);
  } else if (options_.serves) {
    options_.serves->reserved = reserved;
  }
}

void Node::on_change(const core::Change&) { keep_later(); }
void Node::on_replaced() { keep_later(); }

void Node::keep_later() {
  if (keep_timer_ == ports::TimerId() && !options_.file.empty()) {
    keep_timer_ = ports_.lane.after(keep_after, scope_.wrap([this] { keep(); }));
  }
}

void Node::keep() {
  keep_timer_ = {};
  ports_.files_lane.post([disk = &ports_.disk, log = &ports_.lane.log(), path = options_.file,
                          text = kept_text(directory_)] {
    if (const Status kept = ports::write_file_atomically(*disk, path, text); !kept.ok()) {
      log->warning("names", "{}: {}", path, to_string(kept.error()));
    }
  });
}

}  // namespace synod::names
