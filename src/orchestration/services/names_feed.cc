#include "orchestration/services/names_feed.h"

#include <algorithm>
#include <charconv>
#include <numeric>

#include "network/names/core/members.h"
#include "network/names/core/primary.h"
#include "network/names/core/route_labels.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/network/namespace_rows.h"
#include "platform/http/members.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

// Changes of so long go together.
constexpr Duration gather_for = Duration::millis(5);
// What others wait for in one turn, in instances that are compared.
constexpr std::size_t turn_max = 2000;
constexpr Duration pause_per_instance = Duration::micros(10);
constexpr Duration look_interval = Duration::seconds(1);

// "10.0.0.1" of "slave(1)@10.0.0.1:5051".
std::string host_of(std::string_view pid) {
  const std::size_t at = pid.find('@');
  const std::size_t colon = pid.rfind(':');
  return at == std::string_view::npos || colon == std::string_view::npos || colon < at
             ? ""
             : std::string(pid.substr(at + 1, colon - at - 1));
}

std::string trait(const core::Offer& offer, const char* name) {
  const auto it = offer.traits.find(name);
  return it == offer.traits.end() ? "" : it->second;
}

// "@job/report/20261222" of "job.report-20261222", which is 20261222.report.job.synod; "" of apps.
std::string row_of_run(std::string_view app) {
  const std::size_t dash = app.rfind('-');
  if (!app.starts_with(core::run_prefix) || dash == std::string_view::npos) {
    return "";
  }
  const std::string_view job = app.substr(core::run_prefix.size(), dash - core::run_prefix.size());
  return names::core::other_row(std::string(app.substr(dash + 1)) + "." + std::string(job) +
                                ".job");
}

bool is_kept_out(const core::App& app) {
  const auto label = app.labels.find("discovery");
  return label != app.labels.end() && label->second == "off";
}

// While a version is tried out its instances together have its share of the calls.
struct Weights {
  std::uint32_t next = 1;
  std::uint32_t former = 1;
};

Weights weights_of(const core::Core::Entry& entry) {
  const auto share = core::Core::canary_share(entry);
  if (!share) {
    return {};
  }
  std::uint32_t next = 0;
  std::uint32_t former = 0;
  for (const auto& [index, instance] : entry.instances) {
    const bool serves = core::Core::is_good(entry, instance);
    next += serves && instance.version == entry.app.version ? 1 : 0;
    former += serves && instance.version != entry.app.version ? 1 : 0;
  }
  if (next == 0 || former == 0) {
    return {};
  }
  Weights weights{*share * former, (100 - *share) * next};
  const std::uint32_t common = std::gcd(weights.next, weights.former);
  weights = {weights.next / common, weights.former / common};
  // What DNS can say.
  const std::uint32_t most = std::max(weights.next, weights.former);
  const std::uint32_t parts = most / UINT16_MAX + 1;
  return {std::max(weights.next / parts, 1U), std::max(weights.former / parts, 1U)};
}

// The table outlives a leader, so the next one finds the primary there.
core::Routed routed_in(const names::core::Row* row) {
  core::Routed routed;
  if (row == nullptr || !names::core::follows_primary(row->app)) {
    return routed;
  }
  const std::string& rank = row->app.labels.at(names::core::primary_label);
  std::from_chars(rank.data(), rank.data() + rank.size(), routed.rank);
  for (const auto& [id, instance] : row->instances) {
    if (instance.state == names::core::State::healthy) {
      routed.task_id = id;
    }
  }
  return routed;
}

// Leaves one instance healthy. Those of a version without the check serve until there is a primary.
void demote_replicas(const core::Core::Entry& entry, const std::string& primary,
                     names::core::Instances* told) {
  for (const auto& [index, instance] : entry.instances) {
    const auto one = told->find(instance.task_id);
    const bool is_replica = !primary.empty()
                                ? instance.task_id != primary
                                : instance.phase == core::Phase::running &&
                                      !core::Core::ran(entry, instance).primary_check.empty();
    if (is_replica && one != told->end() && one->second.state == names::core::State::healthy) {
      one->second.state = names::core::State::replica;
    }
  }
}

