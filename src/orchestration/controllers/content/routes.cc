#include "orchestration/controllers/content/routes.h"

#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"

namespace synod::content {
namespace {

using services::query_of;
using services::refusal;
using Answers = std::vector<Result<Bytes>>;

// Each holds a few copies of its chunk.
constexpr int uploads_max = 8;
constexpr int uploads_of_namespace_max = 3;
constexpr Duration seed_check_timeout = Duration::seconds(110);

// Calls `done` with the answers once it has been called `count` times.
Keeper::Answered gather(std::size_t count, const std::function<void(const Answers&)>& done) {
  return [count, done, answers = std::make_shared<Answers>()](Result<Bytes> answer) {
    answers->push_back(std::move(answer));
    if (answers->size() == count) {
      done(*answers);
    }
  };
}

http::Response upload_response(const Answers& answers) {
  std::set<std::string> missing;
  for (const Result<Bytes>& answer : answers) {
    if (!answer) {
      return is_senders_fault(answer.error())
                 ? refusal(answer.error().code == ErrorCode::too_large ? 413 : 400,
                           answer.error().message)
                 : refusal(409, "An agent could not store it: " + answer.error().message);
    }
    for (const std::string_view chunk : text::fields(*answer, "\n")) {
      missing.emplace(chunk);
    }
  }
  return services::answer(
      200, json::Value::object({{"missing", json::Value::Array(missing.begin(), missing.end())},
                                {"copies", static_cast<std::uint64_t>(answers.size())}}));
}

http::Response seed_response(const Answers& answers, const json::Value::Array& agents) {
  std::string state = answers.empty() ? "new" : "unchanged";
  std::string sum;
  std::string files;
  for (const Result<Bytes>& answer : answers) {
    const auto words = text::to_strings(text::fields(answer ? *answer : "unknown", "\n"));
    state = !words.empty() && (state == "unchanged" || words[0] == "unknown") ? words[0] : state;
    sum = words.size() > 1 ? words[1] : sum;
    files = words.size() > 2 ? words[2] : files;
  }
  return services::answer(
      200,
      json::Value::object({{"state", state}, {"sum", sum}, {"files", files}, {"agents", agents}}));
}

class ContentRoutes {
 public:
  ContentRoutes(Keeper& keeper, const volumes::Catalog& catalog, std::uint64_t quota)
      : keeper_(keeper), catalog_(catalog), quota_(quota) {}

  void upload(const std::string& group, http::Request request, http::Responder responder) {
    const Reference object{namespace_of(group), request.params["digest"]};
    const std::string chunk = request.params["chunk"];
    if (!parse_reference(object.text()) || (!chunk.empty() && !is_digest(chunk))) {
      return responder.respond(refusal(400, "The group or a digest is not valid"));
    }
    if (uploads_.size() >= uploads_max ||
        uploads_.count(object.name_space) >= uploads_of_namespace_max) {
      return responder.respond(refusal(429, "Too many uploads are under way"));
    }
    const auto respond =
        [this, slot = uploads_.insert(object.name_space),
         to = std::make_shared<http::Responder>(std::move(responder))](http::Response response) {
          uploads_.erase(slot);
          to->respond(std::move(response));
        };
    const auto send = [this, object, chunk, respond, body = std::move(request.body)] {
      const std::vector<std::string> homes = homes_of(object, keeper_.nodes());
      if (homes.empty()) {
        return respond(refusal(
            409, "No agent can store it: each is unreachable, drained or short of disk space"));
      }
      const auto answered =
          gather(homes.size(), [respond](const Answers& all) { respond(upload_response(all)); });
      for (const std::string& agent : homes) {
        keeper_.put(agent, object, chunk, body, quota_, answered);
      }
    };
    // A new leader knows no node yet.
    chunk.empty() || homes_of(object, keeper_.nodes()).empty() ? keeper_.refresh(send) : send();
  }

  // PUT first records `sum` as the seed of a volume that has just been replaced with those files.
  void tell_of_volume(const std::string& group, http::Request request, http::Responder responder) {
    volumes::Catalog::Found copies = catalog_.named(request.params["name"]);
    std::erase_if(copies, [&group](const volumes::Volume* one) {
      return !one->is_live() || !volumes::is_visible(*one, group + "/service");
    });
    if (copies.empty()) {
      return responder.respond(seed_response({}, {}));
    }
    json::Value::Array agents;
    for (const volumes::Volume* one : copies) {
      agents.emplace_back(one->node.id);
    }
    const auto answered = gather(
        copies.size(), [agents, to = std::make_shared<http::Responder>(std::move(responder))](
                           const Answers& all) { to->respond(seed_response(all, agents)); });
    const bool records = request.method == "PUT";
    const std::string sum = records ? "&sum=" + http::percent_encode(query_of(request, "sum")) : "";
    for (const volumes::Volume* one : copies) {
      if (catalog_.is_reachable(one->node.id)) {
        keeper_.ask(one->node.id, records ? "PUT" : "GET",
                    "?volume=" + http::percent_encode(one->name) + sum, {}, answered,
                    seed_check_timeout);
      } else {
        answered(Error{ErrorCode::unreachable, ""});
      }
    }
  }

