#include "orchestration/master/views/overview.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "orchestration/master/views/health.h"
#include "orchestration/master/views/history.h"
#include "orchestration/master/views/overview_rows.h"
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
  explicit Overview(const Moment& moment)
      : moment_(moment),
        picture_(*moment.picture),
        self_(moment.self),
        coordinators_(moment.coordinators),
        names_(moment.names),
        rows_(*picture_.view, *moment.reports) {}

  std::string page(WallTime now) const {
    json::Writer out;
    out.begin_object().key("health").raw(health()).field("now_at_ms", now.millis);
    out.key("quorum").raw(quorum());
    write_rows(out, "coordinators", servers());
    out.key("leader").raw(leader());
    write_rows(out, "masters", masters());
    out.key("schedulers").raw(schedulers()).key("missing").raw(missing()).key("apps").raw(apps());
    write_rows(out, "agents", rows_.agents());
    write_rows(out, "frameworks", rows_.frameworks());
    write_rows(out, "tasks", rows_.tasks());
    out.key("failover").raw(failover());
    write_rows(out, "events", events());
    return out.end_object().take();
  }

  std::string only_servers() const {
    json::Writer out;
    out.begin_object();
    write_rows(out, "coordinators", servers());
    write_rows(out, "masters", masters());
    out.key("schedulers").raw(schedulers()).key("agents").begin_array();
    for (const auto& agent : picture_.view->agents) {
      out.begin_object().field("id", agent->id.value).field("name", name_of(*agent));
      out.field("hostname", agent->info->hostname).field("address", address_of(*agent));
      out.end_object();
    }
    return out.end_array().end_object().take();
  }

  void rows(json::Rows& to) const {
    to.replace("facts", {{"health", health()},
                         {"quorum", quorum()},
                         {"leader", leader()},
                         {"schedulers", schedulers()},
                         {"missing", missing()},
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

  std::string health() const { return health_of(moment_); }

  std::string schedulers() const {
    json::Writer out;
    out.begin_array();
    for (const Server& scheduler : picture_.schedulers) {
      out.begin_object()
          .field("address", scheduler.address)
          .field("name", named(scheduler.address))
          .field("leader", scheduler.is_leader)
          .end_object();
    }
    return out.end_array().take();
  }

  std::string missing() const {
    json::Writer out;
    out.begin_array();
    for (const Server& server : missing_servers(moment_)) {
      out.begin_object()
          .field("role", server.role == Server::Role::master ? "master" : "scheduler")
          .field("address", server.address)
          .field("name", named(server.address))
          .end_object();
    }
    return out.end_array().take();
  }

  std::string apps() const {
    if (!moment_.apps->is_known) {
      return "null";
    }
    json::Writer out;
    out.begin_array();
    for (const AppHealth::App& app : moment_.apps->apps) {
      out.begin_object()
          .field("id", app.id)
          .field("state", app.state)
          .field("reason", app.reason)
          .field("message", app.message)
          .end_object();
    }
    return out.end_array().take();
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
      if (const auto& etcd = server.etcd) {
        out.key("etcd").begin_object().field("keys", etcd->keys);
        out.field("size_bytes", etcd->size_bytes).field("quota_bytes", etcd->quota_bytes);
        out.key("alarms").raw(etcd->no_space ? R"(["NOSPACE"])" : "[]").end_object();
      }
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
        .field("alive", static_cast<std::uint64_t>(coordinators_alive(moment_)))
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

  const Moment& moment_;
  const Picture& picture_;
  const Identity& self_;
  const std::vector<CoordinatorView>& coordinators_;
  const Names& names_;
  OverviewRows rows_;
};

}  // namespace

std::string cluster_page(const Moment& moment, WallTime now) { return Overview(moment).page(now); }

std::string servers_page(const Moment& moment) { return Overview(moment).only_servers(); }

void cluster_rows(const Moment& moment, json::Rows& to) { Overview(moment).rows(to); }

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
