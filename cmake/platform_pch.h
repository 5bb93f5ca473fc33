// Our own most used headers, for the builds that compile a folder as one unit. The quick build
// leaves them out, so that a change to one of them rebuilds only its users.
#pragma once

#include "coordination/zkclient/client.h"
#include "orchestration/resources/resources.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "platform/base/text/strings.h"
#include "platform/http/client.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::precompiled {

// Never called. The templates that it uses are instantiated here, and not again in each unit.
inline Result<json::Value> instantiate(const std::string& text, std::string_view view) {
  std::vector<std::string> list{fmt::format("{}{}{}{}", text, view, text.c_str(), 'c')};
  list.push_back(fmt::format("{}{}{}{}{}{}", 0, 0U, 0L, 0UL, 0.0, fmt::join(list, "")));
  std::map<std::string, std::string> map{{text, text}};
  map[text] = Result<std::string>(text).value_or("");
  std::set<std::string> set(list.begin(), list.end());
  set.insert(text);
  json::Value value;
  value = json::parse(text).value_or({});
  return value;
}

}  // namespace synod::precompiled
