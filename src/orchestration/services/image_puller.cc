#include "orchestration/services/image_puller.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/placement/filters.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/storage/claims.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {
namespace {

constexpr std::size_t pulling_agents_max = 16;   // at once, for one app
constexpr std::size_t resolving_agents_max = 3;  // that may fail before the pull has
constexpr int unanswered_pulls_max = 3;          // attempts, before an agent is passed over
constexpr Duration pull_start_gap = Duration::millis(10);
constexpr Duration pull_poll_min = Duration::millis(20);
constexpr Duration pull_poll_max = Duration::seconds(1);
constexpr Duration pull_backoff_max = Duration::seconds(300);

struct PullingAgent {
  std::string id;
  std::string name;
  bool runs_app = false;  // else it is asked only to resolve the tag
};

bool is_active_node(const placement::Node& node) {
  return node.availability == placement::Availability::active;
}

// Those that run the app; if there are none, a few that could.
std::deque<PullingAgent> agents_to_pull(const core::Core& core, const core::Core::Entry& entry,
                                        const forecast::Snapshot& snapshot) {
  std::deque<PullingAgent> running;
  std::deque<PullingAgent> others;
  for (const placement::Node& node : snapshot.nodes) {
    // Its instance there may wait until the node accepts tasks, and must not stop before the pull.
    const bool may_stay = entry.tasks_on.contains(node.id) && core::replaces_in_turn(entry.app) &&
                          node.availability != placement::Availability::disconnected;
    if ((!is_active_node(node) && !may_stay) ||
        !placement::meets(entry.app.constraints, *node.attributes, core.matches())) {
      continue;
    }
    if (entry.tasks_on.contains(node.id)) {
      running.push_back({node.id, node.name, true});
    } else if (entry.status.awaits_image && !entry.app.image.name.empty() &&
               others.size() < resolving_agents_max) {
      others.push_back({node.id, node.name});
    }
  }
  return running.empty() ? others : running;
}

struct WantedImage {
  core::Image image;
  std::string login = {};  // the secret with the credentials for its registry
};

// `container`: an app, or one container of a pod.
void add_image_of(const core::App& container, const std::string& before,
                  std::vector<WantedImage>* images) {
  const json::Value docker = json::parse(container.container).value_or({})["docker"];
  const std::string name(docker["image"].as_string());
  AppSecrets secrets = secrets_of(container);
  WantedImage wanted{container.image.name.empty() ? core::Image{name} : container.image,
                     secrets.pull_config.empty() ? "" : secrets.sources[secrets.pull_config]};
  wanted.image.refreshes |= docker["forcePullImage"].as_bool();
  if (!name.empty() && !has_image_file(container) &&
      (!container.image.name.empty() || wanted.image.refreshes || !wanted.login.empty() ||
       !before.contains('"' + name + '"'))) {
    images->push_back(std::move(wanted));
  }
}

// The one whose digest the core keeps; else those that the agents may lack.
std::vector<WantedImage> images_to_pull(const core::Core::Entry& entry) {
  const core::App& app = entry.app;
  std::vector<WantedImage> images;
  if (!entry.former) {
    images.assign(app.image.name.empty() ? 0 : 1, {app.image});
  } else if (is_pod(app)) {
    for (PodContainer& one : pod_of(app).containers) {
      one.app.image = {};
      add_image_of(one.app, entry.former->pod, &images);
    }
  } else {
    add_image_of(app, entry.former->container, &images);
  }
  return images;
}

// With those of the apps that are changed together with it, which need room too.
content::Deliveries objects_to_deliver(const core::Core& core, const core::Core::Entry& entry) {
  content::Deliveries all;
  auto own = content::named_by(entry.app);
  if (!entry.status.awaits_image || own.empty()) {
    return all;
  }
  all[entry.app.name] = std::move(own);
  if (const auto plan = core.plans().find(entry.deployment); plan != core.plans().end()) {
    for (const std::string& name : plan->second.left) {
      all.try_emplace(name, content::named_by(core.apps().at(name).app));
    }
  }
  return all;
}

// Another request tries again at once.
std::string pull_key(const core::Core::Entry& entry) {
  const auto& deployments = entry.status.deployments;
  return fmt::format("{} {} {}", core::reference_of(entry.app.image), entry.status.awaits_image,
                     deployments.empty() ? "" : deployments.back().id);
}

}  // namespace

class ImagePuller::AppPull : public std::enable_shared_from_this<AppPull> {
 public:
  AppPull(ImagePuller& owner, const core::Core::Entry& entry, Duration delay)
      : owner_(owner),
        key_(pull_key(entry)),
        app_(entry.app.name),
        definition_(entry.app.container + entry.app.pod),
        image_(entry.app.image),
        images_(images_to_pull(entry)),
        group_(image_.name.empty() ? core::user_of(entry.app, 1).place : ""),
        modules_(share_modules_of(entry.app)),
        is_awaited_(entry.status.awaits_image),
        needs_all_(core::replaces_in_turn(entry.app)) {
    begin_after(delay);
  }

  const std::string& key() const { return key_; }

