// What the page and our own commands read.
#include <algorithm>
#include <charconv>
#include <cstdlib>

#include "orchestration/services/core/names.h"
#include "orchestration/services/forecast/rebalance_plan.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/console/app_details.h"
#include "orchestration/services/marathon/console/views_console.h"
#include "orchestration/services/spec/pods.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

using Json = json::Value;

// How old rows may be when somebody asks what changed.
constexpr Duration rows_age_max = Duration::millis(200);
// How long an answer waits for rows that are being made.
constexpr Duration rows_patience = Duration::millis(200);
// A clock that is set, and no more than that, moves the times that are told.
constexpr std::int64_t clock_set_min_ms = 1000;

bool sees_app_or_job(const core::Core& core, Reach& reach, const std::string& name) {
  return core.apps().contains(name) || name.contains('/')
             ? reach.sees(name)
             : reach.pass().may(access::Right::see, access::place_of_job(name));
}

Json notes_view(const Notes& all, const std::string& app) {
  Json notes = Json::array();
  for (const KeptNote* kept : all.of(app)) {
    const core::Note& note = kept->note;
    notes.push(
        Json::object({{"sequence", kept->number},
                      {"at_ms", kept->at_ms},
                      {"task", note.index == 0 ? "" : app + "." + std::to_string(note.index)},
                      {"task_id", note.task_id},
                      {"agent_id", note.agent_id},
                      {"kind", note.kind},
                      {"text", note.text}}));
  }
  return notes;
}

}  // namespace

void Api::look_around(std::function<void()> then, bool needs_snapshot) {
  const LeaderStatus leader_status = leader_status_();
  if (around_.subscribed != leader_status.subscribed) {
    app_rows_.all_changed();
  }
  around_.subscribed = leader_status.subscribed;
  around_.waits_for_quota = [this](const Entry& entry) { return core_.waits_for_quota(entry); };
  around_.is_room_kept_from = [this](const Entry& entry) { return core_.is_room_kept_from(entry); };
  around_.now = lane_.now();
  around_.scheduler = &core_;
  around_.machines = &core_.machines();
  const std::int64_t ahead = lane_.wall().millis - lane_.now().millis();
  if (std::abs(ahead - around_.wall_ahead_ms) > clock_set_min_ms) {
    around_.wall_ahead_ms = ahead;
  }
  std::set<Need> needs;
  for (const auto& [name, entry] : core_.apps()) {
    if (!entry.waiting.empty()) {
      needs.insert(need_of(core::Core::definition(entry, *entry.waiting.begin())));
    }
  }
  around_.diagnoses = &diagnoses_;
  // Both are asked at once; the later answer calls back.
  const auto answered = [left = std::make_shared<int>(2), then = std::move(then)] {
    if (--*left == 0) {
      then();
    }
  };
  const auto use_snapshot = [this, answered](const forecast::SnapshotPtr& snapshot) {
    diagnoses_.use(snapshot);
    answered();
  };
  needs.empty() && !needs_snapshot ? use_snapshot(nullptr)
                                   : snapshots_(forecast::Freshness::recent, use_snapshot);
  rooms_.look(leader_status.master, needs, [this, answered] {
    around_.rooms = rooms_.known();
    answered();
  });
}

Json Api::app_head(const Entry& entry, bool is_alone) const {
  Json app = app_row(entry, around_);
  if (is_pod(entry.app)) {
    Json containers = Json::array();
    for (const std::string& container : containers_in(entry.app)) {
      containers.push(container);
    }
    app.set("containers", containers);
  }
  const Json command = command_of(entry.app);
  for (const auto& [member, value] : command.members()) {
    app.set(member, value);
  }
  app.set("notes", notes_view(notes_, entry.app.name));
  if (is_alone && exposure_ != nullptr && core::is_shown(entry)) {
    Json warnings = Json::array();
    for (const auto& texts : {exposure_->warnings(entry.app), exposure_->obstacles(entry.app)}) {
      for (const std::string& text : texts) {
        warnings.push(text);
      }
    }
    if (const std::string node = forecast::only_node_of(entry);
        !node.empty() && diagnoses_.active_agents() > 1 && core::can_move_now(entry)) {
      warnings.push("all instances of " + entry.app.name + " run on one node, " + node +
                    "; `synod rebalance` spreads them where they fit");
    }
    app.set("warnings", std::move(warnings));
  }
  return is_alone ? app.set("versions", versions_view(core_, entry.app.name, around_)) : app;
}

http::MoreText Api::apps_in_detail(std::string head, const std::optional<std::string>& only,
                                   bool with_instances, const access::Pass& pass) {
  return [this, head = std::move(head), only, with_instances, reach = Reach(pass), comma = "",
          last = std::optional<std::string>(),
          open = std::optional<AppDetails>()](Bytes& text) mutable {
    text += std::exchange(head, "");
    const auto& apps = core_.apps();
    const auto next = open   ? apps.find(*last)
                      : only ? (last ? apps.end() : apps.find(*only))
                             : (last ? apps.upper_bound(*last) : apps.begin());
    const Entry* entry = next == apps.end() ? nullptr : &next->second;
    if (!open && entry == nullptr) {
      text += "]}";
      return false;
    }
    around_.sees = [&](const std::string& other) { return sees_app_or_job(core_, reach, other); };
    last = open ? last : next->first;
    if (!open && reach.sees(*entry)) {
      text += std::exchange(comma, ",");
      open.emplace(app_head(*entry, only.has_value()),
                   AppDetails::Shown{reach.reads(*entry), only.has_value()});
    }
    if (open && !open->append(with_instances ? entry : nullptr, around_, lane_.now(), text)) {
      open.reset();
    }
    around_.sees = nullptr;
    return true;
  };
}

