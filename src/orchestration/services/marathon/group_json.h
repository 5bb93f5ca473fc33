// Groups as Marathon's JSON has them.
//
// Source   Marathon 1.10: GroupConversion.scala, GroupsResource.scala.
// Threads  plain functions.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/marathon/reach.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/base/bytes.h"
#include "platform/json/value.h"

namespace synod::services {

// Whether there is one: it was made for itself, or holds an app.
bool is_group(const core::Core& core, const std::string& name);
// Nor is there one for those who see nothing in it, nor may see it itself.
bool is_group(const core::Core& core, const std::string& name, Reach& reach);
// When something that they see changed within the group, the newest first.
std::vector<std::int64_t> versions_of(const core::Core& core, const std::string& name,
                                      Reach& reach);

using AppText = std::function<std::string(const core::Core::Entry&)>;

// The group as JSON text, an app at a time. An app is told of as it is when its turn comes, and
// once; one that comes or goes meanwhile may be missing.
class GroupText {
 public:
  // `parts`: "apps", "groups"; what is not asked for is left out.
  GroupText(const core::Core& core, const std::string& name, AppText app,
            std::vector<std::string> parts, Reach reach);

  // False: that was the last.
  bool add_more(Bytes& text);

 private:
  struct Open {
    std::string name;
    enum class Next { id, apps, groups, end } next = Next::id;
    std::string last = {};                // app that was told
    std::vector<std::string> below = {};  // groups that are still to be told, the last first
    bool is_first = true;                 // in the list that is open
  };
  bool add_app(Open& group, Bytes& text);
  bool add_group(Open& group, Bytes& text);
  void add_end(const std::string& name, Bytes& text);

  const core::Core& core_;
  AppText app_;
  std::vector<std::string> parts_;
  Reach reach_;
  std::vector<Open> open_;  // the innermost last
};

// The same as it was; of its apps and groups only what is still known.
json::Value past_group_view(const core::Core& core, const std::string& name, std::int64_t at_ms,
                            Reach& reach);

// Apps of a group that is sent take longer to read than all else of it.
struct ReadApp {
  core::App app;
  Faults faults;
};
// Where they are, each with the name of the group that holds it. `json` outlives that.
std::vector<std::pair<std::string, const json::Value*>> apps_sent(const std::string& name,
                                                                  const json::Value& json);
ReadApp read_app(const std::string& group, const json::Value& json);

// The change that makes the group what the JSON says. A list that is given is whole: what it leaves
// out is taken down; one that is absent stays. `read`: apps that have been read.
core::Deploy group_change(const core::Core& core, const std::string& name, const json::Value& json,
                          Faults* faults, std::map<const json::Value*, ReadApp> read = {});

// The group and all within are taken down.
core::Deploy group_removal(const core::Core& core, const std::string& name);

}  // namespace synod::services