 private:
  using State = core::ImageReport::State;
  // For one of `images_`.
  struct Attempt {
    std::size_t index = 0;
    std::string login;
    std::deque<PullingAgent> queued;
    std::map<std::string, std::unique_ptr<http::Call>> asked;  // by agent
    std::optional<std::string> digest;                         // set once an agent has the image
    std::vector<std::string> errors;
    bool lacks_needed_agent = false;
  };

  void begin_after(Duration delay) {
    scope_.reset();
    owner_.lane_.after(delay, scope_.wrap([this] {
      attempt_ = {};
      owner_.callbacks_.snapshots(
          forecast::Freshness::current,
          scope_.wrap([this](const forecast::SnapshotPtr& snapshot) { begin(snapshot); }));
    }));
  }

  void begin(const forecast::SnapshotPtr& snapshot) {
    const auto entry = owner_.core_.apps().find(app_);
    if (entry == owner_.core_.apps().end()) {
      return;
    }
    // A new master may not have heard from the app's agents yet.
    if (snapshot == nullptr || !owner_.core_.knows_what_runs(owner_.lane_.now(), app_) ||
        (core::insists_on_image(entry->second) &&
         std::ranges::none_of(snapshot->nodes, is_active_node))) {
      return begin_after(pull_poll_max);
    }
    agents_ = agents_to_pull(owner_.core_, entry->second, *snapshot);
    objects_ = objects_to_deliver(owner_.core_, entry->second);
    objects_.empty() ? pull(0) : deliver(pull_poll_min);
  }

  void pull(std::size_t index) {
    attempt_ = {};
    attempt_.index = index;
    if (index == images_.size()) {
      return finish();
    }
    attempt_.queued = agents_;
    if (images_[index].login.empty()) {
      return ask_next();
    }
    owner_.callbacks_.logins.give(
        "/" + app_, images_[index].login, scope_.wrap([this](Result<rights::Secrets::Given> given) {
          if (given) {
            attempt_.login = std::move(given->value);
          } else if (++unanswered_ <= unanswered_pulls_max) {
            return begin_after(pull_poll_max);
          } else {  // as a scheduler without the key must
            owner_.lane_.log().warning("services", "{}: its image is not pulled in advance: {}",
                                       app_, given.error().message);
            attempt_.queued.clear();
          }
          ask_next();
        }));
  }

  void deliver(Duration pause) {
    owner_.callbacks_.content.refresh(scope_.wrap([this, pause] {
      const auto arrived = owner_.callbacks_.content.deliver(
          app_, objects_, images_.size() == 1 ? images_.front().image.name : "");
      if (!arrived) {
        fail(arrived.error().message);
      } else if (*arrived) {
        pull(0);
      } else {
        owner_.lane_.after(pause, scope_.wrap([this, pause] {
          deliver(std::min(pause + pause / 4, pull_poll_max));
        }));
      }
    }));
  }

  void ask_next() {
    const bool is_resolved = attempt_.digest.has_value();
    if (is_resolved ? !is_awaited_ : attempt_.errors.size() >= resolving_agents_max) {
      attempt_.queued.clear();
    }
    while (!attempt_.queued.empty() &&
           attempt_.asked.size() < (is_resolved ? pulling_agents_max : 1)) {
      const PullingAgent agent = std::move(attempt_.queued.front());
      attempt_.queued.pop_front();
      if (agent.runs_app || !is_resolved) {
        ask(agent, "", pull_poll_min);
      }
    }
    if (attempt_.asked.empty()) {
      finish();
    }
  }

  std::string first_query() const {
    core::Image image = images_[attempt_.index].image;
    if (image.is_pinned && image.digest.empty()) {
      image.digest = attempt_.digest.value_or("");
    }
    return fmt::format("image={}&refresh={}&modules={}{}",
                       http::percent_encode(core::reference_of(image)),
                       image.refreshes && image.digest.empty(), modules_,
                       group_.empty() ? "" : "&group=" + http::percent_encode(group_));
  }

  // `id`: of the agent's pull; empty: it is to begin one.
  void ask(const PullingAgent& agent, const std::string& id, Duration pause) {
    std::unique_ptr<http::Call>& call = attempt_.asked[agent.id];
    const auto master = owner_.callbacks_.master();
    if (!master) {
      return begin_after(pull_poll_max);
    }
    http::Request request;
    request.method = id.empty() ? "POST" : "GET";
    request.body = id.empty() ? attempt_.login : "";
    request.target = fmt::format("/synod/v1/agents/{}/synod/v1/pulls?{}", agent.id,
                                 id.empty() ? first_query() : "id=" + http::percent_encode(id));
    http::sign(&request.headers, owner_.callbacks_.vouch, access::of_the_cluster());
    call = owner_.client_.request(
        *master, std::move(request), {.timeout = Duration::seconds(10)},
        scope_.wrap(
            [this, agent, is_first = id.empty(), pause](const Result<http::Response>& response) {
              const int status = response ? response->status : 0;
              const bool is_unknown = is_first && status == 404;
              if (status != 200 && !is_unknown && ++unanswered_ <= unanswered_pulls_max) {
                return begin_after(pull_poll_max);
              }
              hear(agent, status == 200 ? json::parse(response->body).value_or({}) : json::Value(),
                   pause);
            }));
  }

