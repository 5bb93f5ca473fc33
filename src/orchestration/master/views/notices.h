// Security steps that remain for the operator: `GET /synod/v1/notices`, printed by `synod status`.
//
// Source   docs/formats/cluster-view.md.
// Threads  plain functions of what does not change.
#pragma once

#include <string>
#include <vector>

#include "orchestration/master/model/messages.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/views/reports.h"
#include "platform/access/rights.h"

namespace synod::master {

struct Notice {
  std::string id;    // of its kind, for programs: "agent_certificate"
  std::string text;  // what is still open
  std::string step;  // what closes it; commands begin with "synod"
};

struct NoticeFacts {
  const Options& options;
  const access::Book* book = nullptr;  // nullptr: not known yet
  // Only on the leading master, so that what concerns the whole cluster is reported once.
  const Picture* picture = nullptr;
  const Reports* reports = nullptr;
};

// {"notices":[{"id":...,"text":...,"step":...}]}
std::string notices_page(const std::vector<Notice>& notices);

}  // namespace synod::master