  // The body lists, by the name of a service in the group, the objects of its next version.
  // `stops` names the services that the caller is about to stop and start again, and `suspends`
  // those that keep their resources meanwhile.
  void deliver(const std::string& group, http::Request request, http::Responder responder) {
    constexpr std::size_t body_size_max = 1 << 20;
    const Bytes body = std::move(request.body);
    const auto asked = json::parse(body, {.size_bytes_max = body_size_max});
    if (!asked || !asked->is_object() || group == "/") {
      return responder.respond(refusal(400, "The group or the body is not valid"));
    }
    keeper_.refresh([this, group, asked = *asked, stops = query_of(request, "stops"),
                     suspends = query_of(request, "suspends"),
                     to = std::make_shared<http::Responder>(std::move(responder))] {
      const std::string prefix = group.substr(1) + "/";
      if (const Status can = check_stops(prefix, stops, suspends); !can) {
        return to->respond(refusal(409, can.error().message));
      }
      Deliveries all;
      for (const auto& [name, objects] : asked.members()) {
        all[prefix + name] = references_in(json::to_string(objects), namespace_of(group));
      }
      bool have_arrived = true;
      for (const auto& [app, objects] : all) {
        const auto arrived = keeper_.deliver(app, all);
        if (!arrived) {
          return to->respond(refusal(409, arrived.error().message));
        }
        have_arrived = have_arrived && *arrived;
      }
      to->respond(services::answer(200, json::Value::object({{"done", have_arrived}})));
    });
  }

  void list(const http::Request&, http::Responder responder) {
    keeper_.refresh([this, to = std::make_shared<http::Responder>(std::move(responder))] {
      json::Value copies = json::Value::object();
      for (const Reference& object : keeper_.named_objects()) {
        copies.append_member(object.text(), static_cast<std::uint64_t>(holders_of(object).size()));
      }
      to->respond(services::answer(200, json::Value::object({{"copies", copies}})));
    });
  }

  void download(const http::Request& request, http::Responder responder) {
    const Reference object{namespace_of(query_of(request, "group")), request.params.at("digest")};
    read_from(holders_of(object),
              "?object=" + http::percent_encode(object.text()) +
                  "&chunk=" + http::percent_encode(query_of(request, "chunk")),
              std::make_shared<http::Responder>(std::move(responder)));
  }

 private:
  Status check_stops(const std::string& prefix, const std::string& stops,
                     const std::string& suspends) const {
    for (const std::string_view name : text::fields(suspends, ",")) {
      SYNOD_TRY(keeper_.check_can_restart(prefix + std::string(name)));
    }
    std::set<std::string> stopped;
    for (const std::string_view name : text::fields(stops, ",")) {
      SYNOD_TRY(keeper_.check_can_restart(*stopped.insert(prefix + std::string(name)).first));
    }
    SYNOD_TRY(stopped.empty() ? Status() : keeper_.check_quotas_allow_restart(stopped));
    return keeper_.check_nobody_waits_for(stopped);
  }

  std::vector<std::string> holders_of(const Reference& object) const {
    std::vector<std::string> agents;
    for (const auto& [id, node] : keeper_.nodes()) {
      if (node.answers && node.objects.contains(object)) {
        agents.push_back(id);
      }
    }
    return agents;
  }

  void read_from(std::vector<std::string> agents, const std::string& query,
                 const std::shared_ptr<http::Responder>& to) {
    if (agents.empty()) {
      return to->respond(refusal(409, "No agent that answers has it"));
    }
    const std::string agent = std::move(agents.back());
    agents.pop_back();
    keeper_.ask(agent, "GET", query, {}, [this, agents, query, to](Result<Bytes> data) {
      data ? to->respond({200, {{"Content-Type", "application/octet-stream"}}, *std::move(data)})
           : read_from(agents, query, to);
    });
  }

  Keeper& keeper_;
  const volumes::Catalog& catalog_;
  const std::uint64_t quota_;
  std::multiset<std::string> uploads_;  // their namespaces
};

}  // namespace

void serve_content(http::Router& router, const operations::FindLeader& find, Keeper& keeper,
                   const volumes::Catalog& catalog, std::uint64_t quota) {
  using access::Right;
  const auto routes = std::make_shared<ContentRoutes>(keeper, catalog, quota);
  const auto on = [&](const char* method, const char* path, Right right, auto work) {
    const auto handler = [routes, right, work](http::Request request, http::Responder responder) {
      const std::string group = access::place_of_app(query_of(request, "group"));
      if (auto no = services::forbidden(request.pass, right, group)) {
        return responder.respond(*std::move(no));
      }
      std::invoke(work, *routes, group, std::move(request), std::move(responder));
    };
    router.add(method, path, {right, access::Where::behind},
               operations::leader_route(find, handler));
  };
  constexpr char chunks[] = "/synod/v1/content/objects/{digest}/chunks/{chunk}";
  on("PUT", "/synod/v1/content/objects/{digest}", Right::change, &ContentRoutes::upload);
  on("PUT", chunks, Right::change, &ContentRoutes::upload);
  router.describe("PUT", chunks, http::read_only);  // the audit log has their object
  constexpr char deliveries[] = "/synod/v1/content/deliveries";
  on("POST", deliveries, Right::change, &ContentRoutes::deliver);
  router.describe("POST", deliveries, http::read_only);  // it is polled
  on("GET", "/synod/v1/content/volumes/{name}", Right::read, &ContentRoutes::tell_of_volume);
  on("PUT", "/synod/v1/content/volumes/{name}", Right::change, &ContentRoutes::tell_of_volume);
  router.add("GET", "/synod/v1/content/objects", {Right::own, access::Where::root},
             operations::leader_route(find, std::bind_front(&ContentRoutes::list, routes)));
  router.add("GET", "/synod/v1/content/objects/{digest}", {Right::own, access::Where::root},
             operations::leader_route(find, std::bind_front(&ContentRoutes::download, routes)));
}

}  // namespace synod::content
