#include "platform/http/audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "platform/access/fair_share.h"
#include "platform/base/text/utc.h"
#include "platform/http/printable.h"
#include "platform/json/value.h"

namespace synod::http {
namespace {

using access::Right;
using access::Where;
using json::Value;

constexpr std::size_t text_size_max = 200;
constexpr std::size_t lines_kept = 10'000;
constexpr std::size_t refusals_max = 1'000;  // that differ, in a minute
constexpr Duration refusals_interval = Duration::seconds(60);

std::string cut_text(std::string_view text) {
  while (text.ends_with('\n')) {
    text.remove_suffix(1);
  }
  return printable(text, text_size_max);
}

// Whom the caller says to be, or to act for.
std::string name_said_in(const Request& request) {
  if (request.path == "/synod/v1/login" && request.method == "POST") {
    const auto typed = json::parse(request.body);
    return typed ? cut_text((*typed)["name"].as_string()) : "";
  }
  return cut_text(request.headers.get("X-Synod-User"));
}

std::string place_in(const Request& request, const access::Need& need) {
  const auto param = [&](const char* name) -> std::string {
    const auto it = request.params.find(name);
    return it == request.params.end() ? "" : it->second;
  };
  switch (need.where) {
    case Where::app: return access::place_of_app(param("id"));
    case Where::job: return access::place_of_job(param("job"));
    case Where::root: return "/";
    default: return "";
  }
}

// Its sentence, out of whatever it is wrapped in; of Marathon's lists of faults the first.
std::string sentence_in(const Response& response) {
  const auto json =
      response.body.starts_with('{') ? json::parse(response.body) : Result<Value>(Value());
  if (json) {
    const Value* fault = json->at_path("details.0.errors.0");
    for (const Value* said : {fault, json->find("message"), json->find("error")}) {
      if (said != nullptr && !said->as_string().empty()) {
        return cut_text(said->as_string());
      }
    }
  }
  return cut_text(response.body);
}

// "ci" of "O=shop,CN=ci".
std::string name_in(std::string_view subject) {
  const std::size_t at = subject.find("CN=");
  const std::string_view name = at == std::string_view::npos ? subject : subject.substr(at + 3);
  return cut_text(name.substr(0, name.find(',')));
}

// A larger change is recorded by namespace, so that it cannot push all others out.
std::vector<std::string> places_of(const access::Pass::Noted& noted, bool is_change) {
  constexpr std::size_t places_max = 500;
  std::set<std::string> others;
  for (const std::string& place : noted.changed) {
    if (is_change && others.size() < places_max) {
      others.insert(noted.changed.size() <= places_max ? place : access::top_of(place));
    }
  }
  std::vector<std::string> places = {noted.first.empty() ? "/" : noted.first};
  others.erase(places.front());
  places.append_range(others);
  return places;
}

template <typename Lines>
void trim_lines(Lines& kept) {
  std::vector<std::string> owners;
  for (const auto& one : kept) {
    owners.push_back(access::top_of(one.at));
  }
  for (const std::size_t index : access::surplus(owners, lines_kept)) {
    kept[index].line.clear();
  }
  std::erase_if(kept, [](const auto& one) { return one.line.empty(); });
}

// Whether a namespace gets another line in a second whose budget is used up.
template <typename Lines>
bool fits_reserve(const Lines& kept, WallTime now, const std::string& top) {
  const std::size_t limit = limits::audit_lines.value;
  const std::string second = text::utc_millis({now.millis / 1000 * 1000});
  std::size_t all = 0;
  std::size_t own = 0;
  for (auto it = kept.rbegin(); it != kept.rend() && it->time >= second; ++it) {
    own += access::top_of(it->at) == (top.empty() ? "/" : top) ? 1U : 0U;
    if (!access::has_room(std::max(++all, limit), own, limit)) {
      return false;
    }
  }
  return true;
}

}  // namespace

struct Audit::Deed {
  std::string who;
  std::string proof;
  std::string from;
  std::string said_for;
  std::string did;
  std::shared_ptr<access::Pass::Noted>
      at;  // shared with the Pass: what a body names is known later
  Action action;
  bool is_told = true;       // whatever becomes of it; else only if it is refused
  bool is_anybodys = false;  // its route needs no right, and nobody has logged in by it
};

Audit::Audit(ports::Lane& lane, Options options) : lane_(lane), options_(std::move(options)) {
  for (const auto* lines : {&options_.earlier, &options_.earlier_denials}) {
    for (const std::string& line : *lines) {
      // The last one may have been cut off with the machine's power.
      if (const auto told = json::parse(line); told) {
        const bool is_change =
            lines == &options_.earlier && (*told)["result"].as_string() != "refused";
        keep(is_change ? changes_ : denials_, std::string((*told)["time"].as_string()),
             std::string((*told)["at"].as_string()), line);
      }
    }
  }
  trim_lines(changes_.kept);
  trim_lines(denials_.kept);
}

Audit::~Audit() { lane_.cancel(timer_); }

Audit::Deed Audit::deed_of(const Request& request, const access::Need& need, const Action& action,
                           const access::Who& who) const {
  Deed deed;
  deed.who = who == access::Who() ? name_in(request.peer.certificate_subject) : to_string(who);
  deed.proof = who.proof.empty() && !deed.who.empty() ? "certificate" : who.proof;
  deed.from = request.peer.address.host;
  deed.said_for = name_said_in(request);
  deed.did = cut_text(request.method + " " + request.path);
  deed.did += action.call.empty() ? "" : " " + cut_text(action.call);
  deed.at = std::make_shared<access::Pass::Noted>();
  deed.at->first = action.place.empty() ? place_in(request, need) : action.place;
  deed.action = action;
  deed.action.subject = cut_text(action.subject);
  deed.is_anybodys = need.where == Where::open && who.name.empty() && !who.owns_all;
  return deed;
}

void Audit::begin(Request* request, const access::Need& need, Action action, Responder& responder) {
  if (options_.is_passed_on && options_.is_passed_on(*request)) {
    return;
  }
  auto deed = std::make_shared<Deed>(deed_of(*request, need, action, request->pass.who()));
  // Calls of frameworks, agents and executors are their protocol's, thousands a second.
  deed->is_told = need.right >= Right::see && (options_.reads || action.changes);
  if (deed->is_told) {
    request->pass.note_in(deed->at);
  }
  responder.watch(scope_.wrap([this, deed](const Response* answer, bool is_stream) {
    answered(*deed, answer, is_stream);
  }));
}

void Audit::watch(const Request& request, Action action, Responder& responder) {
  auto deed = std::make_shared<Deed>(
      deed_of(request, {Right::take_part, Where::behind}, action, request.pass.who()));
  responder.watch(scope_.wrap([this, deed](const Response* answer, bool is_stream) {
    answered(*deed, answer, is_stream);
  }));
}

Audit::Report Audit::report_of(const Request& request, const Action& action) {
  return scope_.wrap([this, begun = deed_of(request, {Right::take_part, Where::behind}, action,
                                            request.pass.who())](
                         const std::string& result, const std::string& id, const std::string& why) {
    Deed deed = begun;
    if (!id.empty()) {
      std::string& subject = deed.action.subject;
      subject = cut_text(id + (subject.empty() ? "" : " ") + subject);
    }
    result == "refused" ? refused(deed, cut_text(why)) : write(deed, result, cut_text(why));
  });
}

void Audit::answered(Deed& deed, const Response* answer, bool is_stream) {
  if (answer != nullptr && (answer->status == 401 || answer->status == 403)) {
    refused(deed, sentence_in(*answer));
    return;
  }
  if (const auto who =
          answer != nullptr && deed.action.logs_in ? deed.action.logs_in(*answer) : std::nullopt) {
    deed.who = to_string(*who);
    deed.proof = who->proof;
    deed.action.changes = true;
    deed.is_anybodys = false;
    write(deed, "done", "");
    return;
  }
  if (!deed.is_told) {
    return;
  }
  if (answer == nullptr && is_stream) {  // an exec, or output that somebody followed, is over
    write(deed, "ended", "");
  } else if (answer == nullptr) {
    write(deed, "unknown", "the client disconnected before the response");
  } else if (is_stream) {
    write(deed, "begun", "");
  } else if (answer->status / 100 != 3) {  // else it is asked elsewhere
    const bool is_done = answer->status < 400;
    // After an error of the server's the change may have been made all the same.
    deed.action.changes = deed.action.changes && answer->status / 100 != 4;
    write(deed, is_done ? "done" : "failed", is_done ? "" : sentence_in(*answer));
  }
}

void Audit::refuse(const Request& request, const access::Need& need, const Action& action,
                   const Response& refusal) {
  const bool is_known = !refusal.refused.name.empty() || !refusal.refused.task_of.empty();
  refused(deed_of(request, need, action, is_known ? refusal.refused : access::Who()),
          sentence_in(refusal));
}

void Audit::refused(const Deed& deed, const std::string& why) {
  const std::string key =
      deed.who + "\n" + deed.from + "\n" + deed.did + "\n" + deed.action.subject + "\n" + why;
  if (const auto known = refusals_.find(key); known != refusals_.end()) {
    ++known->second.second;
    return;
  }
  write(deed, "refused", why);
  if (refusals_.size() >= refusals_max) {
    return;
  }
  refusals_[key] = {std::make_shared<const Deed>(deed), 0};
  if (refusals_.size() == 1) {
    timer_ = lane_.after(refusals_interval, scope_.wrap([this] { count_refusals(); }));
  }
}

void Audit::count_refusals() {
  for (const auto& [key, refusal] : std::exchange(refusals_, {})) {
    if (refusal.second > 0) {
      write(*refusal.first, "refused", key.substr(key.rfind('\n') + 1), refusal.second);
    }
  }
}

void Audit::write(const Deed& deed, const std::string& result, const std::string& why,
                  std::uint64_t times) {
  const bool is_change = deed.action.changes && !deed.is_anybodys && result != "refused";
  Buffer& buffer = is_change ? changes_ : denials_;
  const WallTime now = lane_.wall();
  if (!buffer.budget.takes_line(now.millis / 1000) &&
      !(is_change && fits_reserve(buffer.kept, now, access::top_of(deed.at->first)))) {
    ++lost_;
    return;
  }
  const std::string time = text::utc_millis(now);
  Value line = Value::object({{"time", time},
                              {"server", options_.server ? options_.server() : ""},
                              {"who", cut_text(deed.who)},
                              {"proof", deed.proof},
                              {"from", deed.from}});
  if (!deed.said_for.empty()) {
    line.set("for", deed.said_for);
  }
  line.set("did", deed.did);
  if (!deed.action.subject.empty()) {
    line.set("subject", deed.action.subject);
  }
  line.set("at", "").set("result", result);
  if (!why.empty()) {
    line.set("why", why);
  }
  if (times > 1) {
    line.set("times", times);
  }
  for (const std::string& place : places_of(*deed.at, is_change && deed.action.place.empty())) {
    const std::string at = cut_text(place);
    const std::string text = json::to_string(line.set("at", at));
    keep(buffer, time, at, text);
    if (const auto& store = is_change ? options_.keep : options_.keep_denial) {
      store(text);
    }
    put(text);
  }
}

void Audit::keep(Buffer& buffer, const std::string& time, const std::string& at,
                 const std::string& line) {
  buffer.kept.push_back({time, ++lines_, at, line});
  if (buffer.kept.size() > lines_kept + lines_kept / 10) {  // trimming reads all of them
    trim_lines(buffer.kept);
  }
}

void Audit::put(const std::string& line) {
  const auto write_line = [this](const std::string& text) {
    if (!options_.write) {
      lane_.log().info("audit", "{}", text);
      return true;
    }
    return options_.write(text);
  };
  if (lost_ > 0) {
    const Value told = Value::object({{"time", text::utc_millis(lane_.wall())},
                                      {"server", options_.server ? options_.server() : ""},
                                      {"lost", lost_}});
    if (!write_line(json::to_string(told))) {
      ++lost_;
      return;
    }
    lost_ = 0;
  }
  lost_ += write_line(line) ? 0U : 1U;
}

void Audit::serve(Router& router) {
  router.audit_by(this);
  router.add(
      "GET", "/synod/v1/audit", {Right::own, Where::behind},
      [this](const Request& request, Responder responder) { tell(request, std::move(responder)); });
}

void Audit::tell(const Request& request, Responder responder) const {
  const auto place = request.query.find("place");
  const std::string wanted =
      access::place_of_app(place == request.query.end() ? "/" : place->second);
  std::vector<const Kept*> found;
  for (const Buffer* buffer : {&changes_, &denials_}) {
    for (const Kept& kept : buffer->kept) {
      if (access::is_within(kept.at, wanted) && request.pass.may(Right::own, kept.at)) {
        found.push_back(&kept);
      }
    }
  }
  std::sort(found.begin(), found.end(), [](const Kept* a, const Kept* b) {
    return std::tie(a->time, a->number) < std::tie(b->time, b->number);
  });
  std::string body = "{\"lines\":[";
  for (const Kept* kept : found) {
    body += (body.ends_with('[') ? "" : ",") + kept->line;
  }
  responder.respond(json_response(200, body + "]}"));
}

}  // namespace synod::http