void put_replicas(const std::string& app, const core::Core& core, names::Directory& directory) {
  const std::string name = names::core::replicas_name(app);
  const names::core::Row* row = directory.table().find(app);
  const names::core::Row* before = directory.table().find(name);
  if (row != nullptr && names::core::follows_primary(row->app) && !core.apps().contains(name)) {
    names::core::Row replicas = names::core::replicas_of(*row);
    directory.edit().put(std::move(replicas.app), std::move(replicas.instances));
  } else if (before != nullptr && before->app.labels.contains(names::core::replicas_label)) {
    directory.edit().remove(name);
  }
}

}  // namespace

names::core::App table_app(const core::App& app) {
  names::core::App told;
  told.name = app.name;
  for (const core::Port& port : app.ports) {
    told.ports.push_back({port.name, port.number, port.protocol});
  }
  told.labels = app.labels;
  // Only the field opens a port on every machine: access control limits that, and not labels.
  told.labels.erase("discovery.published");
  told.labels.erase(names::core::routes_label);
  told.labels.erase(names::core::backends_label);
  told.labels.erase(names::core::primary_label);
  told.labels.erase(names::core::replicas_label);
  for (std::size_t i = 0; i < app.ports.size(); ++i) {
    if (app.ports[i].published && !core::holds_published(app.ports[i], app)) {
      std::string& indexes = told.labels["discovery.published"];
      indexes += (indexes.empty() ? "" : ",") + std::to_string(i);
    }
  }
  return told;
}

NamesFeed::NamesFeed(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                     const core::Core& core, Master master, std::function<std::string()> own_name)
    : lane_(lane),
      network_(network),
      client_(lane, network, {.tls = tls}),
      core_(core),
      tls_(tls),
      master_(std::move(master)),
      own_name_(std::move(own_name)),
      directory_(lane),
      api_(lane, directory_, own_name_),
      ads_(lane, directory_),
      follower_(lane, network, tls, directory_) {}

NamesFeed::~NamesFeed() {
  lane_.cancel(timer_);
  lane_.cancel(look_timer_);
}

void NamesFeed::vouch_by(const access::Voucher& vouch) {
  vouch_ = vouch;
  follower_.vouch_by(vouch);
}

void NamesFeed::follow(const std::optional<ports::HostPort>& leader) {
  if (!leads_) {
    follower_.follow(leader ? std::vector{*leader} : std::vector<ports::HostPort>());
  }
}

void NamesFeed::lead(const election::Leadership& leadership, std::set<std::string> unreadable) {
  follower_.follow({});
  leads_ = true;
  unreadable_ = std::move(unreadable);
  directory_.lead(leadership.epoch.value(), to_string(leadership.lineage));
  // Both are in order, and nearly the same: nothing has to be searched for.
  for (const auto& [name, entry] : core_.apps()) {
    stale_.insert(stale_.end(), name);
  }
  auto known = stale_.begin();
  for (const auto& [name, row] : directory_.table().rows()) {
    while (known != stale_.end() && *known < name) {
      ++known;
    }
    if (!names::core::is_other(name) && !row.app.labels.contains(names::core::replicas_label) &&
        (known == stale_.end() || *known != name)) {
      stale_.insert(known, name);
    }
  }
  if (namespaces_ != nullptr) {
    namespaces_->put_all(directory_.edit());
  }
  changed("");
  look_around();
}

void NamesFeed::enter(zkclient::Client& client, names::RegistrarOptions options) {
  departed_ = std::make_unique<names::Departed>(lane_, network_, client, directory_);
  registrar_ = std::make_unique<names::Registrar>(lane_, client, directory_, std::move(options));
  registrar_->protect(protects_entries_);
  registrar_->set_teams(teams_);
}

