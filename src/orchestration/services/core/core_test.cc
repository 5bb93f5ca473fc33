#include "orchestration/services/core/core.h"

#include <gtest/gtest.h>

#include <deque>
#include <regex>
#include <sstream>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/remembered_test.h"
#include "platform/base/prng.h"
#include "test/script/script.h"

namespace synod::services::core {
namespace {

TaskState state_of(const std::string& name) {
  for (const TaskState state : resources::every_task_state) {
    if (name == short_name(state)) {
      return state;
    }
  }
  ADD_FAILURE() << "no task state " << name;
  return TaskState::lost;
}

std::vector<PortRange> ports_of(const std::string& text) {
  const std::size_t dash = text.find('-');
  if (dash == std::string::npos) {
    return {};
  }
  return {PortRange{static_cast<std::uint32_t>(std::stoul(text.substr(0, dash))),
                    static_cast<std::uint32_t>(std::stoul(text.substr(dash + 1)))}};
}

// Commands: lead, subscribe, disconnect, put NAME, remove NAME, retry NAME, offers ID@AGENT...,
// rescind ID, update TASK state=, agent_lost A1, leave A1, end TASK, stored N, tick, state. `at=`
// moves the clock (milliseconds).
class CoreScript : public script::Handler {
 public:
  std::string run(const script::Command& c) override {
    if (c.has("at")) {
      now_ = Instant::from_millis(c.number("at", 0));
    }
    if (c.verb() == "state") {
      return state();
    }
    if (c.verb() == "lead") {
      remembered_.forget();
    }
    Effects effects;
    if (c.verb() == "take_over") {
      // A new leader with what the old one stored.
      Core next(PlantedTaskBug::none, nothing_kept(), {}, core_.matches());
      std::vector<Plan> plans;
      for (const auto& [id, plan] : plans_) {
        plans.push_back(plan);
      }
      Lead lead{now_, c.text("token", "n"), records(), plans};
      for (const auto& [id, intent] : intents_) {
        lead.intents.push_back(intent);
      }
      next.step(lead, effects);
      core_ = next;
    } else {
      core_.step(event(c), effects);
    }
    std::ostringstream out;
    for (std::size_t i = 0; i < effects.size(); ++i) {
      const Effect effect = effects[i];
      remembered_.hear(effect);
      // What lies beside the records of apps is durable at once.
      if (const auto serial = serial_of_document(effect); serial != 0) {
        core_.step(Stored{now_, serial}, effects);
      }
      if (std::holds_alternative<Continue>(effect)) {
        core_.step(GoOn{now_}, effects);
      }
      if (const auto* store = std::get_if<Store>(&effect)) {
        stored_[store->record.app.name] = store->record;
      } else if (const auto* erase = std::get_if<Erase>(&effect)) {
        stored_.erase(erase->name);
      } else if (const auto* plan = std::get_if<StorePlan>(&effect)) {
        plans_[plan->plan.id] = plan->plan;
      } else if (const auto* done = std::get_if<ErasePlan>(&effect)) {
        plans_.erase(done->id);
      } else if (const auto* begun = std::get_if<StoreIntent>(&effect)) {
        intents_[begun->intent.change->id] = begun->intent;
      } else if (const auto* ended = std::get_if<EraseIntent>(&effect)) {
        intents_.erase(ended->id);
      }
      out << effect << "\n";
    }
    EXPECT_EQ(core_.check(), "");
    return out.str();
  }

 private:
  static std::uint64_t serial_of_document(const Effect& effect) {
    if (const auto* plan = std::get_if<StorePlan>(&effect)) {
      return plan->serial;
    }
    if (const auto* done = std::get_if<ErasePlan>(&effect)) {
      return done->serial;
    }
    if (const auto* intent = std::get_if<StoreIntent>(&effect)) {
      return intent->serial;
    }
    if (const auto* store = std::get_if<Store>(&effect)) {
      return store->is_for_status ? store->serial : 0;
    }
    const auto* past = std::get_if<StorePast>(&effect);
    return past == nullptr ? 0 : past->serial;
  }

  std::vector<Record> records() const {
    std::vector<Record> all;
    for (const auto& [name, record] : stored_) {
      all.push_back(record);
    }
    return all;
  }

