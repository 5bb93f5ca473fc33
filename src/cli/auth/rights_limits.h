// `synod rights limit`: what the tasks of a folder may be on the machines that run them.
#pragma once

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// "limit /shop run_as=shop-user host_paths=/srv/shop:ro" as the masters read it.
Result<json::Value> limits_of_words(const std::vector<std::string>& words);
int set_limits(Session& session, const Target& target, const std::vector<std::string>& words,
               bool as_json);
// Those of an answer to GET /synod/v1/rights; nothing if there are none.
void print_limits(const json::Value& answer);
// Apps and jobs that run, or are wanted, and would be refused with rights on.
void print_beyond(Session& session, const Target& target, std::FILE* out);
// On standard error: what still runs as root. `token`: one that was just made to ask with, or "".
void print_root_notices(Session& session, const Target& target, const std::string& token);

}  // namespace synod::cli
