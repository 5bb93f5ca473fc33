#include "server/calls/rights_client.h"

#include <fmt/format.h>

#include <array>
#include <cstdio>
#include <ctime>

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;

}  // namespace

Result<Json> ask_rights(Session& session, const Target& target, const std::string& method,
                        const std::string& path, const Json& body) {
  http::Request request;
  request.method = method;
  request.target = path;
  if (!body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(body);
  }
  SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, request));
  if (answer.status / 100 == 2) {
    return answer.body.empty() ? Result<Json>(Json()) : json::parse(answer.body);
  }
  const ErrorCode code = answer.status == 400   ? ErrorCode::invalid_argument
                         : answer.status == 404 ? ErrorCode::not_found
                         : answer.status == 409 ? ErrorCode::already_exists
                                                : ErrorCode::internal;
  const std::string sentence = sentence_of(answer);
  return Error{code,
               sentence.empty() ? fmt::format("the master returned {}", answer.status) : sentence};
}

std::string moment_in_words(std::int64_t millis) {
  const std::time_t at = millis / 1000;
  std::tm local = {};
  std::array<char, 32> text = {};
  ::localtime_r(&at, &local);
  std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M", &local);
  return text.data();
}

std::string terms_of(const Json& grant, std::int64_t now_ms) {
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : ", ") + part; };
  if (const std::int64_t until = grant["until"].as_int(); until != 0) {
    add((until > now_ms ? "until " : "ended ") + moment_in_words(until));
  }
  if (const std::string why(grant["why"].as_string()); !why.empty()) {
    add(why);
  }
  if (const std::string by(grant["by"].as_string()); !by.empty()) {
    add("by " + by);
  }
  return text;
}

void tell_token(const std::string& token, const std::string& about) {
  stdio::println(stderr, " {}", as_typed(about));
  std::fflush(stderr);
  stdio::println("{}", token);
}

void print_json(const Json& document) { stdio::println("{}", json::to_string(document)); }

}  // namespace synod::cli
