// The notices of `synod status` about tasks that have more on their machines than they should.
//
// Threads  plain functions of what does not change.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/master/views/notices.h"

namespace synod::master {

// Whom the tasks of each top folder run as: what it keeps when access control is turned on.
std::map<std::string, std::string> users_now(const core::View& view);

// Namespaces that run as root, and tasks that still may.
std::vector<Notice> task_notices(const NoticeFacts& facts);

}  // namespace synod::master