void Api::services(const http::Request& request, http::Responder responder) {
  const auto query = request.query.find("app");
  const std::optional<std::string> only =
      query == request.query.end() ? std::nullopt : std::optional(query->second);
  // Shared because std::function wants to be copied; there is one user.
  auto to = std::make_shared<http::Responder>(std::move(responder));
  const auto tell = [this, only, to, pass = request.pass,
                     with_instances = flag(request, "instances", true)] {
    const LeaderStatus leader_status = leader_status_();
    std::string head =
        json::to_string(Json::object({{"leader", leader_status.leader},
                                      {"subscribed", leader_status.subscribed},
                                      {"trouble", trouble_},
                                      {"framework_id", leader_status.framework_id}}));
    head.back() = ',';
    head += "\"apps\":[";
    http::answer_at_length(turns_, http::json_response(200, ""), std::move(*to),
                           apps_in_detail(std::move(head), only, with_instances, pass));
  };
  const Entry* alone = only ? find(*only) : nullptr;
  look_around(tell, alone != nullptr && !forecast::only_node_of(*alone).empty());
}

void Api::history(const http::Request& request, http::Responder responder) {
  constexpr std::uint64_t limit_max = 1000;
  const auto number = [&request](const char* name, std::uint64_t otherwise) {
    const std::string text = query_of(request, name);
    std::from_chars(text.data(), text.data() + text.size(), otherwise);
    return otherwise;
  };
  PastQuery query;
  query.text = text::to_lower(query_of(request, "text"));
  query.before = number("before", 0);
  query.limit = std::min(number("limit", query.limit), limit_max);
  const std::string half = query_of(request, "half");
  const Notes none;
  const Notes& notes = half.empty() || half == "apps" ? notes_ : none;
  Json page = past_events(notes, query);
  Reach reach(request.pass);
  if (!reach.reads_all()) {  // who asks on behind `next` gets to the others
    Json seen = Json::array();
    for (const Json& event : page["events"].items()) {
      if (reach.sees(event["subject"]["id"].as_string())) {
        seen.push(event);
      }
    }
    page.set("events", std::move(seen));
  }
  responder.respond(http::json_response(200, json::to_string(page)));
}

// What changes an app is told by what the core does for it.
void Api::see_for_rows(const core::Effect& effect) {
  if (!rows_) {
    return;
  }
  if (const auto* store = std::get_if<core::Store>(&effect)) {
    app_rows_.changed(store->record.app.name);
  } else if (const auto* erase = std::get_if<core::Erase>(&effect)) {
    app_rows_.changed(erase->name);
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    app_rows_.changed(note->app);
  } else if (const auto* progress = std::get_if<core::Progress>(&effect)) {
    for (const auto& step : progress->plan.steps) {
      for (const core::Action& action : step) {
        app_rows_.changed(action.app);
      }
    }
  }
}

void Api::refresh_rows() {
  const LeaderStatus leader_status = leader_status_();
  const std::string state =
      json::to_string(Json::object({{"leader", leader_status.leader},
                                    {"subscribed", leader_status.subscribed},
                                    {"framework_id", leader_status.framework_id},
                                    {"trouble", trouble_}}));
  if (!rows_) {
    rows_.emplace(to_string(lane_.entropy().uuid()).substr(0, 8));
    rows_->replace("apps", {});
    app_rows_.all_changed();
  }
  app_rows_.look_around();
  rows_at_ = lane_.now();
  constexpr std::size_t events_max = 50;
  json::Rows::Texts last;
  const auto& all = notes_.all();
  for (auto it = all.rbegin(); it != all.rend() && last.size() < events_max; ++it) {
    if (is_event(it->second)) {
      last[std::to_string(it->first)] =
          json::to_string(event_of(it->second, notes_.consequence_of(it->second)));
    }
  }
  rows_->replace("app_events", std::move(last));
  for (const auto& [kind, rows] : others_) {
    rows_->replace(kind, rows());
  }
  rows_->replace("scheduler", {{"state", state}});
}

void Api::changes(const http::Request& request, http::Responder responder) {
  const std::string since = query_of(request, "since");
  // Whoever says how much it takes at once asks on for more.
  std::size_t size_max = SIZE_MAX;
  const std::string asked = query_of(request, "size_max");
  std::from_chars(asked.data(), asked.data() + asked.size(), size_max);
  auto to = std::make_shared<http::Responder>(std::move(responder));
  look_around([this, since, size_max, to] {
    if (!rows_ || lane_.now() - rows_at_ > rows_age_max) {
      refresh_rows();
    }
    const Instant until = lane_.now() + rows_patience;
    turns_.run([this, since, size_max, until, to] {
      const bool goes_on = size_max == SIZE_MAX || lane_.now() < until;
      if (goes_on && app_rows_.make_one(around_, *rows_)) {
        return true;
      }
      const json::Rows::Piece piece =
          rows_->piece_since(since, lane_.wall().millis, size_max, !app_rows_.is_done());
      to->respond(http::json_response(200, piece.text));
      return false;
    });
  });
}

}  // namespace synod::services