  Event event(const script::Command& c) const {
    const std::string& verb = c.verb();
    if (verb == "lead") {
      return Lead{now_, c.text("token", "t"), {}};
    }
    if (verb == "subscribe") {
      return Subscribed{now_};
    }
    if (verb == "disconnect") {
      return Disconnected{now_};
    }
    if (verb == "put" || verb == "remove" || verb == "restart" || verb == "deploy") {
      return deploy(c);
    }
    if (verb == "abandon") {
      return Abandon{now_, 12, c.word(0)};
    }
    if (verb == "hold" || verb == "go_on") {
      return Hold{now_, 14, c.word(0), verb == "hold"};
    }
    if (verb == "answered") {  // answered web trial=2 count=20 failed=1
      const auto of = [&c](const char* name) {
        return static_cast<std::uint64_t>(c.number(name, 0));
      };
      return Answered{now_, {{c.word(0), of("trial"), {of("count"), of("failed")}}}};
    }
    if (verb == "retry") {
      return Retry{now_, 9, c.word(0)};
    }
    if (verb == "offers") {
      return offers(c);
    }
    if (verb == "quota") {  // quota shop cpus_milli=1000 frameworks=500 guaranteed=true
      SetQuotas set{now_, {}};
      if (c.has("cpus_milli")) {
        set.limits[c.word(0)]["cpus"] = c.number("cpus_milli", 0);
      }
      set.of_frameworks[c.word(0)][0] = c.number("frameworks", 0);
      if (c.has("guaranteed")) {
        set.guaranteed = {c.word(0)};
      }
      return set;
    }
    if (verb == "rescind") {
      return Rescind{now_, c.word(0)};
    }
    if (verb == "update") {
      return Update{now_,
                    c.word(0),
                    c.text("agent", "A1"),
                    state_of(c.text("state")),
                    c.text("uuid"),
                    c.text("message"),
                    c.text("source"),
                    c.number("wall", 0),
                    c.has("healthy") ? std::optional(c.text("healthy") == "true") : std::nullopt,
                    c.text("gone") == "true",
                    c.text("drained") == "true",
                    c.has("answered")
                        ? std::optional(static_cast<std::uint32_t>(c.number("answered", 0)))
                        : std::nullopt,
                    "",
                    c.text("never_began") == "true",
                    c.text("unknown") == "true"};
    }
    if (verb == "agent_lost") {
      return AgentLost{now_, c.word(0)};
    }
    if (verb == "leave") {
      return Leave{now_, 13, c.word(0)};
    }
    if (verb == "suspend" || verb == "resume") {  // suspend db instance=2 half_done=true
      const Suspension one{{static_cast<std::uint32_t>(std::stoul(c.text("instance", "1")))},
                           "move",
                           c.has("half_done")};
      return Suspend{now_, 14, c.word(0), "op",
                     verb == "suspend" ? std::optional(one) : std::nullopt};
    }
    if (verb == "wipe") {
      return Wipe{now_, 14, c.word(0), {1}, c.number("at_ms", 5)};
    }
    if (verb == "relocate") {
      const std::string agent = c.text("to");
      return Wipe{now_,
                  14,
                  c.word(0),
                  {1},
                  c.number("at_ms", 5),
                  std::pair(agent, agent),
                  !agent.empty() && !c.has("delete_old")};
    }
    if (verb == "end") {
      return EndTask{now_, 10, c.word(0)};
    }
    if (verb == "stored") {
      return Stored{now_, static_cast<std::uint64_t>(std::stoll(c.word(0)))};
    }
    EXPECT_EQ(verb, "tick");
    return Tick{now_};
  }