  // `answer`: null if the agent cannot be asked. It then pulls when its task starts.
  void hear(const PullingAgent& agent, const json::Value& answer, Duration pause) {
    const std::string_view state = answer["state"].as_string();
    const std::string message =
        fmt::format("{}: {:.400}", agent.name, answer["message"].as_string());
    if (state == "pulling") {
      owner_.lane_.after(
          pause, scope_.wrap([this, agent, pause, id = std::string(answer["id"].as_string())] {
            ask(agent, id, std::min(pause + pause / 4, pull_poll_max));
          }));
      if (pause == pull_poll_max && agent.id == attempt_.asked.begin()->first &&
          !answer["message"].as_string().empty()) {
        report(State::pulling, message);
      }
      return;
    }
    if (state == "ready" && !attempt_.digest) {
      attempt_.digest = answer["digest"].as_string();
    } else if (state == "failed") {
      attempt_.errors.push_back(message);
      attempt_.lacks_needed_agent |= needs_all_ && agent.runs_app;
    }
    const auto call = attempt_.asked.extract(agent.id);
    ask_next();
  }

  void finish() {
    if (!attempt_.digest && image_.refreshes) {
      attempt_.errors.push_back("no agent could be asked to pull " + image_.name);
    }
    if (!attempt_.errors.empty() && (!attempt_.digest || attempt_.lacks_needed_agent)) {
      fail(std::string(attempt_.errors.front()));
    } else if (attempt_.index + 1 < images_.size()) {
      owner_.lane_.after(Duration(), scope_.wrap([this] { pull(attempt_.index + 1); }));
    } else {
      report(State::pulled, attempt_.digest.value_or(""));
    }
  }

  void fail(const std::string& why) {
    unanswered_ = 0;
    backoff_ = std::min(backoff_ * 2, pull_backoff_max);
    begin_after(backoff_);
    report(State::failed, why);
  }

  void report(State state, const std::string& text) {
    // The core compares only images. If the files have changed, another pull is about to begin.
    const auto entry = owner_.core_.apps().find(app_);
    if (is_awaited_ && entry != owner_.core_.apps().end() &&
        entry->second.app.container + entry->second.app.pod != definition_) {
      return;
    }
    const auto self = shared_from_this();  // the core's effects may end this pull
    owner_.callbacks_.submit(core::ImageReport{owner_.lane_.now(), app_, image_, state, text});
  }

  ImagePuller& owner_;
  const std::string key_;
  const std::string app_;
  const std::string definition_;
  const core::Image image_;  // as the core knows it
  const std::vector<WantedImage> images_;
  const std::string group_;  // whose image it is
  const std::string modules_;
  const bool is_awaited_;
  const bool needs_all_;  // an instance stops before its successor starts, likely on the same agent
  std::deque<PullingAgent> agents_;
  content::Deliveries objects_;
  Attempt attempt_;
  int unanswered_ = 0;
  Duration backoff_ = Duration::seconds(1);
  ports::Scope scope_;
};

ImagePuller::ImagePuller(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                         const core::Core& core, Callbacks callbacks)
    : lane_(lane),
      client_(lane, network, {.tls = tls}),
      core_(core),
      callbacks_(std::move(callbacks)),
      keeper_(lane, network, tls, core,
              {callbacks_.snapshots, callbacks_.master, callbacks_.vouch}) {}

ImagePuller::~ImagePuller() = default;

void ImagePuller::lead() {
  keeper_.lead();
  for (const auto& [name, entry] : core_.apps()) {
    follow(name, false);
  }
}

void ImagePuller::see(const core::Effect& effect) {
  keeper_.see(effect);
  if (const auto* store = std::get_if<core::Store>(&effect)) {
    follow(store->record.app.name, false);
  } else if (const auto* erase = std::get_if<core::Erase>(&effect)) {
    follow(erase->name, false);
  } else if (const auto* note = std::get_if<core::Note>(&effect);
             note != nullptr && (note->kind == "running" || note->kind == core::reconciled_note)) {
    follow(note->app, true);
  }
}

void ImagePuller::follow(const std::string& app, bool has_started) {
  const auto found = core_.apps().find(app);
  if (found == core_.apps().end() || !core::is_shown(found->second) ||
      (!found->second.status.awaits_image && !core::lacks_digest(found->second.app))) {
    pulls_.erase(app);
    return;
  }
  const core::Core::Entry& entry = found->second;
  if (const auto pull = pulls_.find(app);
      pull != pulls_.end() && pull->second->key() == pull_key(entry)) {
    return;
  }
  pulls_.erase(app);
  if (entry.status.awaits_image || has_started) {
    next_start_ = std::max(next_start_ + pull_start_gap, lane_.now());
    pulls_[app] = std::make_shared<AppPull>(*this, entry, next_start_ - lane_.now());
  }
}

}  // namespace synod::services
