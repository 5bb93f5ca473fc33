#include "orchestration/master/views/part_rows.h"

#include <algorithm>

#include "platform/access/area.h"

namespace synod::master {

namespace {

using access::Right;
using Json = json::Value;

Json without(const Json& object, std::initializer_list<std::string_view> names) {
  Json left = Json::object();
  for (const auto& [name, value] : object.members()) {
    if (!std::ranges::contains(names, name)) {
      left.append_member(name, value);
    }
  }
  return left;
}

// What its tasks printed is not told: in words that name it, neither.
std::string app_without_output(const std::string& row) {
  const auto read = json::parse(row);
  if (!read) {
    return "null";
  }
  Json app = *read;
  app.set("last_words", Json());
  if (const Json* status = read->find("status")) {
    app.set("status", Json(*status).set("last_line", ""));
  }
  if (const Json& why = (*read)["why"]; why.is_object()) {
    // The text may hold output, so it is never shown unless a summary says that it has none.
    if (const Json* summary = why.find("summary"); summary == nullptr) {
      app.set("why", Json(why).set("text", why["kind"]));
    } else if (!summary->as_string().empty()) {
      app.set("why", Json(why).set("text", *summary));
    }
  }
  return json::to_string(app);
}

std::string job_without_definition(const std::string& row) {
  const auto read = json::parse(row);
  if (!read) {
    return "null";
  }
  Json job = (*read)["job"];
  Json run = without(job["run"], {"cmd", "args", "env", "artifacts"});
  if (const Json* docker = run.find("docker")) {
    run.set("docker", without(*docker, {"parameters"}));
  }
  Json whole = *read;
  return json::to_string(whole.set("job", job.set("run", std::move(run))));
}

bool sees_subject(const access::Area& sees, const Json& event) {
  return sees.holds(access::place_of_app(event["subject"]["id"].as_string()));
}

}  // namespace

void AppsSeen::take(const access::Pass& pass, const json::Rows& all, json::Rows& to) {
  const access::Area sees(pass, Right::see);
  const access::Area reads(pass, Right::read);
  const auto take_kind = [&](const char* kind, const auto& place_of, const auto& what_is_left) {
    json::Rows::Texts seen;
    all.each(kind, [&](const std::string& key, const std::string& text, std::uint64_t number) {
      const std::string place = place_of(key);
      if (!sees.holds(place)) {
        return;
      }
      if (reads.holds(place)) {
        seen.emplace(key, text);
        return;
      }
      auto& [of, left] = without_definitions_[kind + ("/" + key)];
      if (of != number) {
        left = what_is_left(text);
        of = number;
      }
      seen.emplace(key, left);
    });
    to.replace(kind, std::move(seen));
  };
  take_kind(
      "apps", [](const std::string& app) { return access::place_of_app(app); }, app_without_output);
  take_kind(
      "jobs", [](const std::string& job) { return access::place_of_job(job); },
      job_without_definition);
  json::Rows::Texts events;
  all.each("app_events", [&](const std::string& key, const std::string& text, std::uint64_t) {
    const auto event = json::parse(text);
    if (event && sees_subject(sees, *event)) {
      events.emplace(key, text);
    }
  });
  to.replace("app_events", std::move(events));
  json::Rows::Texts scheduler;  // whether it leads, and what troubles it
  all.each("scheduler", [&](const std::string& key, const std::string& text, std::uint64_t) {
    scheduler.emplace(key, text);
  });
  to.replace("scheduler", std::move(scheduler));
  std::erase_if(without_definitions_, [&all](const auto& one) {
    const std::size_t slash = one.first.find('/');
    return all.find(one.first.substr(0, slash), one.first.substr(slash + 1)) == nullptr;
  });
}

Json events_seen(const access::Pass& pass, Json page) {
  if (pass.may_everywhere(Right::see)) {
    return page;
  }
  const access::Area sees(pass, Right::see);
  Json seen = Json::array();
  for (const Json& event : page["events"].items()) {
    if (sees_subject(sees, event)) {
      seen.push(event);
    }
  }
  return page.set("events", std::move(seen));
}

}  // namespace synod::master
