#include "cli/client/logs.h"
#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"
#include "server/config/escaped_output.h"
#include "server/session/relaying_master.h"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration log_timeout = Duration::seconds(10);
constexpr std::int64_t last_line_bytes = 4096;

std::uint64_t number_in_header(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// An answer's own words, out of {"error": ...} where it is one.
Error error_of_log(const http::Response& answer) {
  const auto json = json::parse(answer.body);
  // A master that cannot reach the agent says why in plain text.
  const std::string words = json ? std::string((*json)["error"].as_string())
                                 : std::string(text::trim(answer.body).substr(0, 300));
  return Error{answer.status == 404   ? ErrorCode::not_found
               : answer.status == 403 ? ErrorCode::permission_denied
                                      : ErrorCode::unreachable,
               words.empty() ? "the agent returned " + std::to_string(answer.status) : words};
}

std::string log_path(const Launch& launch, const std::string& stream, const std::string& more) {
  return "/synod/v1/logs?task=" + http::percent_encode(launch.task_id) + "&stream=" + stream + more;
}

}  // namespace

Status AgentBook::look() {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
  for (const Json& agent : view.json["agents"].items()) {
    addresses_[std::string(agent["id"].as_string())] = agent["address"].as_string();
  }
  master_ = relaying_master(target_, view);
  return {};
}

Result<std::vector<std::string>> AgentBook::ids() {
  SYNOD_TRY(look());
  return std::vector<std::string>(std::from_range, std::views::keys(addresses_));
}

Result<http::Response> AgentBook::get(const std::string& agent_id, const std::string& path) {
  if (!addresses_.contains(agent_id)) {
    SYNOD_TRY(look());
  }
  const auto address = addresses_.find(agent_id);
  if (address == addresses_.end()) {
    return Error{ErrorCode::unreachable, "its agent is not registered"};
  }
  http::Request request;
  request.target = path;
  // With access control an agent answers only masters, and would log a denial.
  const bool may_be_denied =
      !session_.proof().token.empty() || session_.tls().enabled() || ports::is_socket_path(master_);
  if (!may_be_denied && !by_master_.contains(agent_id)) {
    auto answer = session_.call(address->second, request, log_timeout);
    if (answer && answer->status != 403) {
      return answer;
    }
  }
  request.target = "/synod/v1/agents/" + agent_id + path;
  auto answer = session_.call(master_, std::move(request), log_timeout);
  if (answer && answer->status < 500) {
    by_master_.insert(agent_id);
    return answer;
  }
  addresses_.erase(address);  // it may be back elsewhere, or another master leads
  by_master_.erase(agent_id);
  return answer ? Result<http::Response>(error_of_log(*answer)) : answer;
}

Result<LogTail::Piece> LogTail::read() {
  const bool as_json = !json_name_.empty();
  SYNOD_TRY_ASSIGN(
      const http::Response answer,
      agents_.get(launch_.agent_id, log_path(launch_, stream_,
                                             fmt::format("&offset={}&length=1048576{}", offset_,
                                                         as_json ? "" : "&format=raw"))));
  if (answer.status != 200) {
    return error_of_log(answer);
  }
  Piece piece;
  if (answer.headers.get("content-type") == "application/octet-stream") {
    piece.data = answer.body;
    piece.offset = number_in_header(answer.headers.get("x-synod-offset"));
    piece.next_offset = number_in_header(answer.headers.get("x-synod-next-offset"));
    piece.size = number_in_header(answer.headers.get("x-synod-size"));
    piece.running = answer.headers.get("x-synod-running") == "true";
    if (const std::string_view code = answer.headers.get("x-synod-exit-code"); !code.empty()) {
      piece.exit_code = static_cast<int>(number_in_header(code));
    }
    return piece;
  }
  SYNOD_TRY_ASSIGN(const Json json, json::parse(answer.body, {.size_bytes_max = 64 << 20}));
  piece.data = std::string(json["data"].as_string());
  piece.offset = json["offset"].as_unsigned();
  piece.next_offset = json["next_offset"].as_unsigned();
  piece.size = json["size"].as_unsigned();
  piece.running = json["running"].as_bool();
  piece.replaced = json["replaced"].as_unsigned();
  if (const Json* code = json.find("exit_code")) {
    piece.exit_code = static_cast<int>(code->as_int());
  }
  return piece;
}

std::optional<std::size_t> start_of_last_lines(std::string_view text, std::uint64_t* lines) {
  for (std::size_t at = text.size(); at > 0; --at) {
    if (text[at - 1] == '\n' && --*lines == 0) {
      return at;
    }
  }
  return std::nullopt;
}

Status LogTail::skip_to_last(std::uint64_t lines) {
  constexpr std::uint64_t block_bytes = 65536;
  const auto read_raw = [this](std::uint64_t offset, std::uint64_t length) {
    const std::string range = fmt::format("&offset={}&length={}&format=raw", offset, length);
    auto answer = agents_.get(launch_.agent_id, log_path(launch_, stream_, range));
    return answer && answer->status != 200 ? Result<http::Response>(error_of_log(*answer)) : answer;
  };
  SYNOD_TRY_ASSIGN(const http::Response head, read_raw(0, 0));
  const std::uint64_t size = number_in_header(head.headers.get("x-synod-size"));
  offset_ = lines == 0 ? size : 0;
  // The last byte belongs to the last line, whether it is a line end or not.
  std::uint64_t end = lines == 0 || size == 0 ? 0 : size - 1;
  while (end > 0) {
    const std::uint64_t start = end - std::min(end, block_bytes);
    // An answer may stop short, at the end of a rotated file, or begin later, if logs were deleted.
    std::string block;
    std::uint64_t next = start;
    while (next < end) {
      SYNOD_TRY_ASSIGN(const http::Response piece, read_raw(next, end - next));
      const std::uint64_t from = number_in_header(piece.headers.get("x-synod-offset"));
      if (piece.body.empty() || from >= end) {
        return {};
      }
      block = (from == next ? block : "") + piece.body.substr(0, end - from);
      next = from + piece.body.size();
    }
    if (const auto at = start_of_last_lines(block, &lines)) {
      offset_ = end - block.size() + *at;
      return {};
    }
    end = start;
  }
  return {};
}

