// What pages are shown while nobody can say how things are.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/last_known.h"
#include "platform/http/packed.h"

namespace synod::master {

namespace {

constexpr Duration remember_first = Duration::seconds(5);
constexpr Duration remember_interval = Duration::seconds(30);
// More seldom where there is much of it: a megabyte more, ten seconds more.
constexpr std::int64_t bytes_per_second = 100'000;
constexpr Duration servers_age = Duration::millis(900);
// A leader that waits for its coordinators says nothing; a moment of that is usual.
constexpr Duration silence_usual = Duration::seconds(1);

std::string since_of(const http::Request& request) {
  const auto since = request.query.find("since");
  const std::string* last = request.headers.find("Last-Event-ID");
  return last != nullptr ? *last : since == request.query.end() ? "" : since->second;
}

}  // namespace

void ApiServer::remember_later() {
  const auto size = static_cast<std::int64_t>(last_known_->size());
  lane_.after(
      size == 0 ? remember_first : remember_interval + Duration::seconds(size / bytes_per_second),
      scope_.wrap([this] {
        remember();
        remember_later();
      }));
}

// Of the leader's rows, whoever that is.
void ApiServer::remember() {
  if (leader_status_.role == LeaderStatus::Role::leading) {
    PageRows::Ask ask;
    ask.since[""] = true;
    look_at_rows(std::move(ask), [this](const PageRows::Answer& answer) {
      const json::Rows::Piece& piece = answer.begin()->second.piece;
      if (!piece.more) {
        remember(piece.text);
      }
    });
  } else if (const auto& leader = leader_status_.leader) {
    apps_rows_.ask({leader->hostname, leader->port}, "/synod/v1/changes",
                   [this](Result<Bytes> rows) {
                     if (rows) {
                       remember(*std::move(rows));
                     }
                   });
  }
}

void ApiServer::remember(std::string rows) {
  if (number_of_rows(rows).empty() || number_of_rows(rows) == number_of_rows(*last_known_)) {
    return;
  }
  last_known_ = std::make_shared<const std::string>(std::move(rows));
  // The next master of this machine would tell it before it knows who may see what.
  const auto kept = doors_.are_on() ? std::make_shared<const std::string>() : last_known_;
  readers_.post([keep = options_.keep_rows, kept] { keep(*kept); });
}

std::string ApiServer::why_nobody_knows() const {
  if (leader_status_.role == LeaderStatus::Role::following && !leader_status_.leader) {
    return "no master is the leader" +
           (leader_status_.trouble.empty() ? "" : " (" + leader_status_.trouble + ")");
  }
  const bool is_unsure = leader_status_.role == LeaderStatus::Role::leading &&
                         fresh_until_ != Instant() && lane_.now() > fresh_until_ + silence_usual;
  return is_unsure ? "the last leader cannot reach enough coordinators" : "";
}

bool ApiServer::tell_last_known(const http::Request& request, http::Responder& responder) {
  if (!request.pass.sees_everything()) {
    return false;  // it is a text, of all that there was
  }
  const std::string why = why_nobody_knows();
  // Who has it already is told the trouble alone.
  if (why.empty() || last_known_ == nullptr || last_known_->empty() ||
      since_of(request) == number_of_rows(*last_known_)) {
    return false;
  }
  const bool as_event = request.headers.get("Accept").contains("text/event-stream");
  const bool packed = http::takes_packed(request);
  auto to = std::make_shared<http::Responder>(std::move(responder));
  coordinators_.look(servers_age, scope_.wrap([this, why, as_event, packed, to] {
    const auto make = [rows = last_known_, why, as_event, packed,
                       coordinators = coordinators_.last()] {
      std::string text = as_it_was(*rows, why, coordinators);
      text = as_event ? "id: " + number_of_rows(*rows) + "\ndata: " + text + "\n\n" : text;
      return packed ? http::packed(text) : text;
    };
    render(make, [as_event, packed, to](std::string text) {
      http::Response response = http::json_response(200, std::move(text));
      if (as_event) {
        response.headers.set("Content-Type", "text/event-stream");
      }
      if (packed) {
        response.headers.set("Content-Encoding", "gzip");
        response.headers.set("Vary", "Accept-Encoding");
      }
      to->respond(std::move(response));
    });
  }));
  return true;
}

}  // namespace synod::master
