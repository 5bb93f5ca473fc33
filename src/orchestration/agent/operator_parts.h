// What the parts of OperatorApi share. Included by its own files only.
#pragma once

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/io/output_tail.h"
#include "orchestration/agent/node.h"
#include "orchestration/agent/operator_api.h"
#include "orchestration/mesos/v1/agent.pb.h"

namespace synod::agent {

struct OperatorApi::Caller {
  http::Responder responder;
  mesos::Encoding encoding = mesos::Encoding::json;  // of the answer, or of its records
  bool is_answered_at_once = false;                  // else it follows what it has started
  bool is_held_to_task = false;                      // a master has allowed it one task only
  std::string debug_image = {};                      // as in SessionWish
  std::shared_ptr<void> image_hold = {};             // the image stays as long as this does

  void answer(const Response& response) {
    http::Response whole;
    whole.headers.set("Content-Type", mesos::media_type(encoding));
    whole.body = mesos::encode(encoding, response);
    responder.respond(std::move(whole));
  }
  void say(int status, std::string text) {
    responder.respond(http::text_response(status, std::move(text)));
  }
};

struct OperatorApi::Root {
  std::map<std::uint64_t, std::unique_ptr<OutputTail>> tails;
  std::vector<std::pair<bool, Caller>> waiting;  // for its end; true: by the deprecated call
};

}  // namespace synod::agent