  // One change: of one app by its verb, or of several, as in
  // `deploy apps=db,web:db removed=old restarted=x`, where web depends on db.
  Event deploy(const script::Command& c) const {
    Deploy change{now_, 7, "d" + std::to_string(core_.next_version_ms()), core_.next_version_ms()};
    change.id = c.text("id", change.id);
    change.undoes = c.text("undoes");
    change.force = c.text("force", c.verb() == "deploy" ? "false" : "true") == "true";
    if (c.verb() == "put") {
      change.apps.push_back(app(c, c.word(0)));
    } else if (c.verb() == "remove") {
      change.removed.push_back(c.word(0));
    } else if (c.verb() == "restart") {
      change.restarted.push_back(c.word(0));
    }
    for (const std::string& one : words_of(c.text("apps"))) {
      const std::size_t colon = std::min(one.find(':'), one.size());
      change.apps.push_back(app(c, one.substr(0, colon)));
      if (colon < one.size()) {
        change.apps.back().dependencies.push_back(one.substr(colon + 1));
      }
    }
    change.removed = c.has("removed") ? words_of(c.text("removed")) : change.removed;
    change.restarted = c.has("restarted") ? words_of(c.text("restarted")) : change.restarted;
    const std::vector<std::string> chosen = words_of(c.text("chosen"));
    change.chosen = {chosen.begin(), chosen.end()};
    return change;
  }

  static std::vector<std::string> words_of(const std::string& text) {
    std::vector<std::string> words;
    std::istringstream in(text);
    for (std::string word; std::getline(in, word, ',');) {
      words.push_back(word);
    }
    return words;
  }

