// Each master reports the security steps that remain for itself, the leader also the cluster's.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/views/notices.h"

namespace synod::master {

void ApiServer::add_extensions(const rights::Secrets::Read& read,
                               const operations::LeaderSession& session) {
  const auto look = [this](const std::function<void(std::shared_ptr<const Picture>)>& then) {
    with_exact_picture([this, then] { then(picture_); });
  };
  const auto obey = [this](core::EventBody order, std::function<void(Answer)> done) {
    const Exchange exchange(++exchanges_made_);
    extensions_.await(exchange, std::move(done));
    if (!tell(OperatorCall{exchange, std::move(order)})) {
      on(Answer{exchange, 503, "The master is overloaded"});
    }
  };
  const auto post = [this](const std::string& path, Bytes body, AppsRows::Answered done) {
    const auto why = why_not_ask_apps();
    why ? done(Error{ErrorCode::unreachable, why->text})
        : apps_rows_.ask(*apps_leader_, path, std::move(done), std::move(body));
  };
  const auto assess = [this](const std::function<void(const Moment&)>& then) {
    with_app_health(Duration::millis(250),
                    [=, this] { with_picture([=, this] { then(moment()); }); });
  };
  extensions_.make(
      options_, reports_,
      {lane_, router_, std::bind_front(&ApiServer::to_leader, this), read,
       std::bind_front(&rights::Api::revoke_certificates, &rights_),
       std::bind_front(&ApiServer::by_way_to_leader, this),
       [this] { return leader_status_.role == LeaderStatus::Role::leading && is_fresh(); }, look,
       obey, post, session, assess});
  notice_sources_.emplace_back(std::bind_front(&Extensions::notices, &extensions_));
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
      notices.append_range(some);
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
