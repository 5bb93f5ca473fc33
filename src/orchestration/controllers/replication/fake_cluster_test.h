// The controller on a simulated network, against agents that follow every record at once.
#pragma once

#include <gtest/gtest.h>

#include <deque>

#include <algorithm>

#include "orchestration/controllers/replication/api.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "platform/http/server.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace synod::services::replicas {

using replication::Resource;
using replication::Stage;

inline constexpr std::int64_t restored_epoch = 1 + replication::zxid_epochs_skipped;
inline constexpr Duration two_days = Duration::seconds(172'800);

struct FakeAgent {
  std::string address;
  std::map<std::string, Resource> copies = {};
  bool is_on = true;
  bool mounts = true;
  bool has_other_volume = false;  // of the same name
  bool is_listed = true;
  std::int64_t free_cpus_milli = 0;
  std::set<std::string> directories = {};  // its local volumes
  bool is_cordoned = false;
  bool is_starting = false;  // it does not know its devices yet
  bool is_full = false;
  bool is_emptied = false;  // by a drain; it is cordoned too
  std::int64_t free_disk_milli = 0;
  bool catches_up = true;
};

class FakeCluster : public operations::Store {
 public:
  explicit FakeCluster(sim::SimProcess& process)
      : lane_(process.main_lane()),
        master_(lane_, process.network(), {},
                [this](const http::Request& request, http::Responder to) {
                  to.respond(answer(json::parse(request.body).value_or({})));
                }),
        links_(lane_, process.network(), {}, [] {
          return ports::HostPort{"10.0.0.9", 5050};
        }) {
    EXPECT_TRUE(master_.listen({"10.0.0.9", 5050}));
  }

  void lead(std::int64_t zxid_epoch, const std::vector<core::Record>& apps) {
    links_.poll({});
    core_.emplace();
    submit(core::Lead{lane_.now(), "token", apps});
    controller.emplace(
        lane_, *core_, links_,
        Controller::Callbacks{[this](auto, const auto& done) { done(snapshot()); },
                              [this](const core::Event& event) { submit(event); },
                              [] { return true; }, [zxid_epoch] { return zxid_epoch; },
                              [this](const auto& done) { done(names()); },
                              [this](const std::string& id) {
                                return agents.contains(id) && agents.at(id).is_listed;
                              }});
    std::vector<Bytes> records;
    records.reserve(stored.size());
    for (const auto& [name, text] : stored) {
      records.push_back(text);
    }
    controller->lead(*this, records);
  }

  void put(operations::Write write, std::function<void(Status)> done) override {
    stored.erase(write.name);
    if (write.data) {
      stored[write.name] = *write.data;
    }
    lane_.after(write_time, [done] { done({}); });
  }

  void add_other_volume(const std::string& agent) {
    agents.at(agent).has_other_volume = true;
    const volumes::Volume volume{.name = "db", .name_space = "/pay", .node = {agent, agent}};
    submit(core::ChangeVolumes{lane_.now(), {volumes::Placed{volume}}});
  }

  void add_local_volume(const std::string& name, const std::string& agent = "1") {
    agents.at(agent).directories.insert(name);
    const volumes::Volume volume{.name = name, .name_space = "/shop", .node = {agent, agent}};
    submit(core::ChangeVolumes{lane_.now(), {volumes::Placed{volume}}});
  }

  void submit(const core::Event& event) {
    core::Effects effects;
    core_->step(event, effects);
    effects_.insert(effects_.end(), effects.begin(), effects.end());
    // The master has not noticed anything, and answers the core's question about that task.
    if (const auto* lost = std::get_if<core::Update>(&event); lost != nullptr && lost->agent_gone) {
      lane_.post([this, task = lost->task_id, agent = lost->agent_id] {
        submit(core::Update{lane_.now(), task, agent, core::TaskState::running, "", "", ""});
      });
    }
  }

  // Offers that agent, and ends each task that is launched on it.
  void fail_launch(const std::string& agent, bool never_began) {
    core::Offer offer{"offer", agent, agent, {}, {}};
    offer.scalars.add("cpus", 1000);
    offer.scalars.add("mem", 1'000'000);
    if (auto crash = std::exchange(crash_, std::nullopt)) {
      crash->now = lane_.now();
      submit(*crash);
    }
    submit(core::Tick{lane_.now()});
    submit(core::Offers{lane_.now(), {offer}});
    for (; !effects_.empty(); effects_.pop_front()) {
      if (const auto* store = std::get_if<core::Store>(&effects_.front())) {
        submit(core::Stored{lane_.now(), store->serial});
      } else if (const auto* accept = std::get_if<core::Accept>(&effects_.front())) {
        for (const core::AppLaunch& launch : accept->apps) {
          core::Update update{
              lane_.now(), launch.tasks.at(0).task_id, agent, core::TaskState::failed, "", "", ""};
          if (launch.app.name == runs_briefly) {
            crash_ = update;
            update.state = core::TaskState::running;
          } else {
            update.never_began = never_began;
            ++failed_launches;
          }
          submit(update);
        }
      }
    }
  }

  int failed_launches = 0;
  std::string runs_briefly;  // this app's task ends only at the next fail_launch()
  std::map<std::string, FakeAgent> agents;
  std::optional<Controller> controller;
  std::map<std::string, Bytes> stored;
  Duration write_time;

 private:
  RestoreSearch::Names names() const {
    RestoreSearch::Names all;
    for (const auto& [id, agent] : agents) {
      all[id] = id;
    }
    return all;
  }

  forecast::SnapshotPtr snapshot() const {
    forecast::Snapshot made{lane_.now(), {}};
    for (const auto& [id, agent] : agents) {
      if (agent.is_on) {
        placement::Node& node = made.nodes.emplace_back();
        node.id = node.name = id;
        node.availability = agent.is_cordoned ? placement::Availability::drained
                            : agent.is_full   ? placement::Availability::full
                                              : placement::Availability::active;
        node.is_emptied = agent.is_emptied;
        node.attributes = std::make_shared<placement::Attributes>();
        node.unreserved.scalars.add("cpus", agent.free_cpus_milli);
        node.unreserved.scalars.add("mem", 4'000'000);
        node.unreserved.scalars.add("disk", agent.free_disk_milli);
      }
    }
    return std::make_shared<forecast::Snapshot>(made);
  }

  replication::Copy copy_of(const Resource& record, const std::string& self) const {
    const bool is_primary = record.primary.id == self;
    const auto peer = agents.find((is_primary ? record.standby : record.primary).id);
    const bool is_stale = record.sync == replication::Sync::stale;
    const bool is_alone = is_stale || record.survivor != replication::Survivor::none ||
                          peer == agents.end() || !peer->second.is_on;
    return {{is_alone ? replication::Link::standalone : replication::Link::connected,
             is_stale && !is_primary ? replication::Disk::outdated : replication::Disk::up_to_date,
             replication::Disk::up_to_date, is_primary && record.stage != Stage::releasing},
            {.epoch = record.epoch,
             .copy = (is_primary ? record.primary : record.standby).copy,
             .size_mib = record.size_mib,
             .is_open = is_primary,
             .links = record.names()},
            {.is_mounted = is_primary,
             .is_exported = record.stage == Stage::exporting,
             .size_mib = record.size_mib,
             .volumes = record.names()}};
  }

  http::Response answer(const json::Value& request) {
    const std::string self(request["self"].as_string());
    if (!agents.contains(self) || !agents.at(self).is_on) {
      return http::text_response(503, "");
    }
    FakeAgent& agent = agents.at(self);
    std::set<std::string> followed;
    for (const json::Value& one : request["records"].items()) {
      const Resource record = *replication::resource_from(one);
      Resource& own = agent.copies[record.id];
      own = record.epoch > own.epoch ? record : own;
      if (own != record) {
        continue;
      }
      followed.insert(record.id);
      if (record.stage == Stage::exporting && record.primary.id == self) {
        add_local_volume(*record.names().begin(), self);
      }
      if (record.stage == Stage::deleting ||
          (record.former.contains(self) && record.sync == replication::Sync::current)) {
        agent.copies.erase(record.id);
      }
    }
    json::Value copies = json::Value::object();
    std::int64_t free_mib = 9000;
    std::set<std::string> names = agent.directories;
    for (const auto& [id, record] : agent.copies) {
      free_mib -= record.size_mib;
      names.merge(record.names());
      replication::Copy seen = agent.is_starting ? replication::Copy() : copy_of(record, self);
      if (agent.has_other_volume) {
        seen.setup.links = seen.files.volumes = {};
        seen.setup.is_aliased = true;
      }
      if (!agent.catches_up) {
        seen.device.disk = replication::Disk::inconsistent;
      }
      json::Value copy = to_json(seen);
      copy.set("mounted", agent.mounts && copy["mounted"].as_bool());
      copies.set(id, followed.contains(id) ? copy : copy.set("record", to_json(record)));
    }
    json::Value has_volumes = json::Value::object();
    for (const std::string& name : replication::names_in(request["volumes"])) {
      has_volumes.set(name, names.contains(name));
    }
    return http::json_response(
        200, json::to_string(json::Value::object({{"copies", copies},
                                                  {"address", agent.address},
                                                  {"inability", ""},
                                                  {"free_mib", free_mib},
                                                  {"files_free_mib", free_mib},
                                                  {"has_volumes", has_volumes}})));
  }

  ports::Lane& lane_;
  http::Server master_;
  NodeLinks links_;
  std::optional<core::Core> core_;
  std::optional<core::Update> crash_;
  std::deque<core::Effect> effects_;  // only fail_launch() acts on them
};

class ReplicationController : public testing::Test {
 protected:
  ReplicationController() {
    sim::MachineOptions options;
    options.name = "leader";
    options.address = "10.0.0.9";
    process_ = &world_.add_machine(options).start(
        "services", [](sim::SimProcess& one) { return std::make_shared<FakeCluster>(one); });
    world_.run_for(Duration::seconds(1));
    for (const std::string id : {"1", "2", "3", "4"}) {
      cluster().agents[id] = {"10.0.0." + id};
    }
  }
  ~ReplicationController() override { cluster().controller.reset(); }

  FakeCluster& cluster() { return *process_->program<FakeCluster>(); }
  const std::map<std::string, Tracked>& all() { return cluster().controller->all(); }

  static Resource resource(const std::string& primary, const std::string& standby,
                           std::int64_t zxid_epoch) {
    Resource record{.id = "old",
                    .number = replication::first_number,
                    .name_space = "/shop",
                    .stage = Stage::serving,
                    .sync = replication::Sync::current,
                    .primary = {primary, primary, "10.0.0." + primary},
                    .standby = {standby, standby, "10.0.0." + standby},
                    .volumes = {{"db", replication::Content::ready}},
                    .size_mib = 64};
    return with_next_epoch(record, zxid_epoch);
  }

  void on_nodes(const Resource& record) {
    for (const std::string& node : record.nodes()) {
      cluster().agents.at(node).copies[record.id] = record;
    }
  }

  void in_store(const Resource& record) {
    run([&] {
      cluster().put({"@replicated:" + record.id, json::to_string(to_json(record))},
                    [](const Status&) {});
    });
  }

  void run(const std::function<void()>& what) {
    process_->main_lane().deliver(world_.now(), what);
    world_.run_for(step_time_);
  }

  // With an app that asks for two copies of this volume.
  void lead(std::int64_t zxid_epoch, const std::string& volume = "db") {
    core::Record record;
    record.app.name = "shop/" + volume;
    record.app.labels[core::replicas_label] = "2";
    record.app.claims = {{volumes::Kind::named, volume, true}};
    run([&] { cluster().lead(zxid_epoch, {record}); });
  }

  void create_as_requested(const std::string& app) {
    for (int attempt = 0; attempt < 10; ++attempt) {
      process_->main_lane().deliver(world_.now(), [&] {
        Controller& controller = *cluster().controller;
        const auto record = controller.plan(controller.core().apps().at(app).app, true);
        if (record && record->id.empty()) {
          controller.store(*record);
        }
      });
      world_.run_for(Duration::seconds(1));
    }
  }

  // The backup was made in the zxid epoch 1.
  void restore(const std::map<std::string, Bytes>& backup, const std::set<std::string>& nodes) {
    for (auto& [id, agent] : cluster().agents) {
      agent.is_on = nodes.contains(id);
    }
    cluster().stored = backup;
    lead(restored_epoch);
  }

  // With an app that has never run, and has a local volume.
  void lead_with_new_app(std::int64_t zxid_epoch, const std::string& consent = "") {
    core::Record record;
    record.app.name = "shop/new";
    record.app.claims = {{volumes::Kind::named, "new", true}};
    if (!consent.empty()) {
      record.app.labels[core::replicas_label] = consent;
    }
    run([&] { cluster().lead(zxid_epoch, {record}); });
  }

  bool new_app_waits(Duration after = Duration::seconds(30)) {
    world_.run_for(after);
    const core::Core& core = cluster().controller->core();
    core::Instance instance;
    instance.index = 1;
    return core::required_agent(core, core.apps().at("shop/new"), instance).agent_id == "-";
  }

  // With two apps that have their data on the node 1: in a named volume, and in a persistent one.
  void lead_with_known_volumes(std::int64_t zxid_epoch) {
    std::vector<core::Record> records(2);
    records[0].app.name = "shop/named";
    records[0].app.claims = {{volumes::Kind::named, "named", true}};
    records[1].app.name = "shop/persistent";
    records[1].app.volumes.emplace_back();
    run([&] {
      cluster().lead(zxid_epoch, records);
      cluster().add_local_volume("named");
    });
  }

  int known_volumes_waiting(Duration after = Duration::seconds(30)) {
    world_.run_for(after);
    const core::Core& core = cluster().controller->core();
    core::Instance instance;
    instance.index = 1;
    instance.home = "1";
    int count = 0;
    for (const auto& [name, entry] : core.apps()) {
      count += core::required_agent(core, entry, instance).agent_id == "-" ? 1 : 0;
    }
    return count;
  }

  // As the CLI asks. Returns the status of the answer.
  int change(const std::string& target, const char* verb, const json::Value& value,
             bool loses_data = false) {
    int status = 0;
    const json::Value asked =
        json::Value::object({{"target", target}, {verb, value}, {"lose_data", loses_data}});
    run([&] {
      change_resources(*cluster().controller, access::Pass::to_all(), asked,
                       [&status](const http::Response& answer) { status = answer.status; });
    });
    return status;
  }

  // What `synod status` says, with the advice.
  std::string problems() {
    conditions::Conditions found = conditions_of(*cluster().controller);
    for (const conditions::Object& object : objects_of(*cluster().controller)) {
      found.insert(found.end(), object.conditions.begin(), object.conditions.end());
    }
    std::string text;
    for (const conditions::Condition& one : found) {
      text += one.code + ": " + one.cause + " " + one.advice + "\n";
    }
    return text;
  }

  // The node of the replicated volume on which a task could start; empty if there is none.
  std::string usable_on(const std::string& volume = "db") {
    const volumes::Replicated& known = cluster().controller->core().volumes().replicated();
    const auto found = known.find({"/shop", volume});
    return found != known.end() && found->second.is_available ? found->second.primary.id : "";
  }

  static core::Record app_with(const std::string& volume,
                               const std::map<std::string, std::string>& labels = {}) {
    core::Record record;
    record.app.name = "shop/" + volume;
    record.app.labels.insert(labels.begin(), labels.end());
    record.app.claims = {{volumes::Kind::named, volume, true}};
    return record;
  }

  void lead_with(std::int64_t zxid_epoch, const std::vector<core::Record>& apps) {
    run([&] { cluster().lead(zxid_epoch, apps); });
  }

  void confirm_all_returned() {
    run([this] { static_cast<void>(cluster().controller->expect_no_more_nodes().has_value()); });
  }

  // Nodes that the restored cluster has not known, and which now make an offer.
  void rejoin(const std::set<std::string>& nodes, const Resource& record) {
    core::Offers offers;
    for (const std::string& id : nodes) {
      cluster().agents[id] = {"10.0.0." + id, {{record.id, record}}};
      offers.offers.emplace_back().agent_id = id;
    }
    std::optional<core::Event> narrowed;
    run([&] { cluster().controller->hear(offers, &narrowed); });
  }

  void promote_with_consent(const std::string& node) {
    run([&] { cluster().controller->store(forced_onto(all().at("old").record, node)); });
  }

  // Each of two restores continues with the node that the other one has discarded.
  std::map<std::string, Bytes> diverge() {
    in_store(resource("1", "2", 1));
    on_nodes(resource("1", "2", 1));
    auto backup = cluster().stored;
    restore(backup, {"1"});
    promote_with_consent("1");
    promote_with_consent("1");
    restore(backup, {"2"});
    promote_with_consent("2");
    return backup;
  }

  Duration step_time_ = Duration::seconds(30);
  sim::World world_{{}};
  sim::SimProcess* process_ = nullptr;
};

}  // namespace synod::services::replicas
