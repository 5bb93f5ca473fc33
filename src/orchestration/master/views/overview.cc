#include "orchestration/master/views/overview.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "orchestration/master/views/history.h"
#include "orchestration/master/views/overview_rows.h"
#include "orchestration/master/views/why.h"
#include "platform/base/text/utc.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

json::Rows::Texts by_key(RowList rows) {
  json::Rows::Texts texts;
  for (auto& [key, row] : rows) {
    texts.insert_or_assign(std::move(key), std::move(row));
  }
  return texts;
}

void write_rows(json::Writer& out, const char* name, const RowList& rows) {
  out.key(name).begin_array();
  for (const auto& [key, row] : rows) {
    out.raw(row);
  }
  out.end_array();
}

void write_span(json::Writer& out, const char* name, const std::optional<Duration>& span) {
  out.key(name);
  if (span) {
    out.integer(span->millis());
  } else {
    out.null();
  }
}

class Overview {
 public:
  Overview(const Picture& picture, const Identity& self,
           const std::vector<CoordinatorView>& coordinators, const Reports& reports,
           const Names& names)
      : picture_(picture),
        view_(*picture.view),
        self_(self),
        coordinators_(coordinators),
        names_(names),
        rows_(view_, reports) {}

  std::string page(WallTime now) const {
    json::Writer out;
    out.begin_object().key("health").raw(health()).field("now_at_ms", now.millis);
    out.key("quorum").raw(quorum());
    write_rows(out, "coordinators", servers());
    out.key("leader").raw(leader());
    write_rows(out, "masters", masters());
    write_rows(out, "agents", rows_.agents());
    write_rows(out, "frameworks", rows_.frameworks());
    write_rows(out, "tasks", rows_.tasks());
    out.key("failover").raw(failover());
    write_rows(out, "events", events());
    return out.end_object().take();
  }

  void rows(json::Rows& to) const {
    to.replace("facts", {{"health", health()},
                         {"quorum", quorum()},
                         {"leader", leader()},
                         {"failover", failover()}});
    to.replace("coordinators", by_key(servers()));
    to.replace("masters", by_key(masters()));
    to.replace("frameworks", by_key(rows_.frameworks()));
    constexpr std::size_t events_max = 100;
    RowList last = events();
    last.erase(last.begin(), last.end() - static_cast<long>(std::min(last.size(), events_max)));
    to.replace("events", by_key(std::move(last)));
  }

 private:
  const std::string& named(const std::string& address) const {
    const auto it = names_.find(address);
    return it == names_.end() ? address : it->second;
  }

  std::size_t alive() const {
    return static_cast<std::size_t>(
        std::count_if(coordinators_.begin(), coordinators_.end(), [](const auto& server) {
          return server.state != "unreachable" && server.state != "electing";
        }));
  }

  // Agents that do not answer, and when what ran there will be started elsewhere.
  std::string silent_agents() const {
    constexpr std::size_t named_max = 3;
    std::size_t silent = 0;
    std::string names;
    WallTime first;
    for (const auto& agent : view_.agents) {
      if (!is_silent(*agent)) {
        continue;
      }
      names += ++silent > named_max ? "" : (silent == 1 ? "" : ", ") + name_of(*agent);
      const WallTime end = agent->given_up_at;
      first = first.millis == 0 || end < first ? end : first;
    }
    if (silent == 0) {
      return "";
    }
    return fmt::format("{} of {} agents {} not answer ({}{}){}", silent, view_.agents.size(),
                       silent == 1 ? "does" : "do", names, silent > named_max ? ", ..." : "",
                       first.millis == 0 ? ""
                                         : ": what ran there starts elsewhere at " +
                                               exact_clock_text(first) + " if that goes on");
  }

