#include "orchestration/controllers/volumes/facts.h"

#include <algorithm>

#include "orchestration/containerizer/volume_seeds.h"
#include "platform/base/text/strings.h"
#include "platform/http/members.h"
#include "platform/json/value.h"

namespace synod::services::volume_ops {
namespace {

// An agent may flush, measure or delete a large volume before it answers.
constexpr Duration agent_timeout = Duration::seconds(1800);
constexpr Duration master_timeout = Duration::seconds(10);
constexpr Duration watch_interval = Duration::seconds(5);
constexpr std::size_t answer_size_max = 64 << 20;
constexpr std::size_t listings_at_once = 16;

json::Value parsed(const Result<Bytes>& answer) {
  return answer ? json::parse(*answer, {.size_bytes_max = answer->size(), .values_max = SIZE_MAX})
                      .value_or({})
                : json::Value();
}

// By the volume's path. The name tells an instance's volume from one that was set aside.
std::map<std::string, std::string> reservations_in(const json::Value& page, const std::string& id) {
  std::map<std::string, std::string> names;
  for (const json::Value& agent : page["slaves"].items()) {
    for (const json::Value& resource : agent["reserved_resources_full"]["synod"].items()) {
      const auto& stack = resource["reservations"].items();
      if (agent["id"].as_string() != id || stack.empty()) {
        continue;
      }
      for (const json::Value& label : stack.back()["labels"]["labels"].items()) {
        if (label["key"].as_string() == "synod_instance") {
          names[std::string(containerizer::app_volumes_directory) +
                std::string(resource["disk"]["persistence"]["id"].as_string())] =
              label["value"].as_string();
        }
      }
    }
  }
  return names;
}

std::vector<StoredVolume> volumes_in(const json::Value& listed,
                                     std::map<std::string, std::string> reservations) {
  std::vector<StoredVolume> volumes;
  for (const json::Value& one : listed["volumes"].items()) {
    const auto text = [&one](const char* name) { return std::string(one[name].as_string()); };
    volumes.push_back({text("volume"), one["size_bytes"].as_int(), text("namespace"), text("user"),
                       text("owner"), reservations[text("volume")], one["changed_at_ms"].as_int(),
                       text("project_name")});
  }
  return volumes;
}

void read_notes(const json::Value& listing, AgentFacts* agent) {
  for (const auto& [path, successor] : listing["superseded"].members()) {
    agent->superseded[path] = successor.as_string();
  }
  for (const auto& [path, record] : listing["directories"].members()) {
    agent->directories[path] = record.as_string();
  }
  for (const auto& [path, ids] : listing["supersedes"].members()) {
    for (const std::string_view id : text::split(ids.as_string(), ',')) {
      agent->supersedes[path].emplace(id);
    }
  }
}

}  // namespace

std::map<std::string, std::string> Facts::ids_by_name() const {
  std::map<std::string, std::string> ids;
  for (const AgentFacts& agent : agents) {
    std::string& id = ids[agent.pin.substr(agent.pin.find('=') + 1)];
    id = id.empty() || agent.is_reachable() ? agent.id : id;
  }
  return ids;
}

const AgentFacts* Facts::find(const std::string& id) const {
  const auto found = std::ranges::find(agents, id, &AgentFacts::id);
  return found == agents.end() ? nullptr : &*found;
}

bool Facts::is_reachable(const std::string& id) const {
  return find(id) != nullptr && find(id)->is_reachable();
}

void Agents::ask_master(const char* method, const std::string& target, Bytes body,
                        const std::string& agent, Answered answered) {
  const auto master = master_();
  if (!master) {
    lane_.after(Duration(), scope_.wrap([answered = std::move(answered)] {
      answered(Error{ErrorCode::unreachable, "no master is the leader at the moment"});
    }));
    return;
  }
  http::Request request;
  request.method = method;
  request.target = target;
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = std::move(body);
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  const std::uint64_t number = ++calls_made_;
  calls_[number] = {answered, *master, agent, lane_.now()};
  watch_calls();
  calls_[number].call = client_.request(
      *master, std::move(request),
      {.timeout = agent.empty() ? master_timeout : agent_timeout,
       .connect_timeout = master_timeout,
       .body_size_bytes_max = answer_size_max},
      [this, number, answered = std::move(answered)](Result<http::Response> response) {
        const auto call = calls_.extract(number);
        if (!response) {
          return answered(Error{ErrorCode::unreachable, "the master: " + response.error().message});
        }
        const int status = response->status;
        // A new master does not know the agent at once.
        const bool may_pass = status == 307 || status == 404 || status > 500;
        answered(status == 200 ? Result<Bytes>(std::move(response->body))
                               : Error{may_pass ? ErrorCode::unreachable : ErrorCode::io,
                                       std::string(text::trim(response->body))});
      });
}

// A machine that loses its power closes no connection, and a call to an agent may take half an
// hour.
void Agents::watch_calls() {
  const bool is_needed =
      std::ranges::any_of(calls_, [](const auto& one) { return !one.second.agent.empty(); });
  if (!is_needed || std::exchange(is_watching_, true)) {
    return;
  }
  lane_.after(watch_interval, scope_.wrap([this] {
    look([this, asked_at = lane_.now()](const Result<Facts>& facts) {
      is_watching_ = false;
      end_lost_calls(facts, asked_at);
      watch_calls();
    });
  }));
}

void Agents::end_lost_calls(const Result<Facts>& facts, Instant asked_at) {
  std::vector<Answered> lost;
  std::erase_if(calls_, [&](const auto& one) {
    const Call& call = one.second;
    const Duration age = asked_at - call.began_at;
    if (call.agent.empty() || age < watch_interval || !facts) {
      return false;
    }
    const AgentFacts* agent = facts->find(call.agent);
    const bool is_lost = master_() != call.master || agent == nullptr ||
                         agent->state == "unreachable" || agent->registered_for.value_or(age) < age;
    if (is_lost) {
      lost.push_back(call.answered);
    }
    return is_lost;
  });
  for (const Answered& answered : lost) {
    answered(Error{ErrorCode::unreachable, "the agent or its master was lost"});
  }
}

void Agents::ask(const std::string& agent, const char* method, const std::string& rest, Bytes body,
                 Answered answered) {
  ask_master(method, "/synod/v1/agents/" + agent + "/synod/v1/volumes" + rest, std::move(body),
             agent, std::move(answered));
}

void Agents::compare_with_seed(const std::string& agent, const std::string& volume,
                               const std::function<void(Result<bool>)>& done) {
  ask_master(
      "GET",
      "/synod/v1/agents/" + agent + "/synod/v1/content?volume=" + http::percent_encode(volume), {},
      agent, [done](const Result<Bytes>& answer) {
        done(answer ? Result<bool>(answer->starts_with("unchanged\n")) : answer.error());
      });
}

void Agents::look(const std::function<void(Result<Facts>)>& done) {
  ask_master("GET", "/synod/v1/cluster", {}, "", [done](const Result<Bytes>& answer) {
    if (!answer) {
      return done(answer.error());
    }
    Facts facts;
    const json::Value page = parsed(answer);
    for (const json::Value& one : page["agents"].items()) {
      facts.agents.push_back({std::string(one["id"].as_string()),
                              std::string(one["name"].as_string()),
                              std::string(one["state"].as_string())});
      const std::string name(one["attributes"]["name"].as_string());
      const std::string_view address = one["address"].as_string();
      facts.agents.back().machine = address.substr(0, address.rfind(':'));
      facts.agents.back().pin =
          name.empty() ? "hostname=" + std::string(one["hostname"].as_string()) : "name=" + name;
      if (const std::int64_t at_ms = one["registered_at_ms"].as_int(); at_ms != 0) {
        facts.agents.back().registered_for = Duration::millis(page["now_at_ms"].as_int() - at_ms);
      }
    }
    done(std::move(facts));
  });
}

struct Agents::Listing {
  Facts facts;
  std::vector<std::size_t> left;
  std::size_t running = 0;
  std::function<void(Facts)> done;
};

void Agents::list(Facts facts, const std::set<std::string>& ids,
                  const std::function<void(Facts)>& done) {
  const auto listing = std::make_shared<Listing>(Listing{std::move(facts), {}, 0, done});
  for (std::size_t i = 0; i < listing->facts.agents.size(); ++i) {
    if (const AgentFacts& one = listing->facts.agents[i];
        one.is_reachable() && ids.contains(one.id)) {
      listing->left.push_back(i);
    }
  }
  list_next(listing);
}

void Agents::list_next(const std::shared_ptr<Listing>& listing) {
  if (listing->left.empty() && listing->running == 0) {
    return listing->done(std::move(listing->facts));
  }
  for (; !listing->left.empty() && listing->running < listings_at_once; listing->left.pop_back()) {
    ++listing->running;
    AgentFacts& agent = listing->facts.agents[listing->left.back()];
    if (listing->facts.has_sizes) {
      list_one(listing, agent);
      continue;
    }
    // The listing itself has no short timeout: an agent may have many volumes.
    ask_master("GET", "/synod/v1/agents/" + agent.id + "/synod/v1/agent", {}, "",
               [this, listing, &agent](const Result<Bytes>& about) {
                 if (about) {
                   const json::Value page = parsed(about);
                   agent.has_overlay = page["overlay"].as_bool();
                   return list_one(listing, agent);
                 }
                 --listing->running;
                 list_next(listing);
               });
  }
}

void Agents::list_one(const std::shared_ptr<Listing>& listing, AgentFacts& agent) {
  ask(agent.id, "GET", listing->facts.has_sizes ? "" : "?sizes=false", {},
      [this, listing, &agent](const Result<Bytes>& listed) {
        ask_master("GET", "/slaves?slave_id=" + http::percent_encode(agent.id), {}, "",
                   [this, listing, &agent, listed](const Result<Bytes>& page) {
                     if (listed && page) {
                       const json::Value all = parsed(listed);
                       read_notes(all, &agent);
                       agent.volumes = volumes_in(all, reservations_in(parsed(page), agent.id));
                     } else {
                       agent.volumes = with_context("agent " + agent.name,
                                                    listed ? page.error() : listed.error());
                     }
                     --listing->running;
                     list_next(listing);
                   });
      });
}

}  // namespace synod::services::volume_ops
