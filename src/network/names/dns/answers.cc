#include "network/names/dns/answers.h"
#include "network/names/core/members.h"
#include "network/names/core/turns.h"

#include <algorithm>
#include <optional>
#include <set>

namespace synod::names::dns {
namespace {

using core::Instance;
using core::Row;
using core::State;

bool has_type(const std::string& address, Type type) {
  const bool is_long = address.contains(':');
  return !address.empty() && (type == Type::any || type == (is_long ? Type::aaaa : Type::a));
}

Type type_of(const std::string& address) { return !address.contains(':') ? Type::a : Type::aaaa; }

std::string instance_name(const Instance& instance) {
  return core::as_label(instance.id) + ".i." + zone;
}

// "10-0-0-1.ip.synod": a name for an address.
constexpr char address_zone[] = ".ip";
std::string address_name(const std::string& address) {
  std::string name = address;
  std::replace(name.begin(), name.end(), !address.contains(':') ? '.' : ':', '-');
  return name + address_zone + "." + zone;
}

// "10.0.0.1" of "10-0-0-1.ip"; "" of other names.
std::string address_in(const std::string& name) {
  if (!name.ends_with(address_zone)) {
    return "";
  }
  std::string address = name.substr(0, name.size() - std::string_view(address_zone).size());
  std::replace(address.begin(), address.end(), '-', '.');
  return address_bytes(address).size() == 4 ? address : "";
}

// Cuts ".i" of "x.i"; false, and nothing happens, if it does not end so.
bool cut_end(std::string* name, std::string_view end) {
  if (name->size() <= end.size() || !name->ends_with(end)) {
    return false;
  }
  name->resize(name->size() - end.size());
  return true;
}

void add_addresses(const View& view, const Question& question, const Row& row, Answer* answer) {
  const std::string own = view.own_address ? view.own_address(row) : "";
  std::set<std::string> addresses;
  if (!own.empty()) {
    addresses.insert(own);
  } else {
    for (const Instance* instance : core::serving(row)) {
      // Ports of SRV records are the machine's.
      const bool is_direct =
          row.app.ports.empty() && view.reaches_container && view.reaches_container(*instance);
      addresses.insert(is_direct ? instance->container_address.value_or("") : instance->address);
    }
  }
  for (const std::string& address : addresses) {
    if (has_type(address, question.type)) {
      answer->records.push_back({question.name, type_of(address), address});
    }
  }
  // Most take the first: each asker gets another one.
  if (!answer->records.empty()) {
    const std::size_t first = question.id % answer->records.size();
    std::rotate(answer->records.begin(),
                answer->records.begin() + static_cast<std::ptrdiff_t>(first),
                answer->records.end());
  }
}

// The app and number of "2.db.shop"; nullptr for other names.
std::pair<const Row*, std::uint32_t> find_numbered(const core::Table& table,
                                                   std::string_view name) {
  const std::size_t dot = name.find_first_not_of("0123456789");
  const bool is_numbered = dot != 0 && dot != name.npos && name[dot] == '.';
  return {is_numbered ? table.find_dotted(name.substr(dot + 1)) : nullptr,
          core::member_number(name.substr(0, dot))};
}

// "2.db.shop" is the instance with that number, healthy or not: peers need each other to become
// so. False: there is no such app.
bool answer_numbered(const View& view, const Question& question, std::string_view name,
                     Answer* answer) {
  const auto [row, number] = find_numbered(view.table, name);
  if (row == nullptr) {
    return false;
  }
  std::string address;
  if (const Instance* found = core::find_member(*row, number).running) {
    const bool is_direct = view.reaches_container && view.reaches_container(*found);
    address = is_direct ? found->container_address.value_or("") : found->address;
  } else if (number != 0 && number <= core::member_count(row->app)) {
    const auto place = core::standby_place(view.table, row->app, number);
    address = place && view.is_steered && view.virtual_ips ? view.virtual_ips->at(*place)
                                                           : core::refused_address;
  } else {
    answer->code = Code::no_name;
  }
  if (has_type(address, question.type)) {
    answer->records.push_back({question.name, type_of(address), address});
  }
  return true;
}

void add_ports(const Question& question, const Row& row, std::size_t port, Answer* answer) {
  const bool is_other = core::is_other(row.app.name);
  for (const Instance* instance : core::serving(row)) {
    if (port >= instance->ports.size() || instance->address.empty()) {
      continue;
    }
    // What is no app has no name for each instance.
    const std::string target =
        is_other ? address_name(instance->address) : instance_name(*instance);
    answer->records.push_back({question.name, Type::srv, target,
                               static_cast<std::uint16_t>(instance->weight),
                               static_cast<std::uint16_t>(instance->ports[port])});
    answer->additional.push_back({target, type_of(instance->address), instance->address});
  }
}

// The number of the port, as the app counts them; SIZE_MAX: it has none.
std::size_t find_port(const Row& row, std::string_view name, std::string_view protocol) {
  const auto& ports = row.app.ports;
  const auto it = std::find_if(ports.begin(), ports.end(), [&](const core::Port& port) {
    return (name.empty() || port.name == name) && port.protocol.contains(protocol);
  });
  return it == ports.end() ? SIZE_MAX : static_cast<std::size_t>(it - ports.begin());
}

// "_http._tcp.web.shop", or "_web._tcp.shop". False: there is no such app or port.
bool answer_service(const core::Table& table, const Question& question, std::string_view name,
                    Answer* answer) {
  const std::size_t dot = name.find('.');
  const std::string_view service = name.substr(1, dot - 1);
  std::string_view rest = dot == std::string_view::npos ? "" : name.substr(dot + 1);
  const std::string_view protocol = rest.starts_with("_udp") ? "udp" : "tcp";
  if (!rest.starts_with("_udp") && !rest.starts_with("_tcp")) {
    return false;
  }
  rest.remove_prefix(std::min<std::size_t>(rest.size(), 5));
  const Row* row = table.find_dotted(rest);
  std::size_t port = row == nullptr ? SIZE_MAX : find_port(*row, service, protocol);
  if (port == SIZE_MAX) {
    row = table.find_dotted(std::string(service) + (rest.empty() ? "" : ".") + std::string(rest));
    port = row == nullptr ? SIZE_MAX : find_port(*row, "", protocol);
  }
  if (port == SIZE_MAX) {
    return false;
  }
  if (question.type == Type::srv || question.type == Type::any) {
    add_ports(question, *row, port, answer);
  }
  return true;
}

// Whether apps have names below this one: "shop" of "web.shop".
bool is_group(const core::Table& table, std::string_view name) {
  std::string path;
  for (std::string_view rest = name; !rest.empty();) {
    const std::size_t dot = rest.rfind('.');
    path += std::string(rest.substr(dot == std::string_view::npos ? 0 : dot + 1)) + "/";
    rest = rest.substr(0, dot == std::string_view::npos ? 0 : dot);
  }
  const auto below = table.rows().lower_bound(path);
  return below != table.rows().end() && below->first.starts_with(path);
}

// "_tcp.web.shop" exists, because "_http._tcp.web.shop" may (RFC 8020).
bool is_protocol_node(const View& view, std::string_view name) {
  const std::string_view label = name.substr(0, name.find('.'));
  const std::string_view rest = name.substr(std::min(label.size() + 1, name.size()));
  return (label == "_tcp" || label == "_udp") &&
         (rest.empty() || !view.is_whole || view.table.find_dotted(rest) != nullptr ||
          is_group(view.table, rest));
}

// "agent" of "h1.agent".
bool is_other_group(const core::Table& table, std::string_view name) {
  const std::string path = core::other_row(name) + "/";
  const auto below = table.rows().lower_bound(path);
  return below != table.rows().end() && below->first.starts_with(path);
}

// "_web-shop._tcp", "_http._web-shop._tcp": the app's name and that of its port, "" for the first.
std::pair<std::string, std::string> former_service(std::string_view name) {
  std::string_view task = name.substr(0, name.rfind('.'));
  const std::size_t dot = task.find('.');
  const std::string_view port = dot == std::string_view::npos ? "" : task.substr(1, dot - 1);
  task = dot == std::string_view::npos ? task : task.substr(dot + 1);
  return {std::string(task.substr(std::min<std::size_t>(task.size(), 1))), std::string(port)};
}

// All agents, as one app.
Row all_agents(const core::Table& table) {
  const std::string path = core::other_row("agent") + "/";
  Row all;
  all.app.name = path;
  for (auto it = table.rows().lower_bound(path);
       it != table.rows().end() && it->first.starts_with(path); ++it) {
    all.instances.insert(it->second.instances.begin(), it->second.instances.end());
  }
  return all;
}

// "spark-driver.spark", "leader", "_driver._tcp.spark", "_leader._tcp".
std::optional<Row> former_row(const core::Table& table, std::string_view name) {
  if (name == "leader" || name == "master") {
    name = "leader.master";
  } else if (name == "slave") {
    return all_agents(table);
  } else {
    const Row* row = table.find_other(std::string(name) + "." + former_zone);
    return row == nullptr ? std::nullopt : std::optional(*row);
  }
  const Row* row = table.find_other(name);
  return row == nullptr ? std::nullopt : std::optional(*row);
}

// What no app of ours is.
bool answer_former_others(const core::Table& table, const Question& question, std::string name,
                          Answer* answer) {
  const bool is_service = name.starts_with('_');
  if (is_service) {
    const std::size_t protocol = name.find("._tcp");
    if (protocol == std::string::npos) {
      return false;
    }
    name = name.substr(1, protocol - 1) + name.substr(protocol + 5);
  }
  cut_end(&name, ".slave");
  const std::optional<Row> row = former_row(table, name);
  if (!row) {
    return false;
  }
  answer->code = Code::ok;
  if (is_service ? question.type == Type::srv || question.type == Type::any
                 : question.type == Type::srv) {
    add_ports(question, *row, 0, answer);
  } else if (!is_service) {
    add_addresses({table}, question, *row, answer);
  }
  return true;
}

// Of whom we know nothing others may: Mesos-DNS may still run beside us.
Answer answer_former(const core::Table& table, const Question& question, std::string name) {
  Answer made;
  made.zone = former_zone;
  made.code = Code::refused;
  if (answer_former_others(table, question, name, &made)) {
    return made;
  }
  if (!cut_end(&name, ".marathon.slave") && !cut_end(&name, ".marathon")) {
    return made;
  }
  if (!name.starts_with('_')) {
    if (const Row* row = table.find_dashed(name)) {
      made.code = Code::ok;
      if (question.type != Type::srv) {
        add_addresses({table}, question, *row, &made);
      }
    }
    return made;
  }
  const auto [app, port_name] = former_service(name);
  const Row* row = table.find_dashed(app);
  const std::string protocol = name.ends_with("._udp") ? "udp" : "tcp";
  const std::size_t port = row == nullptr ? SIZE_MAX : find_port(*row, port_name, protocol);
  if (port != SIZE_MAX) {
    made.code = Code::ok;
    if (question.type == Type::srv || question.type == Type::any) {
      add_ports(question, *row, port, &made);
    }
  }
  return made;
}

// "10.0.0.1" of "1.0.0.10.in-addr.arpa".
std::string reversed(std::string_view name) {
  std::string address;
  while (!name.empty()) {
    const std::size_t dot = name.rfind('.');
    const bool is_last = dot == std::string_view::npos;
    address += (address.empty() ? "" : ".") + std::string(name.substr(is_last ? 0 : dot + 1));
    name = name.substr(0, is_last ? 0 : dot);
  }
  return address;
}

Answer refusal() {
  Answer made;
  made.zone = zone;
  made.code = Code::refused;
  return made;
}

// Whose address it is. Refused where other servers may know. They cannot know our own ranges, and
// clients such as ZooKeeper's look an address up before each connection: they must not wait.
Answer answer_reverse(const View& view, const Question& question, const std::string& name) {
  Answer made;
  made.zone = "in-addr.arpa";
  made.code = Code::refused;
  const std::string address = reversed(name);
  std::string found;
  const bool is_steered = view.virtual_ips && view.virtual_ips->contains(address);
  if (const auto place =
          (is_steered ? *view.virtual_ips : core::loopback_virtual_ips).offset_of(address)) {
    const Row* row = view.table.find_place(*place);
    found = row == nullptr ? "" : core::dotted_name(row->app.name);
    made.code = Code::no_name;
  } else if (view.is_container_address && view.is_container_address(address)) {
    made.code = Code::no_name;
  } else {
    const std::string path = core::other_row("agent") + "/";
    for (auto it = view.table.rows().lower_bound(path);
         it != view.table.rows().end() && it->first.starts_with(path) && found.empty(); ++it) {
      for (const auto& [id, agent] : it->second.instances) {
        found = agent.address == address ? core::dotted_name(it->first.substr(1)) : found;
      }
    }
  }
  if (!found.empty()) {
    made.code = Code::ok;
    if (question.type == Type::ptr || question.type == Type::any) {
      made.records.push_back({question.name, Type::ptr, found + "." + zone});
    }
  }
  return made;
}

}  // namespace

bool is_cluster_name(const Question& question) {
  const std::string_view name = question.name;
  const std::string_view top = name.substr(name.rfind('.') + 1);
  return top == zone || top == former_zone;
}

std::vector<std::string> names_needed(const Question& question) {
  std::string name = question.name;
  if (!cut_end(&name, std::string(".") + zone) || !address_in(name).empty()) {
    return {};
  }
  if (!name.starts_with('_')) {
    return {name};
  }
  // As answer_service() reads it.
  const std::size_t dot = std::min(name.find('.'), name.size());
  const std::string service = name.substr(1, dot - 1);
  const std::string rest = name.substr(std::min(dot + 6, name.size()));
  return rest.empty() ? std::vector{service} : std::vector{rest, service + "." + rest};
}

bool is_starting_member(const core::Table& table, std::string_view name) {
  const auto [row, number] = find_numbered(table, name);
  if (row == nullptr || number > core::member_count(row->app)) {
    return false;
  }
  const core::Member member = core::find_member(*row, number);
  return member.running == nullptr && member.is_launched;
}

Answer answer(const View& view, const Question& question) {
  Answer made;
  made.zone = zone;
  std::string name = question.name;
  if (name == zone) {
    if (question.type == Type::soa) {
      made.records.push_back({name, Type::soa});
    }
    return made;
  }
  if (cut_end(&name, std::string(".") + former_zone)) {
    return view.is_whole ? answer_former(view.table, question, std::move(name)) : refusal();
  }
  if (cut_end(&name, ".in-addr.arpa")) {
    return answer_reverse(view, question, name);
  }
  if (!cut_end(&name, std::string(".") + zone)) {
    return refusal();
  }
  if (name.starts_with('_')) {
    if (!answer_service(view.table, question, name, &made) && !is_protocol_node(view, name)) {
      made.code = Code::no_name;
    }
    return made;
  }
  if (const Row* row = view.table.find_other(name)) {
    if (question.type == Type::srv) {
      add_ports(question, *row, 0, &made);
    } else {
      add_addresses({view.table}, question, *row, &made);
    }
    return made;
  }
  if (const std::string address = address_in(name); !address.empty()) {
    if (has_type(address, question.type)) {
      made.records.push_back({question.name, Type::a, address});
    }
    return made;
  }
  if (const Row* row = view.table.find_dotted(name)) {
    if (question.type == Type::srv) {
      add_ports(question, *row, 0, &made);
    } else if (question.type == Type::a || question.type == Type::aaaa ||
               question.type == Type::any) {
      add_addresses(view, question, *row, &made);
    }
    return made;
  }
  if (answer_numbered(view, question, name, &made)) {
    return made;
  }
  if (cut_end(&name, ".i")) {
    const auto [row, instance] = view.table.find_instance(name);
    if (instance == nullptr) {
      made.code = Code::no_name;
    } else if (has_type(instance->address, question.type)) {
      made.records.push_back({question.name, type_of(instance->address), instance->address});
    }
    return made;
  }
  // Who has a part of the table cannot know that nothing lies below a name.
  made.code = name == "i" || name == "ip" || !view.is_whole || is_group(view.table, name) ||
                      is_other_group(view.table, name)
                  ? Code::ok
                  : Code::no_name;
  return made;
}

}  // namespace synod::names::dns
