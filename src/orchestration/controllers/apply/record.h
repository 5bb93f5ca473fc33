// An apply as it is requested, stored and shown.
//
// Format  docs/formats/applies.md.
#pragma once

#include <string>

#include "orchestration/controllers/apply/core/decide.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/rights.h"
#include "platform/json/value.h"

namespace synod::applies {

struct Record {
  Apply apply;
  std::string author = {};
  access::Who caller = {};
  std::string canary = {};
  bool pulls = false;
  std::int64_t number = 0;  // higher than that of every earlier one that is kept
  std::int64_t ended_ms = 0;
  json::Value rejection = {};  // {"status", "body"}
  json::Value pruned = json::Value::array();
  // Large steps have a znode of their own, so that progress does not rewrite them.
  bool has_steps_apart = false;
};

const char* to_string(Kind kind);
const char* to_string(State state);

Record record_of_request(const json::Value& body, services::Faults* faults);

Bytes encode(const Record& record);
Bytes encode_steps(const Record& record);
// `steps`: empty unless they are apart.
Result<Record> decode(ByteView text, ByteView steps);

// The paths that it may change.
std::vector<std::string> paths_of(const Apply& apply);

}  // namespace synod::applies
