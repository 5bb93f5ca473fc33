// What is read of a master: documents, metrics and the page.

#include <charconv>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/views/documents.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/master/views/health.h"
#include "orchestration/master/views/overview.h"
#include "orchestration/master/views/role_use.h"
#include "orchestration/master/views/visible.h"
#include "platform/http/members.h"
#include "platform/http/prometheus.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

// How old a picture may be when it is shown.
constexpr Duration picture_age_max = Duration::millis(100);
constexpr Duration coordinators_age_max = Duration::millis(900);
constexpr Duration app_health_age_max = Duration::millis(250);
// Different targets rendered of one picture that are kept.
constexpr std::size_t rendered_max = 64;
// What is longer takes too long to copy, and is soon out of date.
constexpr std::size_t rendered_size_max = 1 << 20;

std::size_t number_of(const http::Request& request, const char* name, std::size_t otherwise) {
  const auto it = request.query.find(name);
  std::size_t out = otherwise;
  if (it != request.query.end()) {
    std::from_chars(it->second.data(), it->second.data() + it->second.size(), out);
  }
  return out;
}

std::string text_of(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

std::string wrapped(const std::string& callback, const std::string& text) {
  return callback.empty() ? text : callback + "(" + text + ");";
}

// `body`: wrapped already, if the request asks for that.
http::Response json_as_asked(const http::Request& request, std::string body) {
  http::Response response = http::json_response(200, std::move(body));
  if (!text_of(request, "jsonp").empty()) {
    response.headers.set("Content-Type", "text/javascript");
  }
  return response;
}

http::Response json(const http::Request& request, const std::string& text) {
  return json_as_asked(request, wrapped(text_of(request, "jsonp"), text));
}

// nullopt: no such document.
std::optional<std::string> document(const std::string& path, const http::Request& request,
                                    const Facts& facts) {
  if (path == "/state") {
    return state_page(facts);
  }
  if (path == "/state-summary") {
    return state_summary_page(facts, text_of(request, "agents") == "names");
  }
  if (path == "/slaves") {
    return slaves_page(facts, text_of(request, "slave_id"));
  }
  if (path == "/frameworks") {
    return frameworks_page(facts, text_of(request, "framework_id"));
  }
  if (path == "/tasks") {
    constexpr std::size_t tasks_by_default = 100;
    TaskQuery query;
    query.limit = number_of(request, "limit", tasks_by_default);
    query.offset = number_of(request, "offset", 0);
    query.ascending = text_of(request, "order") == "asc";
    query.framework = text_of(request, "framework_id");
    query.task = text_of(request, "task_id");
    return tasks_page(facts, query);
  }
  if (path == "/roles") {
    return roles_page(facts);
  }
  if (path == "/synod/v1/roles") {
    return role_use_page(*facts.picture.view);
  }
  if (path == "/metrics/snapshot") {
    return metrics_page(facts);
  }
  if (path == "/metrics") {
    return metrics_text(facts);
  }
  return std::nullopt;
}

}  // namespace

std::string ApiServer::version_page() const {
  json::Writer out;
  out.begin_object().field("version", version_text());
  write_build(out, options_);
  return out.end_object().take();
}

std::string ApiServer::flags_page() const {
  json::Writer out;
  out.begin_object().key("flags").begin_object();
  for (const auto& flag : options_.flags) {
    out.field(flag.first, flag.second);
  }
  out.end_object().end_object();
  return out.take();
}

std::string ApiServer::local_metrics() const {
  json::Writer out;
  out.begin_object()
      .field("master/elected", 0.0)
      .field("master/uptime_secs",
             static_cast<double>(lane_.wall().millis - identity_.started.millis) / 1000.0)
      .end_object();
  return out.take();
}

void ApiServer::tell_health(const http::Request&, http::Responder responder) {
  responder.respond(http::text_response(200, ""));
}

void ApiServer::tell_version(const http::Request& request, http::Responder responder) {
  responder.respond(json(request, version_page()));
}

void ApiServer::tell_flags(const http::Request& request, http::Responder responder) {
  responder.respond(json(request, flags_page()));
}

void ApiServer::tell_metrics(const http::Request& request, http::Responder responder) {
  if (leader_status_.role != LeaderStatus::Role::leading) {
    responder.respond(json(request, local_metrics()));
    return;
  }
  http::Request page = request;
  page.path = "/metrics/snapshot";
  serve({std::move(page), std::move(responder)});
}

