// What the page follows, and looks up: changes, one task, what happened.

#include <charconv>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/health.h"
#include "orchestration/master/views/history.h"
#include "orchestration/master/views/overview_rows.h"
#include "orchestration/master/views/part_rows.h"
#include "orchestration/master/views/visible.h"
#include "platform/ports/entropy.h"

namespace synod::master {

namespace {

constexpr Duration servers_age_max = Duration::millis(900);
constexpr Duration servers_interval = Duration::seconds(2);
constexpr Duration app_trouble_age_max = Duration::seconds(2);
constexpr Duration usage_age_max = Duration::seconds(5);
constexpr Duration picture_look_again = Duration::millis(100);
constexpr Duration rows_patience = Duration::seconds(5);

std::string asked_for(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

std::uint64_t number_asked_for(const http::Request& request, const char* name,
                               std::uint64_t otherwise) {
  const std::string text = asked_for(request, name);
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

}  // namespace

Names ApiServer::names() const {
  const auto flag = options_.flags.find("names");
  return flag == options_.flags.end() ? Names() : names_from(flag->second);
}

void ApiServer::with_picture(std::function<void()> then) {
  if (has_fresh_picture()) {
    then();
  } else {
    with_newer_picture(std::move(then));
  }
}

void ApiServer::with_exact_picture(std::function<void()> then) {
  is_picture_outdated_ ? with_newer_picture(std::move(then)) : with_picture(std::move(then));
}

void ApiServer::with_newer_picture(std::function<void()> then) {
  waiting_looks_.push_back(std::move(then));
  if (!ask_for_picture()) {
    lane_.after(picture_look_again, scope_.wrap([this] { ask_for_picture(); }));
  }
}

// ---- texts that are made elsewhere

Moment ApiServer::moment() {
  return {picture_, reports_.now(), coordinators_.last(),   identity_,
          names(),  app_health_,    extensions_.problems(), extensions_.warnings(lane_.now())};
}

void ApiServer::with_app_health(Duration age_max, std::function<void()> then) {
  if (!apps_leader_ || (app_health_at_ && lane_.now() - *app_health_at_ <= age_max)) {
    then();
    return;
  }
  const auto heard = [this, from = *apps_leader_](const Result<Bytes>& response) {
    is_app_health_asked_ = false;
    if (apps_leader_ == from) {
      app_health_ = std::make_shared<const AppHealth>(app_health_from(response));
      app_health_at_ = lane_.now();
      rendered_.clear();
    }
    for (const auto& waiting : std::exchange(waiting_for_app_health_, {})) {
      waiting();
    }
  };
  // A scheduler that has just timed out does not make every reader wait for it again.
  const bool waits = app_health_->trouble.empty() || !app_health_at_ ||
                     lane_.now() - *app_health_at_ > app_trouble_age_max;
  waiting_for_app_health_.push_back(std::move(then));
  if (const auto why = why_not_ask_apps()) {
    heard(Error{ErrorCode::unreachable, why->text});
    return;
  }
  if (!std::exchange(is_app_health_asked_, true)) {
    apps_rows_.ask(*apps_leader_, "/synod/v1/health", heard);
  }
  if (!waits) {
    for (const auto& waiting : std::exchange(waiting_for_app_health_, {})) {
      waiting();
    }
  }
}

void ApiServer::render(std::function<std::string()> make, std::function<void(std::string)> then) {
  // Who waits stays here: what is dropped on another Lane must not hold a connection of this one.
  const std::uint64_t number = ++texts_wanted_;
  texts_[number] = std::move(then);
  const std::function<void(std::string)> made = scope_.wrap([this, number](std::string text) {
    if (auto waiting = texts_.extract(number)) {
      waiting.mapped()(std::move(text));
    }
  });
  readers_.post([&here = lane_, make = std::move(make), made] {
    // Shared because tasks are copied on their way.
    const auto text = std::make_shared<std::string>(make());
    here.post([made, text] { made(std::move(*text)); });
  });
}

// ---- rows

void ApiServer::look_at_rows(PageRows::Ask ask, std::function<void(PageRows::Answer)> then) {
  rows_wanted_.push_back({std::move(ask), std::move(then)});
  if (round_ == 0) {
    begin_round();
  }
}

// What the coordinators, the scheduler of apps and the core say, all asked at once.
void ApiServer::begin_round() {
  round_ = ++rounds_;
  rows_asked_ = std::exchange(rows_wanted_, {});
  told_ = PageRows::Round();
  auto left = std::make_shared<int>(3);  // shared by the three answers
  const std::function<void()> ready = scope_.wrap([this, left, round = round_] {
    if (--*left == 0 && round == round_) {
      with_picture([this, round] { go_round(round); });
    }
  });
  coordinators_.look(servers_age_max, ready);
  with_app_health(servers_age_max, ready);
  if (const auto why = why_not_ask_apps()) {
    told_.apps_trouble = why->text;
    lane_.after(Duration(), ready);
    return;
  }
  apps_rows_.look(*apps_leader_, apps_number_,
                  [this, ready, round = round_](Result<Bytes> changes) {
                    if (round == round_) {
                      told_.apps = changes ? *std::move(changes) : Bytes();
                      told_.apps_trouble = changes ? "" : changes.error().message;
                    }
                    ready();
                  });
}

void ApiServer::go_round(std::uint64_t number) {
  if (number != round_) {
    return;
  }
  told_.moment = moment();
  told_.now = lane_.wall();
  told_.with_usage = lane_.now() - usage_told_at_ >= usage_age_max;
  usage_told_at_ = told_.with_usage ? lane_.now() : usage_told_at_;
  for (const WantedRows& wanted : rows_asked_) {
    told_.asks.push_back(wanted.ask);
  }
  const std::function<void(const PageRows::Result&)> ended =
      scope_.wrap([this, number](const PageRows::Result& result) { end_round(number, result); });
  const auto told = std::make_shared<const PageRows::Round>(std::move(told_));
  readers_.post([&here = lane_, ended, rows = rows_, told] {
    const auto result = std::make_shared<const PageRows::Result>(rows->go_round(*told));
    here.post([ended, result] { ended(*result); });
  });
}

void ApiServer::end_round(std::uint64_t number, const PageRows::Result& result) {
  if (number != round_) {
    return;
  }
  apps_number_ = result.apps_number;
  if (result.apps_more) {
    apps_rows_.look_on();
  }
  round_ = 0;
  const std::vector<WantedRows> asked = std::exchange(rows_asked_, {});
  for (std::size_t i = 0; i < asked.size(); ++i) {
    asked[i].then(result.answers.at(i));
  }
  if (round_ == 0 && !rows_wanted_.empty()) {
    begin_round();
  }
}

void ApiServer::watch_coordinators() {
  coordinators_.look(servers_age_max, scope_.wrap([this] {
    if (leader_status_.role != LeaderStatus::Role::leading) {
      return;
    }
    for (Happening& happening : coordinator_watch_.see(coordinators_.last(), lane_.wall())) {
      tell(Noticed{std::move(happening)});
    }
    lane_.after(servers_interval, scope_.wrap([this] { watch_coordinators(); }));
  }));
}

void ApiServer::follow_changes(const http::Request& request, http::Responder responder) {
  std::string since = asked_for(request, "since");
  if (const std::string* last = request.headers.find("Last-Event-ID")) {
    since = *last;
  }
  if (request.headers.get("Accept").contains("text/event-stream")) {
    streams_for(request.pass).add(request, std::move(since), std::move(responder));
    return;
  }
  // Shared because std::function wants to be copied; there is one user.
  auto to = std::make_shared<http::Responder>(std::move(responder));
  answer_rows(request.pass, since, lane_.now() + rows_patience, to);
}

// Together, but those who were judged by name: what they see may change while they follow.
ChangeStreams& ApiServer::streams_for(const access::Pass& pass) {
  if (pass.who() == access::Who() && pass.sees_everything()) {
    return change_streams_;
  }
  const std::string key = key_of(pass.who());
  std::erase_if(part_streams_, [&](const auto& one) {
    return one.first != key && one.second.streams->size() == 0;
  });
  PartStreams& part = part_streams_[key];
  part.pass = pass;
  if (part.streams == nullptr) {
    part.streams = std::make_unique<ChangeStreams>(
        lane_, [this, &part](PageRows::Ask ask, std::function<void(PageRows::Answer)> then) {
          ask.pass = part.pass.at(lane_.wall().millis);  // grants end
          look_at_rows(std::move(ask), std::move(then));
        });
  }
  return *part.streams;
}

void ApiServer::judge_again() {
  change_streams_.cut_all();
  part_streams_.clear();
  operator_streams_.cut_all();
}

// All there is: what the scheduler of apps still has to tell is waited for, for a while.
void ApiServer::answer_rows(const access::Pass& pass, const std::string& since, Instant until,
                            const std::shared_ptr<http::Responder>& to) {
  PageRows::Ask ask;
  ask.since[since] = true;
  ask.pass = pass;
  look_at_rows(std::move(ask), [this, pass, since, until, to](const PageRows::Answer& answer) {
    const json::Rows::Piece& piece = answer.at(since).piece;
    if (piece.more && lane_.now() < until) {
      answer_rows(pass, since, until, to);
    } else {
      to->respond(http::json_response(200, piece.text));
    }
  });
}

void ApiServer::tell_task(const http::Request& request, http::Responder responder) {
  const std::string framework = asked_for(request, "framework_id");
  const std::string id = asked_for(request, "task_id");
  auto to = std::make_shared<http::Responder>(std::move(responder));
  with_picture([this, framework, id, to, pass = request.pass] {
    const auto make = [framework, id, pass, moment = moment()] {
      const Moment seen = as_seen(pass, moment);
      return OverviewRows(*seen.picture->view, *seen.reports).task(framework, id).value_or("");
    };
    render(make, [id, to](std::string text) {
      to->respond(text.empty() ? http::text_response(404, "No task " + id + " is known")
                               : http::json_response(200, std::move(text)));
    });
  });
}

void ApiServer::tell_history(const http::Request& request, http::Responder responder) {
  constexpr std::uint64_t limit_max = 1000;
  HistoryQuery query;
  query.text = asked_for(request, "text");
  query.half = asked_for(request, "half");
  query.before = number_asked_for(request, "before", 0);
  query.limit = std::min(number_asked_for(request, "limit", query.limit), limit_max);
  auto to = std::make_shared<http::Responder>(std::move(responder));
  auto answer = [this, query, to, pass = request.pass](const Result<Bytes>& others) {
    with_picture([this, query, to, pass, known = others ? *others : Bytes("{}")] {
      const auto make = [query, known, pass, moment = moment()] {
        const auto read = json::parse(known);
        const Moment seen = as_seen(pass, moment);
        return history_page(events_of(*seen.picture, seen.names), query,
                            read ? events_seen(pass, *read) : json::Value());
      };
      render(make,
             [to](std::string text) { to->respond(http::json_response(200, std::move(text))); });
    });
  };
  if (why_not_ask_apps() || (!query.half.empty() && query.half != "apps")) {
    answer(Bytes("{}"));
    return;
  }
  const std::size_t mark = request.target.find('?');
  apps_rows_.ask(
      *apps_leader_,
      "/synod/v1/history" + (mark == std::string::npos ? "" : request.target.substr(mark)), answer);
}

}  // namespace synod::master
