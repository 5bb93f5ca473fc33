// The scheduler of apps: a change of one app costs the same among few apps and among many.
#include <cstdlib>
#include <string>

#include "bench/instructions/cases.h"
#include "orchestration/services/core/core.h"

namespace synod::bench {
namespace {

namespace core = services::core;

core::App an_app(int number) {
  core::App app;
  app.name = "team-" + std::to_string(number % 50) + "/app-" + std::to_string(number);
  app.command = "sleep 1000";
  app.ports.resize(1);
  app.env["STAGE"] = "production";
  app.instances = 0;
  if (number % 10 == 9) {
    app.dependencies.push_back("team-" + std::to_string(number % 50 - 1));
  }
  return app;
}

// Takes what the core wants stored as stored.
void change(core::Core* apps, core::Deploy wish) {
  static std::uint64_t changes = 0;
  wish.request = ++changes;
  wish.id = "change-" + std::to_string(changes);
  wish.at_ms = apps->next_version_ms();
  core::Effects effects;
  apps->step(wish, effects);
  bool answered = false;
  for (std::size_t i = 0; i < effects.size(); ++i) {
    std::uint64_t serial = 0;
    if (const auto* store = std::get_if<core::Store>(&effects[i])) {
      serial = store->serial;
    } else if (const auto* plan = std::get_if<core::StorePlan>(&effects[i])) {
      serial = plan->serial;
    } else if (const auto* past = std::get_if<core::StorePast>(&effects[i])) {
      serial = past->serial;
    } else if (const auto* intent = std::get_if<core::StoreIntent>(&effects[i])) {
      serial = intent->serial;
    } else if (const auto* reply = std::get_if<core::Reply>(&effects[i])) {
      answered = reply->error.empty();
    }
    if (serial != 0) {
      apps->step(core::Stored{{}, serial}, effects);
    }
  }
  if (!answered) {
    std::abort();
  }
}

core::Core among(int count) {
  core::Core apps;
  core::Effects effects;
  apps.step(core::Lead{{}, "t", {}}, effects);
  core::Deploy all;
  for (int i = 0; i < count; ++i) {
    all.apps.push_back(an_app(i));
  }
  change(&apps, std::move(all));
  return apps;
}

void change_some(core::Core* apps, int count) {
  for (int i = 0; i < count; ++i) {
    core::Deploy one;
    one.apps = {an_app(i % 100)};
    one.apps.front().command = "sleep " + std::to_string(i);
    change(apps, std::move(one));
  }
}

}  // namespace

extern "C" {

[[gnu::noinline]] void measured_services_change_among_100(core::Core* apps, int count) {
  change_some(apps, count);
}

[[gnu::noinline]] void measured_services_change_among_1000(core::Core* apps, int count) {
  change_some(apps, count);
}

[[gnu::noinline]] void measured_services_change_among_10000(core::Core* apps, int count) {
  change_some(apps, count);
}

// All in one request.
[[gnu::noinline]] void measured_services_change_of_1000(core::Core* apps, core::Deploy* all) {
  change(apps, std::move(*all));
}

}  // extern "C"

void service_cases(int count) {
  core::Core hundred = among(100);
  counting_begins();
  measured_services_change_among_100(&hundred, count);
  core::Core thousand = among(1000);
  counting_begins();
  measured_services_change_among_1000(&thousand, count);
  core::Core all = among(10'000);
  counting_begins();
  measured_services_change_among_10000(&all, count);
  core::Deploy many;
  for (int i = 0; i < 1000; ++i) {
    many.apps.push_back(an_app(i));
    many.apps.back().command = "true";
  }
  counting_begins();
  measured_services_change_of_1000(&all, &many);
}

}  // namespace synod::bench