// The same for Prometheus, and what the longest step was.
void ApiServer::tell_metrics_as_text(const http::Request& request, http::Responder responder) {
  if (const auto why = why_metrics_fenced(request.pass)) {
    responder.respond(http::text_response(403, *why));
    return;
  }
  if (leader_status_.role != LeaderStatus::Role::leading) {
    http::MetricsWriter out;
    out.gauge("master_elected").add(0);
    out.add_steps(lane_.steps(ports::steps_span));
    responder.respond(http::metrics_response(out.take()));
    return;
  }
  auto page = std::make_shared<LeaderPage>(LeaderPage{request, std::move(responder)});
  page->request.path = "/metrics";
  with_app_health(app_health_age_max, [this, page] { serve(std::move(*page)); });
}

void ApiServer::tell_asset(const Asset& asset, const Bytes* packed, http::Responder responder) {
  http::Response response;
  response.headers.set("Content-Type", asset.media_type);
  response.headers.set("Cache-Control", "no-cache");
  // No other page may lay ours under its own buttons.
  response.headers.set("X-Frame-Options", asset.is_framed ? "SAMEORIGIN" : "DENY");
  response.headers.set("Content-Security-Policy",
                       asset.is_framed ? "frame-ancestors 'self'" : "frame-ancestors 'none'");
  response.headers.set("Vary", "Accept-Encoding");
  if (packed != nullptr) {
    response.headers.set("Content-Encoding", "gzip");
  }
  response.body = packed != nullptr ? *packed : asset.bytes;
  responder.respond(std::move(response));
}

void ApiServer::tell_cluster(const http::Request& request, http::Responder responder) {
  // Shared because std::function wants to be copied; there is one user.
  auto page = std::make_shared<LeaderPage>(LeaderPage{request, std::move(responder)});
  page->request.path = "/synod/v1/cluster";
  const std::function<void()> ready = scope_.wrap([this, page, left = std::make_shared<int>(2)] {
    if (--*left == 0) {
      serve(std::move(*page));
    }
  });
  coordinators_.look(coordinators_age_max, ready);
  // A task may have ended since the scheduler was asked, and the caller may know that already.
  const bool has_changed = is_picture_outdated_ || app_health_at_ <= picture_at_;
  request.query.contains("servers_only")
      ? ready()
      : with_app_health(has_changed ? Duration() : app_health_age_max, ready);
}

namespace {

// The page of another master of this cluster may read the leader's view: its own master sends it
// here, or has died. No other site's page may.
bool is_our_page(const std::string& origin, const ports::Tls& tls, const Picture& picture) {
  const auto is_of = [&](const std::string& address) {
    return origin == http::scheme_of(tls) + address;
  };
  for (const Identity& master : picture.masters) {
    if (is_of(address_of(master))) {
      return true;
    }
  }
  return picture.failover.has_value() && is_of(picture.failover->from);
}

}  // namespace

bool ApiServer::has_fresh_picture() const {
  return picture_ != nullptr && lane_.now() - picture_at_ <= picture_age_max;
}

bool ApiServer::has_ended(const access::TaskIdentity& shown) {
  if (leader_status_.role != LeaderStatus::Role::leading) {
    return false;  // another master knows
  }
  if (!has_fresh_picture()) {
    ask_for_picture();
  }
  if (picture_ == nullptr) {
    return false;
  }
  const core::TaskView* task = find_task(*picture_->view, {shown.framework}, {shown.task});
  const std::int64_t seen_ms = lane_.wall().millis - (lane_.now() - picture_at_).millis();
  const bool is_older = shown.made_ms < seen_ms;  // so that the picture would have it
  return task == nullptr ? is_older : core::is_terminal(task->state);
}

bool ApiServer::ask_for_picture() {
  if (!picture_asked_) {
    picture_asked_ = tell(WantPicture{});
    if (!picture_asked_) {
      for (LeaderPage& waiting : waiting_pages_) {
        waiting.responder.respond(http::text_response(503, "The master is overloaded"));
      }
      waiting_pages_.clear();
    }
  }
  return picture_asked_;
}

