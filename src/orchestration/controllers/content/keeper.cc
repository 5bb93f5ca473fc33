#include "orchestration/controllers/content/keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "orchestration/controllers/content/image_relay.h"
#include "orchestration/services/core/quotas.h"
#include "orchestration/services/core/requests.h"
#include "platform/base/text/strings.h"
#include "platform/http/members.h"

namespace synod::content {
namespace {

constexpr Duration tick_interval = Duration::seconds(10);
constexpr Duration listing_interval = Duration::seconds(600);
constexpr Duration listing_timeout = Duration::seconds(5);
constexpr Duration listing_retry = Duration::seconds(2);
constexpr Duration full_retry = Duration::seconds(30);
constexpr Duration collect_interval = Duration::seconds(60);
constexpr std::size_t listings_max = 32;
constexpr std::size_t repairs_max = 2;
constexpr std::size_t copies_max = 6;  // with those that tasks wait for

constexpr std::size_t digests_max = 400;  // in a list: two fit in a request's header

std::string query_for(const Reference& object, const std::string& chunk) {
  return "?object=" + http::percent_encode(object.text()) + "&chunk=" + chunk;
}

std::set<Reference> new_objects(const services::core::Core::Entry& entry,
                                std::set<Reference> objects) {
  for (const Reference& running : named_by(entry.former ? *entry.former : entry.app)) {
    objects.erase(running);
  }
  return objects;
}

// Separated by commas, and few enough for a request's header.
std::string new_digests_on(const services::core::Core& core, const Deliveries& all,
                           const std::string& agent) {
  std::set<std::string> digests;
  for (const auto& [app, objects] : all) {
    const auto found = core.apps().find(app);
    if (found != core.apps().end() && found->second.tasks_on.contains(agent)) {
      for (const Reference& object : new_objects(found->second, objects)) {
        if (digests.size() < digests_max) {
          digests.insert(object.digest);
        }
      }
    }
  }
  return fmt::format("{}", fmt::join(digests, ","));
}

// Whether the app, which waits, would fit on the agent with these resources more.
bool would_fit(const services::core::Core::Entry& entry, const std::string& agent,
               resources::Quantities freed) {
  const auto last = entry.tried.last().find(agent);
  if (last == entry.tried.last().end() ||
      !std::holds_alternative<services::placement::Insufficient>(last->second.rejection)) {
    return false;
  }
  freed.add(last->second.offer->scalars);
  return std::ranges::all_of(services::core::resources_of(entry.app),
                             [&](const auto& one) { return one.amount <= freed.of(one.name); });
}

Result<Bytes> body_or_error(Result<http::Response> response) {
  if (!response) {
    return Error{ErrorCode::unreachable, response.error().message};
  }
  if (response->status == 200) {
    return std::move(response->body);
  }
  return Error{response->status == 413   ? ErrorCode::too_large
               : response->status == 507 ? ErrorCode::full
               : response->status == 400 ? ErrorCode::malformed
                                         : ErrorCode::unreachable,
               std::string(text::trim(response->body))};
}

}  // namespace

struct Keeper::Transfer {
  Copy copy;
  std::string beside;
  std::vector<std::string> missing = {};  // chunks
};

Keeper::Keeper(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
               const services::core::Core& core, Sources sources)
    : lane_(lane),
      client_(lane, network, {.tls = tls}),
      core_(core),
      sources_(std::move(sources)),
      users_(core, sources_.history_of),
      relay_(std::make_unique<ImageRelay>(lane, core, *this)) {}

Keeper::~Keeper() = default;

void Keeper::lead(bool collects) {
  collects_ = collects;
  for (const auto& [name, entry] : core_.apps()) {
    relay_->watch(entry.app);
    if (users_.note_change(name)) {
      wake();
    }
  }
  if (collects) {  // there may be objects that no app names now
    lane_.after(listing_interval, scope_.wrap([this] { wake(); }));
  }
}

void Keeper::see(const services::core::Effect& effect) {
  if (const auto* erase = std::get_if<services::core::Erase>(&effect)) {
    users_.note_change(erase->name);
  } else if (const auto* store = std::get_if<services::core::Store>(&effect)) {
    const std::string& name = store->record.app.name;
    if (const auto entry = core_.apps().find(name); entry != core_.apps().end()) {
      relay_->watch(entry->second.app);
    }
    if (users_.note_change(name)) {
      wake();
    }
  }
}

void Keeper::wake() {
  if (!std::exchange(is_ticking_, true)) {
    lane_.after(Duration(), scope_.wrap([this] { tick(); }));
  }
  if (!std::exchange(will_act_, true)) {
    lane_.after(Duration::millis(10), scope_.wrap([this] {
      will_act_ = false;
      act();
    }));
  }
}

void Keeper::tick() {
  refresh([this] {
    lane_.after(tick_interval, scope_.wrap([this] {
      is_ticking_ = !users_.needs().empty() || std::ranges::any_of(nodes_, [](const auto& one) {
        return !one.second.objects.empty();
      });
      if (is_ticking_) {
        tick();
      }
    }));
  });
}

void Keeper::refresh(std::function<void()> then) {
  sources_.snapshots(
      services::forecast::Freshness::current,
      scope_.wrap([this, then = std::move(then)](const services::forecast::SnapshotPtr& snapshot) {
        if (snapshot != nullptr) {
          take(*snapshot);
        }
        waiting_.push_back(then);
        wake();
      }));
}

std::set<Reference> Keeper::named_objects() const {
  std::set<Reference> objects = sources_.named_by_jobs();
  for (const auto& [object, agents] : current_needs()) {
    objects.insert(object);
  }
  return objects;
}

Needs Keeper::current_needs() const {
  Needs needs = users_.needs();
  for (const Reference& object : given_up_) {
    needs.erase(object);
  }
  return needs;
}

// Separated by commas. None unless it is known what all apps need.
std::string Keeper::spare_digests(const std::string& agent, const Reference& object) const {
  if (!collects_ || !users_.is_current() || !nodes_.contains(agent)) {
    return "";
  }
  Uses uses{users_.present(), users_.ages(), uploaded_};
  uses.present.merge(sources_.named_by_jobs());
  uses.present.insert(object);
  for (const auto& [copied, to] : copying_) {
    uses.present.insert(copied);
  }
  std::vector<std::string> digests;
  for (const Reference& one : spare_objects(nodes_.at(agent), object.name_space, uses)) {
    digests.insert(digests.end(), digests.size() < digests_max ? 1 : 0, one.digest);
  }
  return fmt::format("{}", fmt::join(digests, ","));
}

// Returns the answer to an index without its lines "-DIGEST". What has made room for an upload is
// not copied back, and expires on the other nodes.
Bytes Keeper::note_removals(const std::string& agent, const Reference& object, ByteView answer,
                            bool is_upload) {
  std::vector<std::string_view> missing;
  for (const std::string_view line : text::fields(answer, "\n")) {
    if (!line.starts_with('-')) {
      missing.push_back(line);
      continue;
    }
    const Reference removed{object.name_space, std::string(line.substr(1))};
    lane_.log().info("services", "{} has made room on the agent {}", removed.text(), agent);
    if (nodes_.contains(agent)) {
      nodes_[agent].objects.erase(removed);
      nodes_[agent].accepted.erase(removed);
    }
    if (is_upload) {
      given_up_.insert(removed);
    }
  }
  return fmt::format("{}", fmt::join(missing, "\n"));
}

void Keeper::take(const services::forecast::Snapshot& snapshot) {
  using services::placement::Availability;
  Nodes before = std::exchange(nodes_, {});
  for (const services::placement::Node& one : snapshot.nodes) {
    if (one.availability == Availability::disconnected) {
      continue;
    }
    Node& node = nodes_[one.id] = std::move(before[one.id]);
    node.machine = one.host;
    node.zone = one.zone();
    node.is_drained = one.availability == Availability::drained;
    node.is_full = one.availability == Availability::full;
    Listing& listing = listings_[one.id];
    if (const auto at = snapshot.registered_at.find(one.id);
        at != snapshot.registered_at.end() && at->second != listing.registered_at) {
      listing = {at->second, lane_.now(), listing.is_running};
    }
  }
  std::erase_if(listings_, [this](const auto& one) { return !nodes_.contains(one.first); });
}

void Keeper::list(const std::string& agent) {
  listings_[agent].is_running = true;
  listings_[agent].due_at = lane_.now() + listing_interval;
  const auto listed = [this, agent](const Result<Bytes>& lines) {
    wake();
    if (!nodes_.contains(agent)) {
      return;
    }
    Listing& listing = listings_[agent];
    Node& node = nodes_[agent];
    listing.is_running = false;
    listing.has_failed = !lines;
    node.answers = lines.has_value();
    if (!lines) {
      listing.due_at = lane_.now() + listing_retry;
      return;
    }
    node.objects.clear();
    node.full_for.clear();
    node.rejected.clear();
    node.accepted.clear();
    for (const std::string_view line : text::fields(*lines, "\n")) {
      if (const auto object = parse_reference(line)) {
        node.objects.insert(*object);
      }
    }
  };
  ask(agent, "GET", "", {}, listed, listing_timeout);
}

void Keeper::act() {
  bool lacks_agent = false;
  for (const std::string& agent : users_.review()) {
    if (nodes_.contains(agent)) {
      listings_[agent].due_at = lane_.now();  // it may have dropped a damaged object
    } else {
      lacks_agent = true;
    }
  }
  if (lacks_agent) {
    refresh([] {});
  }
  bool is_listed = true;
  for (auto& [agent, listing] : listings_) {
    if (listing.due_at <= lane_.now() && !listing.is_running && calls_.size() < listings_max) {
      list(agent);
    }
    is_listed = is_listed && (listing.has_failed || nodes_[agent].answers);
  }
  if (is_listed && users_.is_current()) {
    for (const auto& then : std::exchange(waiting_, {})) {
      then();
    }
  }
  const bool collects_now = is_listed && users_.is_current() && lane_.now() >= collect_at_;
  named_by_jobs_ = collects_now ? sources_.named_by_jobs() : named_by_jobs_;
  if (!uploaded_.empty() || !given_up_.empty()) {
    const std::set<Reference> present = users_.present();
    const auto ages = users_.ages();
    std::erase_if(uploaded_, [&](const auto& one) {
      return present.contains(one.first) || lane_.now() - one.second >= unused_lifetime;
    });
    std::erase_if(given_up_,
                  [&](const auto& one) { return present.contains(one) || !ages.contains(one); });
  }
  Needs needs = current_needs();
  for (const Reference& object : named_by_jobs_) {
    needs[object];
  }
  for (const Copy& copy : missing_copies(needs, nodes_)) {
    if (copy.is_awaited || is_listed) {
      begin_copy(copy);
    }
  }
  if (collects_now) {
    collect(needs);
  } else if (!users_.is_current() || !is_listed) {
    wake();
  }
}

bool Keeper::begin_copy(const Copy& copy, const std::string& beside) {
  if (copying_.size() >= (copy.is_awaited ? copies_max : repairs_max)) {
    return false;
  }
  if (copying_.emplace(copy.object, copy.to).second) {
    unused_since_.erase(copy.object);
    continue_copy(std::make_shared<Transfer>(Transfer{copy, beside}));
  }
  return true;
}

Result<bool> Keeper::deliver(const std::string& app, const Deliveries& all,
                             const std::string& image) {
  const auto found = core_.apps().find(app);
  if (found == core_.apps().end()) {
    return true;
  }
  const std::set<Reference> objects = new_objects(found->second, all.at(app));
  bool have_arrived = true;
  for (const auto& [agent, count] : found->second.tasks_on) {
    if (!nodes_.contains(agent) || objects.empty()) {
      continue;
    }
    const std::string beside = new_digests_on(core_, all, agent);
    for (const Reference& object : objects) {
      const auto arrived = deliver_to(agent, object, object.text() != image, beside);
      if (!arrived) {
        return Error{arrived.error().code,
                     fmt::format("{} runs on {}, which cannot store its new image or files: {}",
                                 app, nodes_[agent].machine, arrived.error().message)};
      }
      have_arrived = have_arrived && *arrived;
    }
  }
  return have_arrived;
}

Status Keeper::check_can_restart(const std::string& app) const {
  const auto found = core_.apps().find(app);
  for (const auto& [agent, node] : nodes_) {
    if (found != core_.apps().end() && found->second.tasks_on.contains(agent) &&
        (node.is_drained || node.is_full)) {
      return Error{
          ErrorCode::busy,
          fmt::format("{} is not stopped, because it could not start again: {} is {}", app,
                      node.machine, node.is_full ? "out of disk space" : "drained or cordoned")};
    }
  }
  return {};
}

Status Keeper::check_nobody_waits_for(const std::set<std::string>& apps) const {
  std::map<std::string, resources::Quantities> freed;  // by agent
  std::uint32_t lowest = UINT32_MAX;
  for (const std::string& app : apps) {
    const auto found = core_.apps().find(app);
    if (found == core_.apps().end()) {
      continue;
    }
    lowest = std::min(lowest, found->second.app.priority);
    for (const auto& [agent, count] : found->second.tasks_on) {
      for (const auto& [name, amount] : services::core::resources_of(found->second.app)) {
        freed[agent].add(name, amount * count);
      }
    }
  }
  // One of a lower priority would be preempted. It is not named: the caller may not see it.
  for (const auto& waiting : core_.queue().positions()) {
    for (const auto& [agent, amounts] : freed) {
      if (waiting.priority >= lowest && !apps.contains(waiting.app) && nodes_.contains(agent) &&
          would_fit(core_.apps().at(waiting.app), agent, amounts)) {
        return Error{ErrorCode::busy,
                     fmt::format("{} could not start again after a stop, because another app is "
                                 "waiting for the resources on {}. Add capacity first",
                                 fmt::join(apps, ", "), nodes_.at(agent).machine)};
      }
    }
  }
  return {};
}

Status Keeper::check_quotas_allow_restart(const std::set<std::string>& apps) const {
  using services::core::folder_of;
  services::core::Quotas quotas = core_.quotas();
  std::map<std::string, services::core::Quotas::Amounts> stopped;
  for (const std::string& app : apps) {
    if (const auto found = core_.apps().find(app);
        found != core_.apps().end() && !found->second.removed) {
      auto& amounts = stopped[app] = quotas.amounts_of(found->second.app);
      amounts[services::core::Quotas::apps_index] = 0;  // it remains an app
      quotas.subtract(app, amounts);
    }
  }
  // Runs of jobs that wait for the quota would begin meanwhile.
  for (const auto& waiting : core_.queue().positions()) {
    const auto& run = core_.apps().at(waiting.app);
    if (const auto amounts = quotas.amounts_of(run.app);
        !core_.waits_for_quota(run).empty() && !quotas.excess(folder_of(run.app), amounts)) {
      quotas.add(folder_of(run.app), amounts);
    }
  }
  for (const auto& [app, amounts] : stopped) {
    if (const auto excess = quotas.excess(app, amounts)) {
      return Error{ErrorCode::busy,
                   fmt::format("{} could not start again after a stop, because /{} would need {}. "
                               "Raise its quota first",
                               app, excess->folder, in_words(*excess))};
    }
    quotas.add(app, amounts);
  }
  return {};
}

bool Keeper::has_no_room_for(const std::string& task) const {
  const auto [entry, instance] = core_.look_up(task);
  const auto node = instance == nullptr ? nodes_.end() : nodes_.find(instance->agent_id);
  return node != nodes_.end() &&
         std::ranges::any_of(named_by(services::core::Core::ran(*entry, *instance)),
                             [&](const auto& one) { return node->second.rejected.contains(one); });
}

// A copy to an agent that has the object sends only the index, and so checks its room.
Result<bool> Keeper::deliver_to(const std::string& agent, const Reference& object, bool checks_room,
                                const std::string& beside) {
  Node& node = nodes_[agent];
  if (node.is_full) {
    return Error{ErrorCode::full, "it is out of disk space"};
  }
  // It is forgotten, so that the next attempt asks again.
  if (const auto why = node.rejected.extract(object)) {
    return Error{ErrorCode::full, why.mapped()};
  }
  if ((checks_room ? node.accepted : node.objects).contains(object)) {
    return true;
  }
  bool is_stored = false;
  for (const auto& [id, holder] : nodes_) {
    if (holder.objects.contains(object)) {
      is_stored = true;
      if (holder.answers && node.answers) {
        begin_copy({object, id, agent, true}, beside);
        break;
      }
    }
  }
  return is_stored ? Result<bool>(false)
                   : Error{ErrorCode::not_found, "no connected node has " + object.text()};
}

void Keeper::collect(const Needs& needs) {
  collect_at_ = lane_.now() + collect_interval;
  for (const Reference& object : expired_objects(needs, nodes_, lane_.now(), &unused_since_)) {
    for (auto& [agent, node] : nodes_) {
      if (collects_ && node.answers && calls_.size() < listings_max &&
          node.objects.erase(object) != 0) {
        ask(agent, "DELETE", query_for(object, ""), {},
            [](const auto&) {});  // or it is listed again
      }
    }
  }
}

// The index, then each chunk that is missing, then the index again.
void Keeper::continue_copy(const std::shared_ptr<Transfer>& transfer) {
  const Copy& copy = transfer->copy;
  const std::string chunk = transfer->missing.empty() ? "" : transfer->missing.back();
  const auto end = [this, copy] {
    copying_.erase({copy.object, copy.to});
    wake();
  };
  const auto written = [this, transfer, chunk, end](const Result<Bytes>& answer) {
    if (!answer || (chunk.empty() && answer->empty())) {
      return end();
    }
    if (chunk.empty()) {
      transfer->missing = text::to_strings(text::fields(*answer, "\n"));
    } else {
      transfer->missing.pop_back();
    }
    continue_copy(transfer);
  };
  ask(copy.from, "GET", query_for(copy.object, chunk), {},
      [this, transfer, copy, chunk, end, written](Result<Bytes> data) {
        if (!data) {
          note_failure(copy.from, copy.object, data.error());
          return end();
        }
        put(copy.to, copy.object, chunk, *std::move(data), UINT64_MAX, written, copy.is_awaited,
            chunk.empty() ? transfer->beside : "");
      });
}

void Keeper::note_failure(const std::string& agent, const Reference& object, const Error& error) {
  lane_.log().warning("services", "{} on the agent {}: {}", object.text(), agent, error.message);
  if (!nodes_.contains(agent)) {
    return;
  }
  Listing& listing = listings_[agent];
  if (error.code == ErrorCode::full) {
    nodes_[agent].full_for.insert(object.name_space);
    listing.due_at = lane_.now() + full_retry;
  } else {
    nodes_[agent].answers = false;
    listing.has_failed = true;
    listing.due_at = lane_.now() + listing_retry;
  }
}

void Keeper::put(const std::string& agent, const Reference& object, const std::string& chunk,
                 Bytes body, std::uint64_t quota, const Answered& answered, bool is_awaited,
                 const std::string& beside) {
  unused_since_.erase(object);
  const bool is_upload = quota != UINT64_MAX;
  if (is_upload || is_awaited) {
    uploaded_[object] = lane_.now();
  }
  const bool makes_room = chunk.empty() && (is_upload || is_awaited);
  ask(agent, "PUT",
      fmt::format("{}&quota={}&awaited={}&beside={}&spare={}", query_for(object, chunk), quota,
                  is_awaited, beside, makes_room ? spare_digests(agent, object) : ""),
      std::move(body),
      [this, agent, object, chunk, is_upload, answered, is_awaited](Result<Bytes> answer) {
        if (answer) {
          answer = note_removals(agent, object, *answer, is_upload);
          if (chunk.empty() && answer->empty() && nodes_.contains(agent)) {
            nodes_[agent].objects.insert(object);
            if (is_awaited) {
              nodes_[agent].accepted.insert(object);
            }
            wake();
          }
        } else if (!is_upload || !is_senders_fault(answer.error())) {
          note_failure(agent, object, answer.error());
          if (is_awaited && answer.error().code == ErrorCode::full && nodes_.contains(agent)) {
            nodes_[agent].rejected[object] = answer.error().message;
          }
        }
        answered(answer);
      });
}

void Keeper::ask(const std::string& agent, const char* method, const std::string& query, Bytes body,
                 const Answered& answered, Duration timeout) {
  const auto master = sources_.master();
  if (!master) {
    lane_.after(Duration(), scope_.wrap([answered] {
      answered(Error{ErrorCode::unreachable, "no master is the leader at the moment"});
    }));
    return;
  }
  http::Request request;
  request.method = method;
  request.target = "/synod/v1/agents/" + agent + "/synod/v1/content" + query;
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = std::move(body);
  http::sign(&request.headers, sources_.vouch, access::of_the_cluster());
  const std::uint64_t number = ++calls_made_;
  calls_[number] = client_.request(*master, std::move(request), {.timeout = timeout},
                                   [this, number, answered](Result<http::Response> response) {
                                     const auto call = calls_.extract(number);
                                     answered(body_or_error(std::move(response)));
                                   });
}

}  // namespace synod::content
