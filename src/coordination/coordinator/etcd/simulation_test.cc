// Three whole coordinators in the simulator under crashes, pauses and partitions, and clients that
// write, read, watch and hold a lock by a lease. The checkers read only what the clients were told.
// Each planted bug must be found by its checker.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "coordination/coordinator/node.h"
#include "platform/base/text/base64.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "sim/machine.h"
#include "sim/network.h"
#include "sim/world.h"

namespace synod::coordinator::etcd {
namespace {

using Json = json::Value;

constexpr int sim_servers = 3;
constexpr std::int64_t lock_ttl_seconds = 4;

std::string server_address(std::uint64_t index) { return fmt::format("10.0.0.{}", index + 1); }
std::int64_t int_of(const Json& value) {
  return value.is_string() ? std::stoll(std::string(value.as_string())) : 0;
}

// What all clients together know.
struct Checker {
  void find(const std::string& checker, const std::string& what) {
    findings.emplace(checker, what);
  }

  // Every value is written once, so each revision has its own.
  void saw_put(std::int64_t revision, const std::string& value) {
    if (value_at.emplace(revision, value).first->second != value ||
        revision_of.emplace(value, revision).first->second != revision) {
      find("revisions", fmt::format("{} at {} contradicts what was seen", value, revision));
    }
  }

  std::map<std::int64_t, std::string> value_at;
  std::map<std::string, std::int64_t> revision_of;
  std::int64_t acknowledged = 0;  // the highest revision that anybody was told
  int holder = -1;
  Instant held_until;
  int locks_taken = 0;
  std::map<std::string, std::string> findings;
};

class SimClient {
 public:
  SimClient(sim::SimProcess& process, Checker& checker, int number)
      : lane_(process.main_lane()),
        http_(lane_, process.network()),
        checker_(checker),
        number_(number) {
    number < 3 ? use_keys() : number < 5 ? watch() : take_lock();
  }

 private:
  using Answered = std::function<void(const Json&)>;  // null: it failed

  std::uint64_t draw(std::uint64_t bound) { return lane_.entropy().next() % bound; }
  static http::Request post(const std::string& path, std::string body) {
    http::Request request;
    request.method = "POST";
    request.target = "/v3/" + path;
    request.body = std::move(body);
    return request;
  }
  void ask(std::uint64_t server, const std::string& path, std::string body, Answered done) {
    call_ = http_.request({server_address(server), 2379}, post(path, std::move(body)),
                          {.timeout = Duration::seconds(2)},
                          [done = std::move(done)](const Result<http::Response>& response) {
                            const bool ok = response && response->status == 200;
                            done(ok ? json::parse(response->body).value() : Json());
                          });
  }
  void later(std::uint64_t millis, void (SimClient::*step)()) {
    lane_.after(Duration::millis(static_cast<std::int64_t>(millis)),
                [this, step] { (this->*step)(); });
  }

  // Revisions: an answer is never older than one that was given before its request was sent.
  void use_keys() {
    const std::int64_t known = checker_.acknowledged;
    const bool writes = draw(2) == 0;
    const std::string value = text::to_base64(fmt::format("{}.{}", number_, ++count_));
    ask(draw(sim_servers), writes ? "kv/put" : "kv/range",
        fmt::format(R"({{"key":"aw==","value":"{}"}})", value), [=, this](const Json& answer) {
          const std::int64_t revision = int_of(answer["header"]["revision"]);
          if (!answer.is_null() && revision < known + (writes ? 1 : 0)) {
            checker_.find("revisions", fmt::format("answered {} after {}", revision, known));
          }
          if (!answer.is_null() && writes) {
            checker_.saw_put(revision, value);
          }
          for (const Json& kv : answer["kvs"].items()) {
            checker_.saw_put(int_of(kv["mod_revision"]), std::string(kv["value"].as_string()));
          }
          checker_.acknowledged = std::max(checker_.acknowledged, revision);
          later(draw(120), &SimClient::use_keys);
        });
  }

  // Watches: every revision changes one key, so a watch of all keys sees each number in turn.
  void watch() {
    unread_.clear();
    http::StreamConsumer consumer{[](const http::Response&) {},
                                  [this](ByteView piece) { hear(piece); }, [](const Status&) {}};
    call_ = http_.stream(
        {server_address(draw(sim_servers)), 2379},
        post("watch",
             fmt::format(R"({{"create_request":{{"key":"AA==","range_end":"AA==","prev_kv":true,)"
                         R"("start_revision":{}}}}}{}{{"progress_request":{{}}}})",
                         watched_ + 1, '\n')),
        {}, std::move(consumer));
    later(200 + draw(1500), &SimClient::watch);
  }

