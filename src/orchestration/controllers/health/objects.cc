#include "orchestration/controllers/health/objects.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/master/views/health.h"
#include "orchestration/master/views/overview_rows.h"
#include "orchestration/master/views/visible.h"
#include "platform/base/text/utc.h"

namespace synod::health {
namespace {

using conditions::Object;
using Json = json::Value;
using Rows = Json::Array;

std::string field(const Json& row, const char* name) { return std::string(row[name].as_string()); }

Rows scheduler_rows(const Json& listed, const master::Moment& /*moment*/) {
  return listed["objects"].items();
}

Rows node_rows(const Json& /*listed*/, const master::Moment& moment) {
  Rows rows;
  for (const auto& [key, text] :
       master::OverviewRows(*moment.picture->view, *moment.reports).agents()) {
    const Json agent = json::parse(text).value_or({});
    Object node{field(agent, "name"), "", field(agent, "state"), field(agent, "version")};
    for (const auto& [name, value] : agent["attributes"].members()) {
      node.labels[name] = value.as_string();
    }
    rows.push_back(to_json(node));
  }
  return rows;
}

Rows volume_rows(const Json& listed, const master::Moment& /*moment*/) {
  Rows rows;
  for (const VolumeHome& one : volume_homes(listed)) {
    Object volume{one.instance, "/" + one.app, "Pending", "", {}, {"app/" + one.app}};
    if (!one.agent_id.empty()) {
      volume.state = one.is_in_use ? "InUse" : "Idle";
      volume.summary = "on " + one.node;
      volume.references.push_back("node/" + one.node);
    }
    rows.push_back(to_json(volume));
  }
  return rows;
}

Rows backup_rows(const Json& status, const master::Moment& /*moment*/) {
  Rows rows;
  const auto add = [&rows](const std::string& path, const Json& item) {
    const WallTime at{item["last_backup_at_ms"].as_int()};
    Object backup{path, path, "Failing", field(item, "problem")};
    if (backup.summary.empty()) {
      backup.state = at == WallTime() ? "Pending" : "Saved";
      backup.summary = at == WallTime() ? "" : "at " + text::utc_seconds(at);
    }
    backup.references.assign(path == "/" ? 0 : 1, "app" + path);
    rows.push_back(to_json(backup));
  };
  if (status["enabled"].as_bool()) {
    add("/", status["cluster"]);
    for (const Json& app : status["apps"].items()) {
      add(field(app, "id"), app);
    }
  }
  return rows;
}

Rows operation_rows(const Json& listed, const master::Moment& /*moment*/) {
  Rows rows;
  for (const Json& one : listed["operations"].items()) {
    const std::string reason = field(one, field(one, "failure").empty() ? "waits_for" : "failure");
    rows.push_back(
        to_json(Object{field(one, "id"),
                       field(one, "path"),
                       field(one, "state"),
                       fmt::format("{} of {}: {}{}{}", field(one, "kind"), field(one, "target"),
                                   field(one, "step"), reason.empty() ? "" : "; ", reason),
                       {{"kind", field(one, "kind")}, {"by", field(one, "by")}}}));
  }
  return rows;
}

Rows condition_rows(const Json& /*listed*/, const master::Moment& moment) {
  Rows rows;
  for (const auto& one : conditions::most_urgent(master::conditions_of(moment), SIZE_MAX)) {
    Object row{one.code,
               one.path,
               name_of(one.severity),
               one.cause,
               {{"severity", name_of(one.severity)}, {"kind", one.kind}},
               {},
               {one}};
    row.references.assign(one.object.empty() || one.kind == "cluster" ? 0 : 1,
                          one.kind + "/" + one.object);
    rows.push_back(to_json(row));
  }
  return rows;
}

struct Kind {
  std::string_view name;
  Rows (*rows)(const Json&, const master::Moment&);
  void (Sources::*source)(const std::string&, const Sources::Done&) = nullptr;
  const char* route = "";
  access::Right right = access::Right::see;  // as the kind's own routes demand
};

constexpr Kind kinds[] = {
    {"condition", condition_rows},
    {"node", node_rows},
    {"app", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/app"},
    {"job", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/job"},
    {"project", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/project",
     access::Right::read},
    {"route", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/route"},
    {"certificate", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/certificate"},
    {"ensemble", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/ensemble"},
    {"replica", scheduler_rows, &Sources::of_scheduler, "/synod/v1/objects/replica"},
    {"volume", volume_rows, &Sources::of_scheduler, "/synod/v1/volumes", access::Right::read},
    {"backup", backup_rows, &Sources::of_master, "/synod/v1/backups", access::Right::read},
    {"operation", operation_rows, &Sources::of_master, "/synod/v1/operations"},
};

http::Response listing(const Kind& kind, const Json& listed, const master::Moment& whole,
                       const access::Pass& pass, const std::string& selector,
                       const std::string& only) {
  const master::Moment moment = master::as_seen(pass, whole);
  std::map<std::string, conditions::Conditions> by_object;
  for (const auto& one : master::conditions_of(moment)) {
    if (one.kind == kind.name) {
      by_object[one.object].push_back(one);
    }
  }
  Json rows = Json::array();
  for (Json& row : kind.rows(listed, moment)) {
    const std::string path = field(row, "path");
    // These come from the definition.
    if (kind.rows == scheduler_rows && !pass.may(access::Right::read, path)) {
      row.set("labels", Json::object()).set("references", Json::array());
    }
    if (const auto found = by_object.find(field(row, "name")); found != by_object.end()) {
      row.set("conditions", to_json(found->second));
    }
    if ((only.empty() || only == field(row, "name")) &&
        (path.empty() || pass.may(kind.right, path)) &&
        conditions::selects(selector, row["labels"])) {
      rows.push(std::move(row));
    }
  }
  return http::json_response(
      200, json::to_string(Json::object({{"kind", kind.name}, {"objects", std::move(rows)}})));
}

}  // namespace

void serve_objects(const master::ExtensionHost& host, Sources& sources) {
  const auto list = [&host, &sources](const http::Request& request, http::Responder to) {
    std::string_view name = request.params.at("kind");
    name.remove_suffix(name.ends_with('s') ? 1 : 0);
    const auto* const kind = std::ranges::find(kinds, name, &Kind::name);
    const std::string selector =
        request.query.contains("selector") ? request.query.at("selector") : "";
    const std::string only = request.query.contains("name") ? request.query.at("name") : "";
    if (kind == std::end(kinds)) {
      std::string known;
      for (const Kind& one : kinds) {
        known += fmt::format("{}{}s", known.empty() ? "" : ", ", one.name);
      }
      return to.respond(http::error_response(400, "the kinds are " + known));
    }
    if (!conditions::is_selector(selector)) {
      return to.respond(http::error_response(400, "a selector has the form a=b,c!=d,e,!f"));
    }
    const Sources::Done answer = [&host, kind, selector, only, pass = request.pass,
                                  reply =
                                      nodes::reply_to(std::move(to))](const Result<Json>& listed) {
      if (!listed && listed.error().code != ErrorCode::not_found) {
        return reply(http::error_response(503, listed.error().message));
      }
      host.assess([=](const master::Moment& moment) {
        reply(listing(*kind, listed ? *listed : Json(), moment, pass, selector, only));
      });
    };
    const std::string query =
        kind->rows == scheduler_rows && !only.empty() ? "?name=" + http::percent_encode(only) : "";
    kind->source == nullptr ? answer(Json()) : (sources.*kind->source)(kind->route + query, answer);
  };
  host.router.add("GET", "/synod/v1/objects/{kind}", {access::Right::see, access::Where::behind},
                  host.relayed_to_leader(list));
}

}  // namespace synod::health
