// How far one caller reaches among apps: which of them they are told of, how much of each, and why
// they may not change one.
//
// Places are judged, not apps (platform/access/area.h): once, when the first app is asked about.
// What carries a run of a job lies where the job does.
//
// Threads  plain values.
// Memory   A few words for each place where the caller has a grant.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orchestration/services/core/core.h"
#include "platform/access/area.h"
#include "platform/access/pass.h"
#include "platform/http/message.h"
#include "platform/json/value.h"

namespace synod::services {

class Reach {
 public:
  explicit Reach(access::Pass pass);

  const access::Pass& pass() const { return pass_; }
  // Nothing is kept from them.
  bool reads_all() const { return reads_all_; }
  // By name: of apps that users name.
  bool sees(std::string_view app) { return reads_all_ || may(access::Right::see, app); }
  bool reads(std::string_view app) { return reads_all_ || may(access::Right::read, app); }
  bool sees(const core::Core::Entry& entry);
  bool reads(const core::Core::Entry& entry);

 private:
  bool may(access::Right right, std::string_view app);
  bool may(access::Right right, const core::Core::Entry& entry);

  access::Pass pass_;
  bool reads_all_ = false;
  std::optional<access::Area> seen_;
  std::optional<access::Area> read_;
};

// "/shop/web"; of a run, that of its job.
std::string place_of(const core::Core::Entry& entry);
// The same by name, whether it is there or not.
std::string place_of(const core::Core& core, const std::string& app);

// The definition as those are told it who may see the app, and not read it. "hidden" names what is
// left out: what it runs, and with what.
json::Value as_seen(const json::Value& definition);
// What our own commands and the page are told of an app (views_console.h, views_why.h), likewise:
// without what its tasks run and printed. Members stay where they are, and are empty.
json::Value without_output(const json::Value& told);
// The deployment without apps that they may not see; nullopt: it has no others.
std::optional<core::Plan> as_seen(const core::Plan& plan, Reach& reach);

// 403 and why, if they may not do it there.
std::optional<http::Response> forbidden(const access::Pass& pass, access::Right right,
                                        std::string_view place);
// The same for all that a change touches. What they cannot see is not named: they may not have.
std::optional<http::Response> forbidden(const access::Pass& pass, const core::Core& core,
                                        const core::Deploy& change);
std::optional<http::Response> forbidden(const access::Pass& pass, const core::Plan& plan);

}  // namespace synod::services
