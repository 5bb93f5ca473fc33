#include "orchestration/controllers/content/image_relay.h"

#include <utility>

#include "orchestration/content/peer_images.h"
#include "orchestration/services/core/storage/bindings.h"
#include "platform/base/text/strings.h"

namespace synod::content {
namespace {

constexpr Duration relay_interval = Duration::seconds(1);
constexpr Duration relay_timeout = Duration::seconds(5);
constexpr std::size_t relay_polls_max = 16;
constexpr std::size_t relay_searches_max = 8;

std::string query_for_image(const Reference& key) {
  return "?image=" + http::percent_encode(key.text());
}

}  // namespace

void ImageRelay::watch(const services::core::App& app) {
  if ((!app.container.empty() || !app.pod.empty()) && apps_.insert(app.name).second &&
      apps_.size() == 1) {
    lane_.after(relay_interval, scope_.wrap([this] { tick(); }));
  }
}

void ImageRelay::tick() {
  using services::core::Phase;
  std::map<std::string, std::set<std::string>> waiting;  // namespaces by agent
  const std::set<std::string> before = std::exchange(launching_, {});
  for (const std::string& name : std::exchange(apps_, {})) {
    const auto found = core_.apps().find(name);
    if (found == core_.apps().end()) {
      continue;
    }
    const services::core::App& app = found->second.app;
    for (const auto& [index, instance] : found->second.instances) {
      if (instance.phase == Phase::storing || instance.phase == Phase::launching) {
        watch(app);
        launching_.insert(instance.task_id);
        if (before.contains(instance.task_id)) {
          waiting[instance.agent_id].insert(
              {namespace_of(services::core::user_of(app, 1).place), unconfined_namespace});
        }
      }
    }
  }
  // In turn, if there are more than can be asked at once.
  while (!waiting.empty() && polled_.size() < relay_polls_max) {
    const auto next = waiting.upper_bound(last_polled_);
    const auto agent = waiting.extract(next == waiting.end() ? waiting.begin() : next);
    last_polled_ = agent.key();
    if (polled_.insert(agent.key()).second) {
      poll(agent.key(), agent.mapped());
    }
  }
}

void ImageRelay::poll(const std::string& agent, const std::set<std::string>& namespaces) {
  const auto listed = [this, agent, namespaces](Result<Bytes> answer) {
    polled_.erase(agent);
    const Bytes lines = std::move(answer).value_or("");
    for (const std::string_view line : text::fields(lines, "\n")) {
      const auto key = parse_reference(line);
      if (key && searches_.size() < relay_searches_max &&
          searches_.try_emplace({agent, *key}).second) {
        namespaces.contains(key->name_space) ? search({agent, *key}) : conclude({agent, *key}, "");
      }
    }
  };
  keeper_.ask(agent, "GET", "?image=wanted", {}, listed, relay_timeout);
}

void ImageRelay::search(const Request& request) {
  keeper_.refresh([this, request] {
    for (const auto& [id, node] : keeper_.nodes()) {
      if (node.answers && id != request.first) {
        searches_[request].push_back(id);
      }
    }
    ask_next(request);
  });
}

void ImageRelay::ask_next(const Request& request) {
  if (searches_[request].empty()) {
    return conclude(request, "");
  }
  const std::string holder = searches_[request].back();
  const auto offered = [this, request, holder](Result<Bytes> answer) {
    const Bytes said = std::move(answer).value_or("");
    const auto object = parse_reference(said);
    if (object ? object->name_space != request.second.name_space : said != image_is_being_packed) {
      searches_[request].pop_back();
      ask_next(request);
    } else if (object && keeper_.begin_copy({*object, holder, request.first, true})) {
      conclude(request, said);
    } else {
      lane_.after(relay_interval, scope_.wrap([this, request] { ask_next(request); }));
    }
  };
  keeper_.ask(holder, "GET", query_for_image(request.second), {}, offered, relay_timeout);
}

void ImageRelay::conclude(const Request& request, const std::string& object) {
  keeper_.ask(
      request.first, "PUT", query_for_image(request.second), object,
      [this, request](const auto&) { searches_.erase(request); }, relay_timeout);
}

}  // namespace synod::content