  // Where nothing can start, though every agent is there.
  std::string agents_closed() const {
    std::size_t drained = 0;
    std::size_t open = 0;
    for (const auto& agent : view_.agents) {
      drained += agent->drain ? 1 : 0;
      open += agent->drain || is_silent(*agent) || !agent->accepts_tasks ? 0 : 1;
    }
    const std::size_t all = view_.agents.size();
    return open != 0 || drained == 0 ? ""
           : drained < all
               ? fmt::format(
                     "{} of {} agents are drained, and no other takes tasks: nothing can start",
                     drained, all)
           : all == 1 ? "the only agent is drained: nothing can start"
                      : fmt::format("all {} agents are drained: nothing can start", all);
  }

  // Who launches tasks, and replaces those that end: with none of them things look well, and stand.
  std::string schedulers_away() const {
    std::string away;
    bool any = false;
    for (const auto& framework : view_.frameworks) {
      if (framework->state == core::FrameworkView::State::connected) {
        any = true;
      } else {
        away += (away.empty() ? "" : ", ") + framework->info.name;
      }
    }
    if (any || (picture_.is_part && away.empty())) {
      return away.empty() ? "" : "no scheduler is connected for " + away;
    }
    return "no scheduler is connected" + (away.empty() ? "" : " (" + away + ")") +
           ": nothing new starts, and what ends is not replaced";
  }

  std::string health() const {
    std::string trouble;
    auto add = [&trouble](const std::string& text) {
      trouble += (trouble.empty() ? "" : "; ") + text;
    };
    const std::size_t servers = coordinators_.size();
    if (alive() < servers) {
      add(fmt::format("{} of {} coordinators answer{}", alive(), servers,
                      2 * alive() > servers ? "" : ", which is no quorum"));
    }
    if (picture_.registry_trouble) {
      add(fmt::format("the registry has not been written since {} ({})",
                      clock_text(picture_.registry_trouble->since),
                      picture_.registry_trouble->why));
    }
    for (const std::string& text : {silent_agents(), agents_closed()}) {
      if (!text.empty()) {
        add(text);
      }
    }
    if (const std::size_t lost = view_.unreachable.size(); lost != 0) {
      const std::string& name = view_.unreachable.front().name;
      add(lost != 1 ? fmt::format("{} agents are unreachable", lost)
                    : "1 agent is unreachable" + (name.empty() ? "" : " (" + name + ")"));
    }
    if (view_.agents.empty()) {
      add(view_.unreachable.empty() ? "no agent has registered"
                                    : "no agent is left: nothing can start");
    }
    for (const auto& agent : view_.agents) {
      if (!agent->accepts_tasks) {
        add(fmt::format("{} accepts no tasks: {}", name_of(*agent), agent->why_not));
      }
    }
    if (const std::string away = schedulers_away(); !away.empty()) {
      add(away);
    }
    std::string lead =
        fmt::format("{} leads since {}", named(address_of(self_)), clock_text(picture_.elected_at));
    if (picture_.failover) {
      lead += fmt::format(", after {} {}", named(picture_.failover->from),
                          picture_.failover->died ? "ended" : "was silent");
    }
    json::Writer out;
    out.begin_object().field("ok", trouble.empty()).field("trouble", trouble);
    out.field("text",
              trouble.empty() ? "All well. " + lead : "Attention: " + trouble + ". " + lead);
    return out.end_object().take();
  }

  RowList servers() const {
    RowList rows;
    for (const CoordinatorView& server : coordinators_) {
      const std::string address = ports::to_string(server.endpoint);
      json::Writer out;
      out.begin_object()
          .field("address", address)
          .field("name", named(address))
          .field("state", server.state)
          .field("zxid", fmt::format("{:#x}", server.zxid))
          .field("ballot", server.ballot)
          .field("znodes", server.znodes)
          .field("sessions", server.sessions)
          .field("connections", server.connections)
          .field("fsync_p99_ms", server.fsync_p99_ms)
          .field("version", server.version);
      rows.emplace_back(address, out.end_object().take());
    }
    return rows;
  }

