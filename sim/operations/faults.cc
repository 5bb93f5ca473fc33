#include "sim/operations/faults.h"

#include "sim/network.h"
#include "sim/operations/checker.h"

namespace synod::sim::stored_operations {

Faults::Faults(World& world, Cluster& cluster) : world_(world), cluster_(cluster) {
  deposer_ = &cluster.clients().start("deposer", [&cluster](SimProcess& self) {
    zkclient::ClientOptions options;
    for (const ports::Address& one : cluster.addresses(2181)) {
      options.connect.servers.push_back({one.host, one.port});
    }
    return std::make_shared<zkclient::Client>(self.main_lane(), self.network(), std::move(options),
                                              [](zkclient::State) {});
  });
}

void Faults::strike() {
  Prng& prng = world_.prng();
  Cluster::Node& node = cluster_.nodes()[prng.below(cluster_.nodes().size())];
  const char* epoch = prng.chance(1, 2) ? master_epoch : scheduler_epoch;
  switch (prng.below(10)) {
    case 0:
    case 1: return kill_leader(epoch);
    case 2: return depose(epoch);
    case 3: return freeze(leader(epoch));
    case 4: return kill_one("agent");
    case 5: return kill_one("coordinator");
    case 6:
    case 7: return isolate(*node.machine);
    default: return cut_power(node);
  }
}

Duration Faults::count(const std::string& kind, std::int64_t span_ms_max) {
  const Duration span = Duration::millis(world_.prng().between(0, span_ms_max));
  world_.note("strike: " + kind + " for " + std::to_string(span.millis()) + " ms");
  ++counts_[kind];
  ends_at_ = std::max(ends_at_, world_.now() + span);
  return span;
}

SimProcess* Faults::leader(const char* epoch) {
  const std::string path = leading_candidate(cluster_, epoch);
  const std::string candidate = path.empty() ? "" : cluster_.read(path);
  for (SimProcess* one :
       cluster_.processes(std::string_view(epoch) == master_epoch ? "master" : "services")) {
    if (candidate.find('"' + one->machine().address() + '"') != std::string::npos) {
      return one;
    }
  }
  return nullptr;
}

void Faults::depose(const char* epoch) {
  if (const std::string path = leading_candidate(cluster_, epoch); !path.empty()) {
    count("depose");
    deposer_->main_lane().post([this, path] {
      deposer_->program<zkclient::Client>()->remove(path, -1, [](const auto&) {});
    });
  }
}

void Faults::ambush_master() {
  const SimProcess* master = leader(master_epoch);
  if (master == nullptr) {
    return;
  }
  const auto delay = [this, from = master->machine().name()](Duration more) {
    for (const Cluster::Node& to : cluster_.nodes()) {
      world_.network().slow(from, to.machine->name(), more);
    }
  };
  delay(Duration::millis(20));
  ambush_ends_at_ = world_.now() + count("ambush", 3000);
  world_.at(ambush_ends_at_, [delay] { delay(Duration()); });
}

void Faults::on_master_writes() {
  if (world_.now() < std::exchange(ambush_ends_at_, Instant())) {
    world_.after(Duration(), [this] { depose(master_epoch); });
  }
}

void Faults::kill_leader(const char* epoch) {
  if (SimProcess* process = leader(epoch)) {
    count("kill_" + process->name());
    process->kill();
  }
}

void Faults::freeze(SimProcess* process) {
  if (process != nullptr && !process->paused()) {
    process->pause();
    world_.after(count("freeze_" + process->name(), 6000), [process] { process->resume(); });
  }
}

void Faults::kill_one(const std::string& name) {
  if (const std::vector<SimProcess*> all = cluster_.processes(name); !all.empty()) {
    count("kill_" + name);
    all[world_.prng().below(all.size())]->kill();
  }
}

// For long enough, at times, that the master gives the agent up.
void Faults::isolate(const SimMachine& machine) {
  for (const Cluster::Node& other : cluster_.nodes()) {
    if (other.machine != &machine) {
      world_.network().cut_both(machine.name(), other.machine->name());
    }
  }
  world_.after(count("partition", 20'000), [this] { world_.network().heal_all(); });
}

void Faults::cut_power(Cluster::Node& node) {
  if (node.machine->powered()) {
    node.down_until = world_.now() + count("reboot", 16'000);
    node.machine->power_off();
  }
}

}  // namespace synod::sim::stored_operations
