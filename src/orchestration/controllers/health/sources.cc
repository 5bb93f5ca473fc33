#include "orchestration/controllers/health/sources.h"

#include "orchestration/operations/local_call.h"

namespace synod::health {
namespace {

Result<json::Value> parse_document(const Bytes& text) {
  return json::parse(text, {.size_bytes_max = text.size(), .values_max = SIZE_MAX});
}

}  // namespace

void Sources::of_master(const std::string& path, const Done& done) {
  if (!router_) {
    router_ = host_.router;
    router_->audit_by(nullptr);
    router_->judge_by(
        [](const http::Request&, const access::Need&) { return access::Pass::to_all(); });
  }
  http::Request request;
  request.target = request.path = path;
  const std::uint64_t number = ++calls_made_;
  calls_[number] = operations::call_locally(
      std::cref(*router_), request, [=, this](const http::Response& answer) {
        host_.lane.after(Duration(), scope_.wrap([=, this] {
          calls_.erase(number);
          done(answer.status == 200
                   ? parse_document(answer.body)
                   : Error{answer.status == 404 ? ErrorCode::not_found : ErrorCode::unreachable,
                           path + " is not available"});
        }));
      });
}

void Sources::of_scheduler(const std::string& path, const Done& done) {
  host_.post_to_apps(path, {}, scope_.wrap([done](const Result<Bytes>& answer) {
    done(answer ? parse_document(*answer)
                : Error{ErrorCode::unreachable,
                        "the app scheduler does not answer: " + answer.error().message});
  }));
}

std::vector<VolumeHome> volume_homes(const json::Value& listed) {
  std::vector<VolumeHome> all;
  for (const json::Value& app : listed["apps"].items()) {
    const std::string name(app["app"].as_string());
    for (const json::Value& home : app["homes"].items()) {
      all.push_back({name, name + "." + std::to_string(home["instance"].as_int()),
                     std::string(home["agent_id"].as_string()),
                     std::string(home["agent"].as_string()), home["has_task"].as_bool()});
    }
  }
  return all;
}

}  // namespace synod::health