  std::string quorum() const {
    const CoordinatorView none;
    const CoordinatorView* leader = &none;
    std::uint64_t sessions = 0;
    for (const auto& server : coordinators_) {
      if (server.state == "leader" || server.state == "standalone") {
        leader = &server;
      }
      sessions = std::max(sessions, server.sessions);
    }
    json::Writer out;
    out.begin_object()
        .field("alive", static_cast<std::uint64_t>(alive()))
        .field("of", static_cast<std::uint64_t>(coordinators_.size()))
        .field("leader", leader == &none ? "" : ports::to_string(leader->endpoint))
        .field("ballot", leader->ballot)
        .field("zxid", fmt::format("{:#x}", leader->zxid))
        .field("znodes", leader->znodes)
        .field("sessions", sessions)
        .field("fsync_p99_ms", leader->fsync_p99_ms);
    return out.end_object().take();
  }

  std::string leader() const {
    json::Writer out;
    out.begin_object()
        .field("address", address_of(self_))
        .field("name", named(address_of(self_)))
        .field("id", self_.id)
        .field("pid", self_.pid)
        .field("epoch", picture_.leadership.epoch.value())
        .field("lineage", to_string(picture_.leadership.lineage))
        .field("since_at_ms", picture_.elected_at.millis);
    return out.end_object().take();
  }

  RowList masters() const {
    RowList rows;
    for (const Identity& master : picture_.masters) {
      json::Writer out;
      out.begin_object()
          .field("address", address_of(master))
          .field("name", named(address_of(master)))
          .field("id", master.id)
          .field("pid", master.pid)
          .field("leader", master.id == self_.id);
      rows.emplace_back(address_of(master), out.end_object().take());
    }
    return rows;
  }

  std::string failover() const {
    if (!picture_.failover) {
      return "null";
    }
    const Failover& failover = *picture_.failover;
    json::Writer out;
    out.begin_object()
        .field("from", failover.from)
        .field("from_name", named(failover.from))
        .field("cause", failover.died ? "died" : "silent")
        .field("at_ms", failover.at.millis);
    write_span(out, "elected_ms", failover.elected);
    out.field("agents_back", static_cast<std::uint64_t>(failover.back))
        .field("agents", static_cast<std::uint64_t>(failover.agents));
    write_span(out, "agents_back_ms", failover.agents_back);
    write_span(out, "first_offer_ms", failover.first_offer);
    return out.end_object().take();
  }

  RowList events() const {
    RowList rows;
    for (const PastEvent& event : events_of(picture_, names_)) {
      rows.emplace_back(std::to_string(event.number), to_json(event));
    }
    return rows;
  }

  const Picture& picture_;
  const core::View& view_;
  const Identity& self_;
  const std::vector<CoordinatorView>& coordinators_;
  const Names& names_;
  OverviewRows rows_;
};

}  // namespace

std::string cluster_page(const Picture& picture, const Identity& self, WallTime now,
                         const std::vector<CoordinatorView>& coordinators, const Reports& reports,
                         const Names& names) {
  return Overview(picture, self, coordinators, reports, names).page(now);
}

void cluster_rows(const Moment& moment, json::Rows& to) {
  Overview(*moment.picture, moment.self, moment.coordinators, *moment.reports, moment.names)
      .rows(to);
}

Names names_from(const std::string& text) {
  Names names;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::size_t equals = text.find('=', at);
    if (equals < end) {
      names[text.substr(equals + 1, end - equals - 1)] = text.substr(at, equals - at);
    }
    at = end + 1;
  }
  return names;
}

std::string exact_clock_text(WallTime at) {
  const text::UtcTime time = text::to_utc(at);
  return fmt::format("{:02}:{:02}:{:02} UTC", time.hour, time.minute, time.second);
}

std::string clock_text(WallTime at) {
  const text::UtcTime time = text::to_utc(at);
  return fmt::format("{:02}:{:02} UTC", time.hour, time.minute);
}

}  // namespace synod::master
