#include "orchestration/master/api/apps_rows.h"

#include "platform/http/members.h"

namespace synod::master {

namespace {

constexpr Duration apps_rows_age_max = Duration::millis(900);
constexpr Duration apps_rows_patience = Duration::seconds(1);
constexpr Duration apps_change_timeout = Duration::seconds(30);
// Of an answer to us.
constexpr std::size_t apps_piece_size_max = 256 << 10;
constexpr std::size_t apps_answer_size_max = 64 << 20;

}  // namespace

void AppsRows::ask(const ports::HostPort& leader, const std::string& target, Answered answered,
                   Bytes body) {
  http::Request request;
  request.target = target;
  // The caller's rights are judged here, row by row.
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  http::CallOptions options;
  options.timeout = body.empty() ? apps_rows_patience : apps_change_timeout;
  if (!body.empty()) {
    request.method = "POST";
    request.headers.set("Content-Type", "application/json");
    request.body = std::move(body);
  }
  options.body_size_bytes_max = apps_answer_size_max;
  const std::uint64_t number = ++asked_;
  calls_[number] = client_.request(
      leader, std::move(request), options,
      scope_.wrap([this, number, answered = std::move(answered)](Result<http::Response> response) {
        const auto call = calls_.extract(number);
        if (!response) {
          answered(response.error());
        } else if (response->status != 200) {
          answered(Error{response->status == 404 ? ErrorCode::not_found : ErrorCode::unreachable,
                         "HTTP status " + std::to_string(response->status)});
        } else {
          answered(std::move(response->body));
        }
      }));
}

void AppsRows::look(const ports::HostPort& leader, const std::string& number, Answered answered) {
  if (lane_.now() - looked_at_ < apps_rows_age_max) {
    answered(Bytes());
    return;
  }
  looked_at_ = lane_.now();
  ask(leader,
      "/synod/v1/changes?since=" + number + "&size_max=" + std::to_string(apps_piece_size_max),
      [leader, answered = std::move(answered)](Result<Bytes> changes) {
        if (!changes) {
          changes = Error{changes.error().code, "the app scheduler at " + to_string(leader) +
                                                    " does not answer: " + changes.error().message};
        }
        answered(std::move(changes));
      });
}

}  // namespace synod::master
