// Each master reports the security steps that remain for itself, the leader also the cluster's.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/views/notices.h"

namespace synod::master {

void ApiServer::add_extensions(const rights::Secrets::Read& read) {
  const ExtensionHost host{
      lane_, router_, [this](http::Handler work) { return to_leader(std::move(work)); }, read,
      [this](std::string name, std::int64_t second, std::function<void(Status)> done) {
        rights_.revoke_certificates(std::move(name), second, std::move(done));
      }};
  for (const auto& make : options_.extensions) {
    extensions_.push_back(make(host));
    notice_sources_.emplace_back([extension = extensions_.back().get()](const NoticeFacts& facts) {
      std::vector<Notice> notices;
      if (facts.picture != nullptr) {
        for (const Extension::Warning& one : extension->warnings()) {
          notices.push_back({one.id, one.text, one.step});
        }
      }
      return notices;
    });
  }
}

void ApiServer::tell_notices(const http::Request& request, http::Responder responder) {
  // Weak spots are for operators. Others get an empty list: every `synod status` asks.
  if (!request.pass.sees_everything()) {
    responder.respond(http::json_response(200, notices_page({})));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  const auto answer = [this, to](const Picture* picture, const Reports* reports) {
    const NoticeFacts facts{options_, doors_.book().get(), picture, reports};
    std::vector<Notice> notices;
    for (const auto& source : notice_sources_) {
      const std::vector<Notice> some = source(facts);
      notices.insert(notices.end(), some.begin(), some.end());
    }
    to->respond(http::json_response(200, notices_page(notices)));
  };
  if (leader_status_.role == LeaderStatus::Role::leading) {
    with_picture([this, answer] { answer(picture_.get(), reports_.now().get()); });
  } else {
    answer(nullptr, nullptr);
  }
}

}  // namespace synod::master