  void hear(ByteView piece) {
    unread_ += piece;
    for (std::size_t end = 0; (end = unread_.find('\n')) != std::string::npos;
         unread_.erase(0, end + 1)) {
      const Json result = json::parse(unread_.substr(0, end)).value()["result"];
      if (int_of(result["watch_id"]) == -1 && int_of(result["header"]["revision"]) > watched_) {
        checker_.find("progress", fmt::format("a notification overtook event {}", watched_ + 1));
      }
      for (const Json& event : result["events"].items()) {
        const Json& kv = event["kv"];
        const std::int64_t revision = int_of(kv["mod_revision"]);
        if (revision != watched_ + 1 ||
            event["prev_kv"].is_null() != (int_of(kv["version"]) == 1)) {
          checker_.find("watches", fmt::format("event {} after {}", revision, watched_));
        }
        watched_ = revision;
        if (kv["key"].as_string() == "aw==") {
          checker_.saw_put(revision, std::string(kv["value"].as_string()));
        }
      }
    }
  }

  // Leases: a holder may rely on its lock for the TTL after it sent its last renewal.
  void hold_from(Instant sent) {
    const Instant until = sent + Duration::seconds(lock_ttl_seconds);
    if (lane_.now() >= until) {
      return;
    }
    if (checker_.holder != number_ && lane_.now() < checker_.held_until) {
      checker_.find("leases", fmt::format("{} and {} hold the lock", checker_.holder, number_));
    }
    checker_.holder = number_;
    checker_.held_until = until;
  }

  void take_lock() {
    const Instant sent = lane_.now();
    server_ = draw(sim_servers);
    lease_ = number_ * 1'000'000 + ++count_;
    ask(server_, "lease/grant", fmt::format(R"({{"TTL":{},"ID":{}}})", lock_ttl_seconds, lease_),
        [this, sent](const Json&) {
          ask(server_, "kv/txn",
              fmt::format(R"({{"compare":[{{"key":"bA==","target":"CREATE"}}],)"
                          R"("success":[{{"request_put":{{"key":"bA==","lease":{}}}}}]}})",
                          lease_),
              [this, sent](const Json& answer) {
                if (!answer["succeeded"].as_bool()) {
                  return later(300, &SimClient::take_lock);
                }
                ++checker_.locks_taken;
                hold_from(sent);
                later(1000, &SimClient::renew);
              });
        });
  }

  void renew() {
    const Instant sent = lane_.now();
    ask(server_, "lease/keepalive", fmt::format(R"({{"ID":{}}})", lease_),
        [this, sent](const Json& answer) {
          const bool renewed = int_of(answer["result"]["TTL"]) > 0;
          if (renewed) {
            hold_from(sent);
          }
          renewed&& draw(4) != 0 ? later(1000, &SimClient::renew)
                                 : later(lock_ttl_seconds * 1000, &SimClient::take_lock);
        });
  }

  ports::Lane& lane_;
  http::Client http_;
  Checker& checker_;
  const int number_;
  std::unique_ptr<http::Call> call_;
  int count_ = 0;
  std::int64_t watched_ = 1;
  std::string unread_;
  std::uint64_t server_ = 0;
  int lease_ = 0;
};

class Simulation {
 public:
  Simulation(std::uint64_t seed, PlantedKeyBug planted)
      : world_({.seed = seed}), planted_(planted), slices_every_key_(seed % 2 == 0) {
    for (std::size_t i = 0; i < sim_servers; ++i) {
      world_.add_machine({.name = fmt::format("m{}", i + 1), .address = server_address(i)});
      start(i);
    }
    sim::SimMachine& clients = world_.add_machine({.name = "clients", .address = "10.0.1.1"});
    for (int number = 0; number < 7; ++number) {
      clients.start("client", [this, number](sim::SimProcess& process) {
        return std::make_shared<SimClient>(process, checker_, number);
      });
    }
  }

  std::map<std::string, std::string> run() {
    for (int round = 0; round < 6; ++round) {
      world_.run_for(Duration::millis(world_.prng().between(1000, 2500)));
      disturb();
    }
    const std::int64_t before = checker_.acknowledged;
    const bool recovers = world_.run_until(world_.now() + Duration::seconds(30), [&] {
      return checker_.acknowledged > before + 20 && checker_.locks_taken > 1 &&
             digest(0) == digest(1) && digest(1) == digest(2);
    });
    if (!recovers) {
      checker_.find("liveness", "no writes, no second holder of the lock, or unequal replicas");
    }
    return checker_.findings;
  }

