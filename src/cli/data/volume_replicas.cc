#include "cli/data/volume_replicas.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/waiting.h"
#include "platform/base/text/utc.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

Result<json::Value> call_replicated(Session& session, const Target& target, const std::string& only,
                                    const json::Value& change) {
  http::Request request;
  request.target = "/synod/v1/stored-volumes/replicated?target=" + http::percent_encode(only);
  if (!change.is_null()) {
    request.method = "POST";
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(change);
  }
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session, target, std::move(request), Duration::seconds(30)));
  const json::Value page = json::parse(answer.body).value_or({});
  if (answer.status != 200) {
    return Error{answer.status == 409   ? ErrorCode::busy
                 : answer.status == 503 ? ErrorCode::unreachable
                                        : ErrorCode::io,
                 message_of(answer)};
  }
  return page["replicated"];
}

bool may_pass(const Result<json::Value>& answer) {
  return !answer &&
         (answer.error().code == ErrorCode::busy || answer.error().code == ErrorCode::unreachable);
}

std::string state_in_words(const json::Value& row) {
  const std::string_view message = row["message"].as_string();
  return http::printable(
      fmt::format("{}{}{}", row["state"].as_string(), message.empty() ? "" : ": ", message));
}

bool has_taken_effect(const json::Value& request, const json::Value& row) {
  if (request["repair"].as_bool()) {
    return row["differing_kib"].as_int() == 0 && !row["repairing"].as_bool() &&
           !row["file_errors"].as_bool();
  }
  if (request["promote"].is_string()) {
    return row["primary_id"] == request["promote"] && row["mounted"].as_bool();
  }
  return request["replicate"].as_bool() ? row["redundant"].as_bool()
                                        : row["state"].as_string() == "Deleting";
}

}  // namespace

Result<json::Value> list_replicated(Session& session, const Target& target,
                                    const std::string& only) {
  return call_replicated(session, target, only, {});
}

void print_replicated(const json::Value& rows) {
  std::vector<std::vector<std::string>> lines = {
      {"REPLICATED", "ID", "PRIMARY", "STANDBY", "CAPACITY", "STATE"}};
  for (const json::Value& row : rows.items()) {
    const auto text = [&row](const char* name) { return http::printable(row[name].as_string()); };
    for (const json::Value& volume : row["volumes"].items()) {
      lines.push_back({std::string(volume.as_string()), text("id"), text("primary"),
                       text("standby"), fmt::format("{} MiB", row["size_mib"].as_int()),
                       state_in_words(row)});
    }
  }
  if (lines.size() > 1) {
    stdio::print("\n{}", table(lines));
  }
  for (const json::Value& row : rows.items()) {
    const std::string id = http::printable(row["id"].as_string());
    if (row["comparing"].as_bool()) {
      stdio::println(" {}: the copies are being compared", id);
    } else if (const std::int64_t at = row["compared_at_ms"].as_int(); at != 0) {
      stdio::println(" {}: the copies were last compared at {}; {} KiB differ", id,
                     text::utc_seconds({at}), row["differing_kib"].as_int());
    }
  }
}

Status repair_if_damaged(Session& session, const Target& target, const std::string& app) {
  const json::Value rows = list_replicated(session, target, app).value_or({});
  for (const json::Value& row : rows.items()) {
    if (row["file_errors"].as_bool()) {
      SYNOD_TRY(change_replication(
          session, target, json::Value::object({{"target", row["id"]}, {"repair", true}}), {}));
    }
  }
  return {};
}

Status change_replication(Session& session, const Target& target, const json::Value& request,
                          Duration limit) {
  const std::string name(request["target"].as_string());
  Waiting waiting(session, limit);
  Result<json::Value> begun = call_replicated(session, target, name, request);
  while (may_pass(begun) && waiting.goes_on()) {
    waiting.tell(name, "busy", begun.error().message);
    begun = call_replicated(session, target, name, request);
  }
  SYNOD_TRY_ASSIGN(const json::Value affected, std::move(begun));
  for (json::Value row : affected.items()) {
    const std::string id(row["id"].as_string());
    const bool was_deleted = row["deleted"].as_bool();
    while (!was_deleted && !has_taken_effect(request, row)) {
      const std::string state(row["state"].as_string());
      if (row["deleted"].as_bool() ||
          (request["replicate"].as_bool() && (state == "Failed" || state == "Full")) ||
          (state == "Damaged" && (request["replicate"].as_bool() || request["repair"].as_bool()))) {
        return Error{ErrorCode::io, name + ": " + state_in_words(row)};
      }
      if (request["replicate"] == json::Value(false) && !row["ending"].as_bool()) {
        return Error{ErrorCode::io, name + " stays replicated, because the local copy failed: " +
                                        http::printable(row["export_failure"].as_string())};
      }
      waiting.tell(name, state, state_in_words(row));
      if (!waiting.goes_on()) {
        return Error{ErrorCode::timed_out, "the change continues; see `synod volume ls`"};
      }
      if (auto rows = call_replicated(session, target, id, {}); !may_pass(rows)) {
        SYNOD_TRY_ASSIGN(const json::Value now, std::move(rows));
        row = now.items().empty() ? json::Value::object({{"state", "Deleting"}, {"deleted", true}})
                                  : now.items().front();
      }
    }
    if (request["replicate"] == json::Value(false)) {
      stdio::println(" {} is no longer replicated", name);
    } else if (!was_deleted) {
      stdio::println(" {}", http::printable(fmt::format(
                                "{}: the primary copy is on {}, and the standby on {}", name,
                                row["primary"].as_string(), row["standby"].as_string())));
      if ((row["redundant"].as_bool() || row["state"].as_string() == "Damaged") &&
          !row["message"].as_string().empty()) {
        stdio::println(" {}", state_in_words(row));
      }
    }
  }
  return {};
}

}  // namespace synod::cli
