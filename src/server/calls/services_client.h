// The service scheduler as commands see it (docs/formats/cluster-view.md, /synod/v1/services).
#pragma once

#include <string>

#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// GET /synod/v1/services of whoever leads; `app` empty: all.
Result<json::Value> ask_services(Session& session, const Target& target, const std::string& app);
// All apps, with empty `tasks`.
Result<json::Value> ask_app_summaries(Session& session, const Target& target);

// One app's entry with `now_at_ms` added; not_found if it is not wanted (any more).
Result<json::Value> find_app(Session& session, const Target& target, const std::string& app);

// The app's definition as of `version`, which is a time.
Result<json::Value> read_app_version(Session& session, const Target& target,
                                     const std::string& name, std::string_view version);

// Of one app's entry: without the places whose volumes alone are kept.
std::int64_t count_of_tasks(const json::Value& app);

// Any request to the scheduler, redirects followed. The answer's status is not judged.
Result<http::Response> call_services(Session& session, const Target& target, http::Request request,
                                     Duration timeout = Duration::seconds(5));

// /synod/v1/plan/loss. `lost`: a node or zone; "": each node in turn.
Result<json::Value> ask_about_loss(Session& session, const Target& target, const std::string& lost);

// /synod/v1/rebalance.
Result<json::Value> ask_rebalancer(Session& session, const Target& target, const char* method,
                                   const std::string& query = "", const json::Value& body = {});

// What a refusal says, with the fields that are wrong. `sent`: the body, where it was JSON.
std::string message_of(const http::Response& response, const json::Value& sent = {});

// Why instances of the app wait for an offer, in words; empty if none waits.
std::string why_waiting(Session& session, const Target& target, const json::Value& app);

// The value of a Warning field: what a change does not do as its author may believe.
void print_warning_field(std::string_view value);

}  // namespace synod::cli
