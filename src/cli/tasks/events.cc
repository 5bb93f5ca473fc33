// `synod events`: the cluster's history, as the console shows it.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/client/named.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

class EventReader {
 public:
  EventReader(Session& session, const Target& target, std::string name)
      : session_(session), target_(target), name_(std::move(name)) {}

  // The last `count` of those that no earlier call has passed, the oldest first.
  Result<std::vector<Json>> read(std::size_t count) {
    // The master and the app scheduler have clocks of their own.
    constexpr std::int64_t overlap_ms = 10'000;
    const std::int64_t floor = seen_.empty() ? 0 : seen_.rbegin()->first - overlap_ms;
    std::set<Key> fresh;
    std::vector<Json> events;
    std::uint64_t before = 0;
    do {
      SYNOD_TRY_ASSIGN(const Json page,
                       ask_master(session_, target_,
                                  fmt::format("/synod/v1/history?limit=100&before={}&text={}",
                                              before, http::percent_encode(name_))));
      before = page["next"].as_unsigned();
      for (const Json& event : page["events"].items()) {
        const Key key(event["at_ms"].as_int(), event["text"].as_string());
        if (key.first < floor || (events.size() >= count && !fresh.empty() &&
                                  key.first < fresh.rbegin()->first - overlap_ms)) {
          before = 0;
        } else if (!seen_.contains(key) && fresh.insert(key).second && events.size() < count &&
                   is_about_name(event)) {
          events.push_back(event);
        }
      }
    } while (before != 0);
    seen_.merge(fresh);
    seen_.erase(seen_.begin(), seen_.lower_bound({floor, ""}));
    std::ranges::reverse(events);
    return events;
  }

 private:
  using Key = std::pair<std::int64_t, std::string>;

  bool is_about_name(const Json& event) const {
    const Json& subject = event["subject"];
    return name_.empty() || subject["name"].as_string() == name_ ||
           subject["id"].as_string() == name_ || subject["id"].as_string().starts_with(name_ + "/");
  }

  Session& session_;
  const Target& target_;
  const std::string name_;
  std::set<Key> seen_;
};

std::string event_line(const Json& event) {
  const std::string_view consequence = event["consequence"].as_string();
  return fmt::format("{:%FT%TZ}  {}{}{}", fmt::gmtime(event["at_ms"].as_int() / 1000),
                     event["text"].as_string(), consequence.empty() ? "" : "; ", consequence);
}

}  // namespace

int events_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  bool follows = false;
  std::int64_t tail = 50;
  std::vector<std::string> names;
  Flags flags("events");
  add_target_flags(flags, &options);
  flags.toggle("follow,-f", &follows, "keep printing new events");
  flags.number("tail", &tail, "how many past events to print");
  flags.rest("NAME", &names, "only those of this app, instance, namespace or node");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.size() > 1 || tail < 0) {
    return fail("events",
                Error{ErrorCode::invalid_argument,
                      tail < 0 ? "--tail cannot be negative" : "expected at most one NAME"});
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("events", target.error());
  }
  EventReader reader(session, *target, names.empty() ? "" : plain_name(names.front()));
  auto count = static_cast<std::size_t>(tail);
  do {
    auto events = reader.read(count);
    if (!events && (count != SIZE_MAX || events.error().code == ErrorCode::permission_denied)) {
      return fail("events", events.error());
    }
    if (events && events->empty() && !names.empty() && !follows && tail != 0) {
      stdio::println(stderr, "synod events: there are no events about \"{}\"; check the name",
                     names.front());
    }
    for (const Json& event : std::move(events).value_or({})) {
      stdio::println("{}", options.output == "json" ? json::to_string(event) : event_line(event));
    }
    count = SIZE_MAX;
  } while (follows && std::fflush(stdout) == 0 && session.wait(Duration::seconds(1)));
  return exit_success;
}

}  // namespace synod::cli
