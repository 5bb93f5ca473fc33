#include "orchestration/services/metronome/seen_job.h"

#include <algorithm>
#include <set>

namespace synod::services {

json::Value as_seen_job(const json::Value& job) {
  std::set<std::string> hidden;
  const auto without = [&hidden](const json::Value& object,
                                 std::initializer_list<std::string_view> names) {
    json::Value left = json::Value::object();
    for (const auto& [name, value] : object.members()) {
      if (std::ranges::contains(names, name)) {
        hidden.insert(name);
      } else {
        left.append_member(name, value);
      }
    }
    return left;
  };
  json::Value run = without(job["run"], {"cmd", "args", "env", "artifacts"});
  if (const json::Value* docker = run.find("docker")) {
    run.set("docker", without(*docker, {"parameters"}));
  }
  json::Value names = json::Value::array();
  for (const std::string& name : hidden) {
    names.push(name);
  }
  json::Value seen = job;
  return seen.set("run", std::move(run)).set("hidden", std::move(names));
}

json::Value job_for(const access::Pass& pass, const json::Value& job) {
  const std::string place = access::place_of_job(job["id"].as_string());
  return pass.may(access::Right::read, place) ? job : as_seen_job(job);
}

}  // namespace synod::services