 private:
  const Shared& shared(std::size_t i) { return processes_.at(i)->program<Node>()->shared(); }
  std::uint64_t digest(std::size_t i) {
    return processes_.at(i)->program<Node>() == nullptr ? i : shared(i).state.digest();
  }

  void disturb() {
    const NodeId leader = shared(0).view.leader;
    const std::size_t victim = leader != NodeId() && world_.prng().chance(2, 3)
                                   ? leader.value() - 1
                                   : world_.prng().below(sim_servers);
    const Duration span = Duration::millis(world_.prng().between(100, 4000));
    const std::uint64_t kind = world_.prng().below(3);
    sim::SimMachine& machine = *world_.machines()[victim];
    if (kind == 0) {
      machine.power_off();
      world_.run_for(span);
      machine.power_on();
      start(victim);
    } else if (kind == 1) {
      processes_.at(victim)->pause();
      world_.run_for(span);
      processes_.at(victim)->resume();
    } else {
      for (const std::size_t other : {victim + 1, victim + 2}) {
        world_.network().cut_both(server_address(victim), server_address(other % sim_servers));
      }
      world_.run_for(span);
      world_.network().heal_all();
    }
  }

  void start(std::size_t i) {
    processes_.at(i) = &world_.machines()[i]->start("coordinator", [=, this](sim::SimProcess& p) {
      std::string text = fmt::format(
          "tickTime=500\ndataDir=/"
          "data\nsnapCount=60\nsynod.etcd.port=2379\nsynod.etcd.address={}\n",
          server_address(i));
      for (std::size_t peer = 0; peer < sim_servers; ++peer) {
        text += fmt::format("server.{}={}:2888:3888\n", peer + 1, server_address(peer));
      }
      NodeOptions options;
      options.config = parse_zoo_config(text).value();
      EXPECT_TRUE(complete_zoo_config(options.config, std::to_string(i + 1)));
      options.log.first_segment_size_bytes = 32 << 10;
      options.log.segment_size_bytes = 64 << 10;
      options.ballast_size_bytes = 4096;
      options.log_slots_kept = 10;
      options.boot_id = p.host().boot_id();
      options.planted_keys = planted_;
      options.slices_every_key = slices_every_key_;
      options.on_failed = [this](const Error& error) { checker_.find("servers", error.message); };
      return std::make_shared<Node>(NodePorts{p.main_lane(),
                                              p.add_lane("journal"),
                                              p.add_lane("packer"),
                                              {&p.main_lane(), &p.add_lane("edge")},
                                              p.network(),
                                              p.disk(),
                                              p.gate(),
                                              {&p.add_lane("etcd-0"), &p.add_lane("etcd-1")}},
                                    std::move(options));
    });
  }

  Checker checker_;
  sim::World world_;
  const PlantedKeyBug planted_;
  const bool slices_every_key_;
  std::array<sim::SimProcess*, sim_servers> processes_{};
};

// SYNOD_ETCD_SEEDS=N runs more.
TEST(EtcdSimulation, RevisionsWatchesAndLeasesHoldUnderFaults) {
  const char* const wanted = std::getenv("SYNOD_ETCD_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t seeds = wanted == nullptr ? 6 : std::stoull(wanted);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    for (const auto& [checker, what] : Simulation(seed, PlantedKeyBug::none).run()) {
      ADD_FAILURE() << "seed " << seed << ": " << checker << ": " << what;
    }
  }
}

TEST(EtcdSimulation, EachPlantedBugIsFound) {
  using enum PlantedKeyBug;
  for (const auto& [bug, checker] :
       {std::pair(read_without_barrier, "revisions"), std::pair(write_resent_as_new, "revisions"),
        std::pair(watch_skips_at_catch_up, "watches"), std::pair(watch_repeats_at_start, "watches"),
        std::pair(progress_overtakes, "progress"), std::pair(renewal_not_replicated, "leases"),
        std::pair(lease_expires_early, "leases")}) {
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 40 && !found; ++seed) {
      found = Simulation(seed, bug).run().contains(checker);
    }
    EXPECT_TRUE(found) << "planted bug " << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace synod::coordinator::etcd