std::string LogTail::prefixed(const std::string& data) {
  constexpr std::size_t line_max = 65536;
  std::string lines;
  for (const char c : data) {
    unfinished_ += c;
    if (c == '\n' || unfinished_.size() == line_max) {
      lines += prefix_ + (shows_times_ ? time_ + " " : "") + std::exchange(unfinished_, "") +
               (c == '\n' ? "" : "\n");
    }
  }
  return lines;
}

void LogTail::finish_line(std::FILE* to) {
  const std::string line = unfinished_.empty() ? "" : prefixed("\n");
  print_verbatim(to, line);
}

Result<bool> LogTail::fetch() {
  if (over_) {
    return false;
  }
  SYNOD_TRY_ASSIGN(Piece piece, read());
  const bool any = !piece.data.empty();
  offset_ = piece.next_offset;
  over_ = !piece.running && (!any || offset_ >= piece.size);
  exit_code_ = over_ ? piece.exit_code : std::nullopt;
  if (any) {
    pending_.push_back({std::move(piece.data)});
    untimed_from_ = piece.offset;
    replaced_ = piece.replaced;
  }
  return any && offset_ < piece.size;
}

// A request of its own, since the raw answer has no place for times and JSON changes bytes.
void LogTail::find_times() {
  const std::optional<std::uint64_t> from = std::exchange(untimed_from_, std::nullopt);
  if (!from || pending_.empty()) {
    return;
  }
  const auto answer =
      agents_.get(launch_.agent_id,
                  log_path(launch_, stream_,
                           fmt::format("&offset={}&length={}&times=true", *from, offset_ - *from)));
  const Json told =
      answer ? json::parse(answer->body, {.size_bytes_max = 64 << 20}).value_or({}) : Json();
  if (told["offset"].as_unsigned() != *from) {
    return;
  }
  const std::string data = std::exchange(pending_.front().data, "");
  std::size_t at = 0;
  std::uint64_t line = 0;
  for (const Json& mark : told["lines"].items()) {
    const Json::Array& numbers = mark.items();
    if (numbers.size() < 3) {
      break;
    }
    const std::size_t begin = at;
    for (; line < numbers[0].as_unsigned() && at < data.size(); ++line) {
      at = std::min(data.find('\n', at), data.size() - 1) + 1;
    }
    pending_.back().data = data.substr(begin, at - begin);
    pending_.push_back({"", numbers[1].as_int(), numbers[2].as_unsigned()});
  }
  pending_.back().data = data.substr(at);
  std::erase_if(pending_, [](const Lines& lines) { return lines.data.empty(); });
}

void LogTail::print_next(std::FILE* to) {
  Lines lines = std::move(pending_.front());
  pending_.pop_front();
  time_ = lines.at_ms == 0 ? "-" : text::utc_millis(WallTime{lines.at_ms});
  if (!json_name_.empty()) {
    Json line =
        Json::object({{"task", json_name_}, {"stream", stream_}, {"data", std::move(lines.data)}});
    if (replaced_ != 0) {
      line.set("replaced", std::exchange(replaced_, 0));
    }
    if (shows_times_ && lines.at_ms != 0) {
      line.set("time", time_);
    }
    lines.data = json::to_string(line) + "\n";
  } else if (!prefix_.empty() || shows_times_) {
    lines.data = prefixed(lines.data);
  }
  print_verbatim(to, lines.data);
}

Status LogTail::print_new(std::FILE* to) {
  for (bool has_more = true; has_more;) {
    SYNOD_TRY_ASSIGN(has_more, fetch());
    if (next() != nullptr) {
      print_next(to);
    }
  }
  return {};
}

Launch newest_launch(const Json& app, const std::string& task) {
  Launch newest;
  for (const Json& note : app["notes"].items()) {
    if (note["task"].as_string() == task && !note["task_id"].as_string().empty()) {
      newest = Launch{std::string(note["task_id"].as_string()),
                      std::string(note["agent_id"].as_string())};
    }
  }
  return newest;
}

std::string last_log_line(AgentBook& agents, const Launch& launch, const std::string& stream) {
  const auto answer = agents.get(
      launch.agent_id, log_path(launch, stream, fmt::format("&offset=-{}", last_line_bytes)));
  const auto piece = answer ? json::parse(answer->body) : Result<Json>(answer.error());
  if (!piece) {
    return "";
  }
  std::string text((*piece)["data"].as_string());
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) {
    text.pop_back();
  }
  const std::size_t newline = text.rfind('\n');
  return newline == std::string::npos ? text : text.substr(newline + 1);
}

std::optional<int> exit_code_of(AgentBook& agents, const Launch& launch) {
  const auto answer = agents.get(launch.agent_id, log_path(launch, "stdout", "&length=0"));
  const auto piece = answer ? json::parse(answer->body) : Result<Json>(answer.error());
  const Json* code = piece ? piece->find("exit_code") : nullptr;
  return code == nullptr ? std::nullopt : std::optional(static_cast<int>(code->as_int()));
}

}  // namespace synod::cli