void NamesFeed::know_rights(const access::Book& book, bool has_login) {
  const bool is_on = book.state == access::State::on;
  protects_entries_ = is_on && has_login;
  teams_.clear();
  const auto changes = [](const access::Grant& one) { return one.right >= access::Right::change; };
  for (const auto& [place, grants] : book.places) {
    if (is_on && place != "/" && std::ranges::any_of(grants, changes)) {
      teams_.insert(place.substr(1, place.find('/', 1) - 1));
    }
  }
  namespaces_ = std::make_shared<NamespaceRows>(core_, book, teams_);
  if (leads_) {
    namespaces_->put_all(directory_.edit());
    changed("");
  }
  if (registrar_ != nullptr) {
    registrar_->protect(protects_entries_);
    registrar_->set_teams(teams_);
  }
}

void NamesFeed::tell_others(OtherNames::Endpoints coordinators,
                            std::function<std::string()> framework,
                            std::function<void(const std::string&)> agents_digest) {
  OtherNames::Sources sources;
  sources.master = master_;
  sources.scheduler = [this]() -> std::optional<ports::HostPort> {
    const auto own = ports::parse_host_port(own_name_(), 0);
    return own ? std::optional(*own) : std::nullopt;
  };
  sources.coordinators = std::move(coordinators);
  sources.own_framework = std::move(framework);
  sources.agents_digest = std::move(agents_digest);
  sources.changed = [this] { changed(""); };
  others_ =
      std::make_unique<OtherNames>(lane_, network_, tls_, directory_, vouch_, std::move(sources));
}

void NamesFeed::put_host_owners(const names::core::HostOwners& owners) {
  if (owners.empty()) {
    directory_.edit().remove(names::core::host_owners_row);
  } else {
    directory_.edit().put(names::core::row_of_owners(owners), {});
  }
  changed("");
}

void NamesFeed::put_routes(const std::string& row, std::map<std::string, std::string> labels) {
  if (names::core::is_other(row)) {
    labels.empty() ? directory_.edit().remove(row)
                   : directory_.edit().put({row, {}, std::move(labels)}, {});
    return changed("");
  }
  route_labels_.erase(row);
  if (!labels.empty()) {
    route_labels_[row] = std::move(labels);
  }
  changed(row);
}

void NamesFeed::hear(const core::Event& event) {
  if (const auto* offers = std::get_if<core::Offers>(&event)) {
    for (const core::Offer& offer : offers->offers) {
      if (!offer.address.empty()) {
        sites_[offer.agent_id] = {offer.address, trait(offer, "@zone"), trait(offer, "@region")};
      }
      if (others_ != nullptr) {
        others_->expect(offer.agent_id);
      }
    }
  }
  const auto* update = std::get_if<core::Update>(&event);
  if (update != nullptr && update->state == core::TaskState::running && others_ != nullptr) {
    others_->expect(update->agent_id);
  }
}

void NamesFeed::see(const core::Effect& effect) {
  if (const auto* store = std::get_if<core::Store>(&effect)) {
    changed(store->record.app.name);
  } else if (const auto* erase = std::get_if<core::Erase>(&effect)) {
    changed(erase->name);
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    changed(note->app);
  } else if (const auto* kill = std::get_if<core::Kill>(&effect)) {
    if (const auto [entry, instance] = core_.look_up(kill->task_id); entry != nullptr) {
      changed(entry->app.name);
    }
  }
}

void NamesFeed::changed(const std::string& app) {
  if (!leads_) {
    return;
  }
  stale_.insert(app);
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(gather_for, scope_.wrap([this] { refresh(); }));
  }
}

// What changed without a word is found all the same, a little later.
void NamesFeed::look_around() {
  std::size_t instances = 0;
  auto next = core_.apps().upper_bound(looked_at_);
  for (; next != core_.apps().end() && instances < turn_max; ++next) {
    looked_at_ = next->first;
    instances += 1 + next->second.instances.size();
    changed(next->first);
  }
  if (next == core_.apps().end()) {
    looked_at_.clear();
  }
  if (!directory_.is_known()) {
    changed("");  // nothing is told before what runs is known: look again
  }
  look_timer_ = lane_.after(directory_.is_known() ? look_interval : look_interval / 10,
                            scope_.wrap([this] { look_around(); }));
}