  static App app(const script::Command& c, const std::string& name) {
    App app;
    app.name = name;
    app.command = c.text("command", "sleep 1000");
    app.cpus_milli = c.number("cpus_milli", 100);
    app.mem_milli = c.number("mem_milli", 128'000);
    app.ports.resize(static_cast<std::size_t>(c.number("ports", 0)));
    if (c.has("required_port")) {
      app.ports.resize(1);
      app.ports[0].number = static_cast<std::uint32_t>(c.number("required_port", 0));
      app.ports_required = true;
    }
    if (c.has("constraint")) {  // rack:UNIQUE
      const std::string text = c.text("constraint");
      const std::size_t first = text.find(':');
      const std::size_t second = std::min(text.find(':', first + 1), text.size());
      app.constraints = {{text.substr(0, first),
                          *operator_from(text.substr(first + 1, second - first - 1)),
                          second == text.size() ? "" : text.substr(second + 1)}};
    }
    app.health_checks = c.text("checks");
    if (c.has("ready")) {
      app.readiness = "a check";
      app.ready_statuses = {static_cast<std::uint32_t>(c.number("ready", 0))};
    }
    app.keeps = c.text("keeps") == "volumes"   ? Keeps::volumes
                : c.text("keeps") == "folders" ? Keeps::folders
                                               : Keeps::nothing;
    if (c.has("volume")) {  // of so many MiB
      app.volumes = {{"data", c.number("volume", 0) * 1000}};
      app.keeps = Keeps::volumes;
    }
    if (c.has("volumes_on")) {
      app.labels["compose.volumes_on"] = c.text("volumes_on") + " its-name";
    }
    app.lingers = Duration::millis(c.number("lingers", 0));
    app.replaced_after = Duration::seconds(c.number("replaced_after", 0));
    for (const std::string& share : words_of(c.text("canary"))) {  // canary=20,50
      app.canary.push_back(static_cast<std::uint32_t>(std::stoul(share)));
    }
    app.canary_holds = c.text("canary_holds") == "true";
    app.canary_calls = static_cast<std::uint32_t>(c.number("canary_calls", 0));
    app.oldest_end_first = c.text("ends_first") == "oldest";
    app.instances = static_cast<std::uint32_t>(c.number("instances", 1));
    app.restarts_max = static_cast<std::uint32_t>(c.number("restarts_max", 5));
    app.serving_min_milli = static_cast<std::uint32_t>(c.number("serving_min", 1000));
    app.surplus_max_milli = static_cast<std::uint32_t>(c.number("surplus_max", 1000));
    if (c.text("restart") == "never") {
      app.restart = RestartPolicy::never;
    }
    return app;
  }

  Event offers(const script::Command& c) const {
    Offers event{now_, {}, now_.millis()};
    for (std::size_t i = 1; i < c.words.size(); ++i) {
      const std::size_t at = c.words[i].find('@');
      Offer offer;
      offer.id = c.words[i].substr(0, at);
      offer.agent_id = c.words[i].substr(at + 1);
      offer.agent_name = "a" + offer.agent_id.substr(1);
      offer.scalars = {{"cpus", c.number("cpus_milli", 1000)},
                       {"mem", c.number("mem_milli", 1'024'000)},
                       {"disk", c.number("disk_milli", 1'000'000)}};
      offer.ports = ports_of(c.text("ports"));
      offer.host = offer.agent_name;
      offer.folder = c.text("folder");
      offer.traits["hostname"] = offer.host;
      offer.may_reserve = c.has("role");  // role=1, and kept=db.1,db.2: what is reserved there
      for (const std::string& name : words_of(c.text("kept"))) {
        offer.kept[name] = Kept{{{"cpus", 100}, {"mem", 128'000}}, "reserved for " + name};
      }
      for (const std::string& name : words_of(c.text("only_volumes"))) {
        offer.kept[name] = Kept{{}, "reserved for " + name};
      }
      for (const std::string& name : words_of(c.text("no_volumes"))) {
        offer.kept[name] = Kept{{{"cpus", 100}, {"mem", 128'000}}, "reserved for " + name, false};
      }
      if (c.has("rack")) {
        offer.traits["rack"] = c.text("rack");
      }
      event.offers.push_back(offer);
    }
    return event;
  }

  std::string state() const {
    std::ostringstream out;
    for (const auto& [name, entry] : core_.apps()) {
      for (const auto& [index, instance] : entry.instances) {
        out << name << "." << index << " " << to_string(instance.phase) << " " << instance.task_id
            << "\n";
      }
    }
    return out.str();
  }

  Remembered remembered_;
  // A pattern means here what it means to the standard library.
  Core core_{PlantedTaskBug::none,
             remembered_,
             {},
             [](const std::string& pattern, const std::string& value) -> std::optional<bool> {
               return std::regex_match(value, std::regex(pattern));
             }};
  Instant now_;
  std::map<std::string, Record> stored_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, Intent> intents_;
};

TEST(ServicesCore, scripts) {
  script::run_scripts(std::string(SYNOD_SOURCE_DIR) + "/testdata",
                      [] { return std::make_unique<CoreScript>(); });
}

TEST(ServicesCore, a_version_says_who_made_it) {
  Core core;
  Effects effects;
  core.step(Lead{Instant(), "t", {}}, effects);
  App app;
  app.name = "web";
  app.command = "x";
  const auto put = [&](const std::string& by) {
    Deploy change;
    change.id = "by-" + by;
    change.at_ms = core.next_version_ms();
    change.force = true;
    change.apps = {app};
    change.by = by;
    core.step(change, effects);
    return core.apps().at("web").app.changed_by;
  };
  EXPECT_EQ(put("ann"), "ann");
  EXPECT_EQ(put("bob"), "ann");  // the same again is no new version
  app.instances = 2;
  EXPECT_EQ(put("bob"), "bob");
}

TEST(ServicesCore, who_asked_for_what_cannot_be_stored_is_told) {
  Core core;
  Effects effects;
  core.step(Lead{Instant(), "t", {}}, effects);
  Deploy change;
  change.request = 5;
  change.apps.resize(1);
  change.apps[0].name = "web";
  change.apps[0].command = "x";
  core.step(change, effects);
  std::vector<std::string> answers;
  for (std::size_t i = 0; i < effects.size(); ++i) {
    if (const auto* store = std::get_if<Store>(&effects[i])) {
      core.step(Stored{Instant(), store->serial, "too odd"}, effects);
    } else if (const auto* plan = std::get_if<StorePlan>(&effects[i])) {
      core.step(Stored{Instant(), plan->serial}, effects);
    } else if (const auto* past = std::get_if<StorePast>(&effects[i])) {
      core.step(Stored{Instant(), past->serial}, effects);
    } else if (const auto* reply = std::get_if<Reply>(&effects[i])) {
      answers.push_back(reply->error);
    }
  }
  EXPECT_EQ(answers, std::vector<std::string>{"too odd"});
}

TEST(ServicesCore, what_cannot_be_run_is_refused_in_words) {
  App app;
  app.name = "web";
  app.command = "x";
  EXPECT_EQ(validate(app), std::nullopt);
  app.name = "Web!";
  EXPECT_NE(validate(app), std::nullopt);
  app.name = "web";
  app.argv = {"y"};
  EXPECT_NE(validate(app), std::nullopt);
  app.argv.clear();
  app.cpus_milli = 0;
  EXPECT_EQ(*validate(app), "cpus must be more than 0");
}

}  // namespace
}  // namespace synod::services::core
