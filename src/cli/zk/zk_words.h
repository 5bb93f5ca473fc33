// What `synod zk` prints of answers: JSON, and sentences for what a server refuses.
#pragma once

#include <string>

#include "coordination/zkclient/client.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::cli {

json::Value to_json(const zkwire::Stat& stat);
// `data` of a node that is written as JSON: text as it is; bytes that are none as `data_base64`,
// and `data` is null.
void add_data(json::Value& node, const Bytes& data);
// Of a request about `path`.
Error to_error(const zkclient::Failure& failure, const std::string& path);
// "data changed".
const char* word_for(zkwire::EventType type);

}  // namespace synod::cli
