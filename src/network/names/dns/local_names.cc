#include "network/names/dns/local_names.h"

#include <algorithm>
#include <set>

#include "network/names/core/primary.h"
#include "platform/base/text/strings.h"

namespace synod::names::dns {
namespace {

// Those of `row` on the asker's networks.
std::vector<std::string_view> visible_names(const LocalView& view, const core::Row& row) {
  const std::set<std::string> of_asker = view.networks.ids_of(view.asker.app.name);
  const core::Networks::OfApp& its = view.networks.of(row.app.name);
  std::vector<std::string_view> names;
  for (const core::LocalName& one : core::local_names_of(row.app.labels)) {
    for (auto network = its.lower_bound(one.network);
         network != its.end() && network->first.starts_with(one.network); ++network) {
      const std::string_view rest = std::string_view(network->first).substr(one.network.size());
      if ((rest.empty() || rest.front() == ':') && of_asker.contains(network->second.id)) {
        names.push_back(one.name);
      }
    }
  }
  return names;
}

bool is_of_askers_group(const LocalView& view, const core::Row& row) {
  return group_of(row.app.name) == group_of(view.asker.app.name);
}

std::vector<const core::Row*> neighbor_rows(const LocalView& view) {
  std::vector<const core::Row*> rows;
  for (const std::string& app : view.networks.neighbors_of(view.asker.app.name)) {
    rows.push_back(view.table.find(app));
  }
  std::erase(rows, nullptr);
  return rows;
}

// "2" of the task "shop_web.2.5f3a1c22-7".
std::string_view instance_number_of(std::string_view task) {
  task = task.substr(0, task.rfind('.'));
  return task.substr(task.rfind('.') + 1);
}

// What a question means of one app.
struct Meaning {
  bool is_of_tasks = false;
  std::string_view number = {};  // of one instance; "": all
};

std::optional<Meaning> meaning_of(std::string_view asked,
                                  const std::vector<std::string_view>& names) {
  constexpr std::string_view tasks = "tasks.";
  for (const std::string_view name : names) {
    if (text::equals_ignoring_case(asked, name)) {
      return Meaning{};
    }
    if (asked.starts_with(tasks) && text::equals_ignoring_case(asked.substr(tasks.size()), name)) {
      return Meaning{true};
    }
    const std::size_t stem = name.size() - 1;
    if (name.ends_with("-#") && asked.size() > stem &&
        text::equals_ignoring_case(asked.substr(0, stem), name.substr(0, stem)) &&
        asked.find_first_not_of("0123456789", stem) == std::string_view::npos) {
      return Meaning{true, asked.substr(stem)};
    }
  }
  return std::nullopt;
}

// "db" of "db.shop_default", if both apps are on that network.
std::string_view without_network(const LocalView& view, const core::Row& row,
                                 std::string_view asked) {
  for (const auto& [key, network] : view.networks.of(row.app.name)) {
    if (asked.ends_with("." + text::to_lower(network.name)) &&
        view.networks.members().at(network.id).contains(view.asker.app.name)) {
      return asked.substr(0, asked.size() - network.name.size() - 1);
    }
  }
  return asked;
}

struct Found {
  std::set<std::string> addresses;
  std::set<std::string> draining;
  bool is_starting = false;
};

void add_containers(const LocalView& view, const core::Row& row, const Meaning& meaning,
                    Found* found) {
  // A program may listen on its own name, so that stays the address of a container.
  if (!meaning.is_of_tasks && &row != &view.asker && wants_local_vip(row.app) &&
      is_of_askers_group(view, row)) {
    if (const std::string address = view.virtual_ip(row); !address.empty()) {
      found->addresses.insert(address);
      return;
    }
  }
  const bool wants_primary =
      core::follows_primary(row.app) && !meaning.is_of_tasks && meaning.number.empty();
  for (const auto& [id, instance] : row.instances) {
    const std::string address = instance.container_address.value_or("");
    if ((!meaning.number.empty() && meaning.number != instance_number_of(id)) ||
        (wants_primary && instance.state != core::State::healthy)) {
      continue;
    }
    if (address.empty() || !view.reaches(instance)) {
      found->is_starting = found->is_starting || instance.state == core::State::starting;
    } else {
      (instance.state == core::State::draining ? found->draining : found->addresses)
          .insert(address);
    }
  }
}

std::string reverse_name_of(const std::string& address) {
  std::string name = "in-addr.arpa";
  for (const std::string_view part : text::split(address, '.')) {
    name.insert(0, std::string(part) + ".");
  }
  return name;
}

std::optional<Answer> answer_address(const LocalView& view, const Question& question) {
  for (const core::Row* row : neighbor_rows(view)) {
    const std::vector<std::string_view> names = visible_names(view, *row);
    for (const auto& [id, instance] : row->instances) {
      if (names.empty() || !view.reaches(instance) ||
          reverse_name_of(instance.container_address.value_or("")) != question.name) {
        continue;
      }
      // A label can hold anything; the app's own name is always fit for DNS.
      const bool is_fit = !names[0].empty() && names[0].size() < 64 && !names[0].contains('.');
      const std::string name =
          is_fit ? text::to_lower(names[0]) : core::dotted_name(row->app.name) + ".synod";
      return Answer{.zone = "in-addr.arpa", .records = {{question.name, Type::ptr, name}}};
    }
  }
  return std::nullopt;
}

}  // namespace

bool has_local_names(const core::App& app) {
  return app.labels.contains(core::local_names_label) && !group_of(app.name).empty();
}

bool wants_local_vip(const core::App& app) {
  const auto label = app.labels.find("discovery.names.vip");
  return label != app.labels.end() && label->second == "true";
}

std::vector<const core::Row*> members_of(const core::Table& table, std::string_view group) {
  std::vector<const core::Row*> members;
  for (auto it = table.rows().lower_bound(group);
       !group.empty() && it != table.rows().end() && it->first.starts_with(group); ++it) {
    if (group_of(it->first) == group && has_local_names(it->second.app)) {
      members.push_back(&it->second);
    }
  }
  return members;
}

std::optional<Answer> answer_locally(const LocalView& view, const Question& question) {
  if (question.type == Type::ptr) {
    return answer_address(view, question);
  }
  std::optional<Found> own;
  std::optional<Found> others;
  for (const core::Row* row : neighbor_rows(view)) {
    const std::vector<std::string_view> names = visible_names(view, *row);
    auto meaning = meaning_of(question.name, names);
    meaning = meaning ? meaning : meaning_of(without_network(view, *row, question.name), names);
    if (meaning) {
      std::optional<Found>& into = is_of_askers_group(view, *row) ? own : others;
      add_containers(view, *row, *meaning, into ? &*into : &into.emplace());
    }
  }
  const std::optional<Found>& found = own ? own : others;
  if (!found) {
    return std::nullopt;
  }
  Answer made{.zone = question.name};
  const std::set<std::string>& addresses =
      found->addresses.empty() ? found->draining : found->addresses;
  if (addresses.empty()) {
    made.code = found->is_starting ? Code::failed : Code::no_name;
  } else if (question.type == Type::a || question.type == Type::any) {
    for (const std::string& address : addresses) {
      made.records.push_back({question.name, Type::a, address});
    }
    const auto first = static_cast<std::ptrdiff_t>(question.id % made.records.size());
    std::rotate(made.records.begin(), made.records.begin() + first, made.records.end());
  }
  return made;
}

}  // namespace synod::names::dns