// Writes the document that is asked for; of what does not change, for the readers' Lane.
std::function<std::string()> ApiServer::writer_of(const http::Request& request) {
  // Whoever measures asks for a span; of the Controller's Lane only the usual one is known here.
  const std::size_t usual = static_cast<std::size_t>(ports::steps_span.seconds());
  const std::size_t span = std::clamp<std::size_t>(number_of(request, "seconds", usual), 1, 120);
  ports::Steps steps = lane_.steps(Duration::seconds(static_cast<std::int64_t>(span)));
  if (span == usual) {
    steps = ports::worst_of(steps, picture_->steps);
  }
  return [whole = moment(), pass = request.pass, options = readers_options_, now = lane_.wall(),
          path = request.path, query = request.query, steps, api = statistics()] {
    const Moment moment = as_seen(pass, whole);
    if (path == "/synod/v1/cluster") {
      return query.contains("servers_only") ? servers_page(moment) : cluster_page(moment, now);
    }
    const Facts facts{*moment.picture, moment.self, *options, now, steps, false, api};
    http::Request asked;
    asked.query = query;
    return document(path, asked, facts).value_or("{}") +
           (path == "/metrics" ? condition_metrics(moment) : "");
  };
}

void ApiServer::serve(LeaderPage page) {
  const bool is_exact = !page.request.path.starts_with("/synod/");
  if (!has_fresh_picture() || (is_exact && is_picture_outdated_)) {
    waiting_pages_.push_back(std::move(page));
    ask_for_picture();
    return;
  }
  const std::string target = name_of_view(page.request.pass) + page.request.target;
  if (const auto rendered = rendered_.find(target); rendered != rendered_.end()) {
    answer_page(page, rendered->second, picture_at_);
    return;
  }
  auto make = writer_of(page.request);
  if (const std::string callback = text_of(page.request, "jsonp");
      !callback.empty() && page.request.path != "/metrics") {
    make = [make, callback] { return wrapped(callback, make()); };
  }
  // An exact reader must not join those who wait for the text of an earlier picture.
  const std::string key = is_exact ? std::to_string(pictures_) + target : target;
  std::vector<LeaderPage>& waiting = rendering_[key];
  waiting.push_back(std::move(page));
  if (waiting.size() > 1) {
    return;  // it is being written
  }
  render(make, [this, key, target, of = picture_, at = picture_at_](std::string text) {
    std::vector<LeaderPage> pages = std::move(rendering_[key]);
    rendering_.erase(key);
    if (text.size() > rendered_size_max) {
      answer_long_pages(std::move(pages), std::move(text), at);
      return;
    }
    for (LeaderPage& asked : pages) {
      answer_page(asked, text, at);
    }
    if (of == picture_) {
      if (rendered_.size() >= rendered_max) {
        rendered_.clear();
      }
      rendered_.emplace(target, std::move(text));
    }
  });
}

// To copy ten megabytes takes as long as others may wait. Who asked alone gets the text itself;
// for several the readers' Lane makes the copies.
void ApiServer::answer_long_pages(std::vector<LeaderPage> pages, std::string text,
                                  Instant made_at) {
  if (pages.size() == 1) {
    answer_page(pages.front(), std::move(text), made_at);
    return;
  }
  const auto shared = std::make_shared<const std::string>(std::move(text));
  for (LeaderPage& page : pages) {
    // Among those who wait, so that it is turned away with them if this master leads no more.
    const std::string key = std::to_string(++texts_wanted_);
    rendering_[key].push_back(std::move(page));
    render([shared] { return *shared; },
           [this, key, made_at](std::string copy) {
             if (auto waiting = rendering_.extract(key)) {
               answer_page(waiting.mapped().front(), std::move(copy), made_at);
             }
           });
  }
}

void ApiServer::answer_page(LeaderPage& page, std::string body, Instant made_at) {
  if (page.request.path == "/metrics") {
    body += extensions_.metrics();
  }
  http::Response response = page.request.path == "/metrics"
                                ? http::metrics_response(std::move(body))
                                : json_as_asked(page.request, std::move(body));
  response.headers.set("X-Synod-Age-Ms", std::to_string((lane_.now() - made_at).millis()));
  const std::string origin(page.request.headers.get("Origin"));
  if (is_our_page(origin, options_.tls, *picture_)) {
    response.headers.set("Access-Control-Allow-Origin", origin);
    response.headers.set("Vary", "Origin");
  }
  page.responder.respond(std::move(response));
}

}  // namespace synod::master
