#include "network/names/mesos_dns.h"

#include <algorithm>
#include <set>

#include "network/names/core/turns.h"
#include "network/names/dns/answers.h"
#include "network/names/walk.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::names {
namespace {

using Json = json::Value;

dns::Answer answer_to(const core::Table& table, std::string name, dns::Type type) {
  if (name.ends_with('.')) {
    name.pop_back();
  }
  dns::Question question;
  question.name = text::to_lower(name);
  question.type = type;
  return dns::answer({table}, question);
}

Json records_of(const std::string& name, const core::Instance& instance) {
  Json records = Json::array();
  records.push(
      Json::object({{"name", name + ".mesos."}, {"host", instance.address}, {"rtype", "A"}}));
  const std::size_t dot = name.find('.');
  for (const std::uint32_t port : instance.ports) {
    records.push(
        Json::object({{"name", "_" + name.substr(0, dot) + "._tcp" + name.substr(dot) + ".mesos."},
                      {"host", instance.address + ":" + std::to_string(port)},
                      {"rtype", "SRV"}}));
  }
  return records;
}

// `item_of(told, i)` is what the record of that number becomes.
template <typename ItemOf>
http::MoreText list_of_records(dns::Answer told, ItemOf item_of) {
  return [all = std::move(told), item_of, at = std::size_t{0}](Bytes& text) mutable {
    text += (at == 0 ? "[" : ",") + json::to_string(item_of(all, at));
    const bool goes_on = ++at < all.records.size();
    text += goes_on ? "" : "]";
    return goes_on;
  };
}

// Our own apps stand under this name, as they did with Marathon.
constexpr char own_framework[] = "marathon";

std::string rows_of_frameworks() { return core::other_row("mesos") + "/"; }

// {framework, task}; both are empty where the row is no task.
std::pair<std::string, std::string> task_of_row(const std::string& row) {
  if (!core::is_other(row)) {
    return {own_framework, core::dashed_name(row)};
  }
  const std::string others = rows_of_frameworks();
  const std::size_t slash = row.find('/', others.size());
  if (!row.starts_with(others) || slash == std::string::npos) {
    return {};
  }
  return {row.substr(others.size(), slash - others.size()), row.substr(slash + 1)};
}

// One look for each framework, not one for each row.
std::set<std::string> frameworks_of(const core::Rows& rows) {
  std::set<std::string> names;
  const std::string others = rows_of_frameworks();
  for (auto it = rows.lower_bound(others); it != rows.end() && it->first.starts_with(others);) {
    const std::string name = task_of_row(it->first).first;
    if (name.empty()) {
      ++it;
    } else {
      names.insert(name);
      it = rows.lower_bound(others + name + static_cast<char>('/' + 1));
    }
  }
  // The rows that are no apps stand together.
  if (!rows.empty() &&
      (!core::is_other(rows.begin()->first) || !core::is_other(rows.rbegin()->first))) {
    names.insert(own_framework);
  }
  return names;
}

InstanceText tasks_of(const std::string& framework, const core::Row& row) {
  auto [its_framework, its_task] = task_of_row(row.app.name);
  const auto serving = core::serving(row);
  if (its_framework != framework || serving.empty()) {
    return nullptr;
  }
  return [framework, task = std::move(its_task), state = serving.front()->state](
             const core::Row&, const core::Instance& instance) -> std::string {
    if (instance.state != state) {
      return "";
    }
    return json::to_string(
        Json::object({{"name", task},
                      {"id", instance.id},
                      {"records", records_of(task + "." + framework, instance)}}));
  };
}

}  // namespace

http::MoreText mesos_dns_hosts(const Directory& directory, const std::string& host) {
  dns::Answer told = answer_to(directory.table(), host, dns::Type::a);
  if (told.records.empty()) {
    return just(R"([{"host":"","ip":""}])");  // its programs are told so that there is nothing
  }
  return list_of_records(std::move(told), [](const dns::Answer& all, std::size_t i) {
    return Json::object({{"host", all.records[i].name + "."}, {"ip", all.records[i].text}});
  });
}

http::MoreText mesos_dns_services(const Directory& directory, const std::string& service) {
  dns::Answer told = answer_to(directory.table(), service, dns::Type::srv);
  if (told.records.empty()) {
    return just(R"([{"service":"","host":"","ip":"","port":""}])");
  }
  return list_of_records(std::move(told), [](const dns::Answer& all, std::size_t i) {
    const dns::Record& record = all.records[i];
    // Each record has the address of its target at the same place.
    const bool has_address = i < all.additional.size() && all.additional[i].name == record.text;
    return Json::object({{"service", record.name + "."},
                         {"host", record.text + "."},
                         {"ip", has_address ? all.additional[i].text : ""},
                         {"port", std::to_string(record.port)}});
  });
}

http::MoreText mesos_dns_enumeration(const Directory& directory) {
  std::vector<http::MoreText> parts;
  parts.push_back(just(R"({"frameworks":[)"));
  for (const std::string& name : frameworks_of(directory.table().rows())) {
    const std::string comma = parts.size() == 1 ? "" : ",";
    parts.push_back(just(comma + R"({"name":)" + json::quote(name) + R"(,"tasks":)"));
    parts.push_back(
        list_of_instances(directory, name == own_framework ? "" : rows_of_frameworks() + name + "/",
                          [name](const core::Row& row) { return tasks_of(name, row); }));
    parts.push_back(just("}"));
  }
  parts.push_back(just("]}"));
  return one_after_another(std::move(parts));
}

}  // namespace synod::names