void NamesFeed::refresh() {
  timer_ = {};
  std::size_t instances = 0;
  while (!stale_.empty() && instances < turn_max) {
    const std::string app = std::move(stale_.extract(stale_.begin()).value());
    instances += 1 + refresh(app);
    put_replicas(app, core_, directory_);
    if (namespaces_ != nullptr && !unreadable_.contains(app)) {
      namespaces_->put_for(app, directory_.edit());
    }
  }
  directory_.tell(stale_.empty() && core_.knows_what_runs(lane_.now()) &&
                  (others_ == nullptr || others_->knows_agents()));
  if (!stale_.empty() || instances > turn_max) {
    // At most half of the time is spent here, however much changes. A large app is compared whole.
    const auto beyond = static_cast<std::int64_t>(instances - std::min(instances, turn_max));
    timer_ =
        lane_.after(gather_for + pause_per_instance * beyond, scope_.wrap([this] { refresh(); }));
  }
  ask_for_sites();
}

// Those that made entries for themselves can no longer remove them.
void NamesFeed::tell_ends(const names::core::Row* before, const names::core::Instances& now) {
  if (before == nullptr || departed_ == nullptr) {
    return;
  }
  for (const auto& [id, instance] : before->instances) {
    if (!now.contains(id)) {
      departed_->ended(instance);
    }
  }
}

bool NamesFeed::refresh_ensemble(const std::string& name) {
  const names::core::Row* before = directory_.table().find(name);
  names::core::Instances instances;
  bool found = false;
  const std::string prefix = name + "/member-";
  for (auto it = core_.apps().lower_bound(prefix);
       it != core_.apps().end() && it->first.starts_with(prefix); ++it) {
    if (core::ensemble_of(it->second.app) == name) {
      found = true;
      instances.merge(told_instances(it->second, before));
    }
  }
  for (auto& [id, instance] : instances) {
    instance.ports.resize(std::min<std::size_t>(instance.ports.size(), 1));
  }
  if (found) {
    names::core::App told;
    told.name = name;
    told.ports.push_back({"client", 2181, "tcp"});
    directory_.edit().put(std::move(told), std::move(instances));
  }
  return found;
}

std::size_t NamesFeed::refresh(const std::string& app) {
  const auto it = core_.apps().find(app);
  if (const std::string run = row_of_run(app); !run.empty()) {
    if (it == core_.apps().end()) {
      directory_.edit().remove(run);
      return 0;
    }
    names::core::App told;
    told.name = run;
    directory_.edit().put(std::move(told),
                          told_instances(it->second, directory_.table().find(run)));
    return it->second.instances.size();
  }
  if (core::last_of(app).starts_with("member-") && !core::group_of(app).empty()) {
    stale_.insert(std::string(core::group_of(app)));
  }
  if (it == core_.apps().end() && refresh_ensemble(app)) {
    return 1;
  }
  if (it == core_.apps().end() || is_kept_out(it->second.app)) {
    if (!unreadable_.contains(app)) {
      tell_ends(directory_.table().find(app), {});
      directory_.edit().remove(app);
    }
    return 0;
  }
  const names::core::Row* before = directory_.table().find(app);
  names::core::Instances instances = told_instances(it->second, before);
  tell_ends(before, instances);
  names::core::App told = table_app(it->second.app);
  if (const auto routes = route_labels_.find(app); routes != route_labels_.end()) {
    told.labels.insert(routes->second.begin(), routes->second.end());
  }
  told.labels.erase(names::core::members_label);
  if (it->second.app.stable_identity) {
    told.labels[names::core::members_label] = std::to_string(it->second.app.instances);
  }
  if (!it->second.app.primary_check.empty()) {
    const core::Routed routed = core::route_to_primary(it->second, routed_in(before));
    told.labels[names::core::primary_label] = std::to_string(routed.rank);
    told.labels.erase("discovery.panic");
    demote_replicas(it->second, routed.task_id, &instances);
  }
  directory_.edit().put(std::move(told), std::move(instances));
  return it->second.instances.size();
}

