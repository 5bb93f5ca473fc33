#include "network/names/departed.h"

#include <algorithm>
#include <set>

#include "network/names/registrations.h"
#include "platform/json/value.h"

namespace synod::names {
namespace {

// Ends of so long are looked for together.
constexpr Duration gather_for = Duration::millis(10);
constexpr int entries_max = 20'000;

}  // namespace

// Lasts until the last answer has come.
struct Departed::Look {
  ~Look() {
    if (done) {
      done(entries);
    }
  }
  std::vector<End> ends;
  int entries = 0;
  std::function<void(int entries)> done;
};

void Departed::ended(const core::Instance& instance) {
  if (instance.ports.empty()) {
    return;
  }
  End end{{instance.address, instance.host}, instance.ports, lane_.wall().millis};
  if (ports::is_loopback({instance.address, 0})) {
    // Programs seldom say so of themselves: they name this machine by another address.
    for (const ports::Address& own : network_.local_addresses()) {
      end.hosts.push_back(own.host);
    }
    end.hosts.emplace_back("localhost");
  }
  ends_.push_back(std::move(end));
  if (!is_looking_ && timer_ == ports::TimerId()) {
    timer_ = lane_.after(gather_for, scope_.wrap([this] { look(); }));
  }
}

void Departed::look() {
  timer_ = {};
  if (ends_.empty()) {
    return;
  }
  is_looking_ = true;
  const auto look = std::make_shared<Look>();
  look->ends = std::exchange(ends_, {});
  look->done = scope_.wrap([this](int entries) {
    is_looking_ = false;
    // Where there are many, the coordinators have other things to do as well.
    timer_ =
        lane_.after(gather_for + Duration::millis(entries), scope_.wrap([this] { this->look(); }));
  });
  std::set<std::string> roots{usual_root};
  for (const auto& [name, row] : directory_.table().rows()) {
    for (std::string& root : roots_of(row.app)) {
      roots.insert(std::move(root));
    }
  }
  for (const std::string& root : roots) {
    list(look, root, 0);
  }
}

// What the scheduler itself has entered is removed by it.
bool Departed::is_of_registrar(const std::string& name) const {
  return name.starts_with("member_") ||
         directory_.table().find_instance(core::as_label(name)).first != nullptr;
}

// /services, /services/NAME, and the entries below it.
void Departed::list(const std::shared_ptr<Look>& look, const std::string& folder, int depth) {
  client_.get_children(
      folder, nullptr, scope_.wrap([this, look, folder, depth](const auto& children) {
        for (const std::string& name : children ? children->names : std::vector<std::string>()) {
          const std::string path = folder + "/" + name;
          if (depth == 1 && is_of_registrar(name)) {
            continue;
          }
          if (++look->entries > entries_max) {
            return;
          }
          if (depth == 0) {
            list(look, path, 1);
            continue;
          }
          client_.get_data(path, nullptr, scope_.wrap([this, look, path](const auto& entry) {
            if (entry) {
              judge(*look, path, *entry);
            }
          }));
        }
      }));
}

void Departed::judge(const Look& look, const std::string& path, const zkclient::Data& entry) {
  const auto json = json::parse(entry.stat.ephemeral_owner == 0 ? "null" : entry.data);
  if (!json) {
    return;
  }
  const std::string host((*json)["address"].as_string());
  const std::int64_t port = (*json)["port"].as_int();
  const bool is_dead = std::any_of(look.ends.begin(), look.ends.end(), [&](const End& end) {
    return entry.stat.ctime <= end.at_ms && !host.empty() &&
           std::ranges::contains(end.hosts, host) && std::ranges::contains(end.ports, port);
  });
  if (is_dead) {
    client_.remove(path, entry.stat.version, scope_.wrap([this, path](const auto& removed) {
      if (removed) {
        lane_.log().info("names", "removed {}: its task has terminated", path);
      }
    }));
  }
}

}  // namespace synod::names