names::core::Instances NamesFeed::told_instances(const core::Core::Entry& entry,
                                                 const names::core::Row* before) {
  names::core::Instances instances;
  const Weights weights = weights_of(entry);
  for (const auto& [index, instance] : entry.instances) {
    if (!instance.task_id.empty() && instance.phase != core::Phase::storing) {
      names::core::Instance told = told_instance(entry, instance, before);
      const bool is_next = instance.version == entry.app.version;
      told.weight = is_next ? weights.next : weights.former;
      told.trial = is_next && core::Core::canary_share(entry) ? instance.version : 0;
      instances[instance.task_id] = std::move(told);
    }
  }
  return instances;
}

names::core::Instance NamesFeed::told_instance(const core::Core::Entry& entry,
                                               const core::Instance& instance,
                                               const names::core::Row* before) {
  using names::core::State;
  names::core::Instance told;
  if (before != nullptr) {
    if (const auto it = before->instances.find(instance.task_id); it != before->instances.end()) {
      told = it->second;  // what nobody has said anew stays as it was
    }
  }
  told.id = instance.task_id;
  told.host = instance.agent_name;
  told.ports = instance.ports;
  if (!instance.address.empty() || !told.container_address) {
    told.container_address = instance.address;
    told.exposed = instance.exposed;
  }
  told.since_ms = instance.started_ms != 0 ? instance.started_ms : told.since_ms;
  if (instance.phase == core::Phase::leaving || instance.phase == core::Phase::stopping) {
    told.state = State::draining;
  } else if (core::Core::is_good(entry, instance)) {
    told.state = State::healthy;
  } else if (instance.healthy == false) {
    told.state = State::unhealthy;
  }
  if (const auto site = sites_.find(instance.agent_id); site != sites_.end()) {
    told.address = site->second.address;
    told.zone = site->second.zone;
    told.region = site->second.region;
  } else if (told.address.empty()) {
    missing_.insert(instance.agent_id);
  }
  return told;
}

// Agents that have nothing left to offer are known to their master alone.
void NamesFeed::ask_for_sites() {
  const auto master = master_();
  if (missing_.empty() || asking_ != nullptr || !master) {
    return;
  }
  const std::string agent_id = std::move(missing_.extract(missing_.begin()).value());
  http::Request request;
  request.target = "/slaves?slave_id=" + http::percent_encode(agent_id);
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  asking_ = client_.request(*master, std::move(request), {},
                            scope_.wrap([this, agent_id](const Result<http::Response>& answer) {
                              asking_.reset();
                              learned(agent_id, answer);
                            }));
}

void NamesFeed::learned(const std::string& agent_id, const Result<http::Response>& answer) {
  const auto json =
      json::parse(answer && answer->status == 200 ? std::string_view(answer->body) : "null");
  for (const json::Value& agent : json ? (*json)["slaves"].items() : json::Value::Array()) {
    const std::string address = host_of(agent["pid"].as_string());
    const json::Value& domain = agent["domain"]["fault_domain"];
    if (agent["id"].as_string() == agent_id && !address.empty()) {
      sites_[agent_id] = {address, std::string(domain["zone"]["name"].as_string()),
                          std::string(domain["region"]["name"].as_string())};
    }
  }
  if (sites_.contains(agent_id)) {
    for (const auto& [name, entry] : core_.apps()) {
      if (entry.tasks_on.contains(agent_id)) {
        changed(name);
      }
    }
  }
  ask_for_sites();  // who is still missing is asked for again with the next look
}

}  // namespace synod::services
