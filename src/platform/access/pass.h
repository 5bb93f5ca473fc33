// What a route needs, and what the caller of one request may.
//
// Each route names its Need when it is registered: which right, and how its place is found. The
// router asks the server's guard, which answers with a refusal or with a Pass; the handler asks the
// Pass about whatever its path does not name: the apps in a body, the rows of a list.
//
// Threads  plain values; a Pass shares the rules of its moment, which never change.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/access/acls.h"
#include "platform/access/rights.h"

namespace synod::access {

// How a route's place is found.
enum class Where : std::uint8_t {
  open,    // there is none: whoever is heard at all may call it
  behind,  // the handler judges what the call names, and leaves out what the caller may not see
  root,    // "/": machines, frameworks, and whatever belongs to everybody
  app,     // the path's {id...}
  job,     // the path's {job}
};

struct Need {
  Need(Right right_, Where where_) : right(right_), where(where_) {}

  Right right;
  Where where;
};
std::string to_string(const Need& need);

// What --acls call the cluster's own scheduler of apps and jobs.
inline constexpr char own_principal[] = "synod-services";

class Pass {
 public:
  // Opens nothing.
  Pass() = default;
  // Opens everything: while a cluster's rights are open, and for what a server asks of itself.
  static Pass to_all(Who who = {});
  Pass(Who who, std::shared_ptr<const Book> book, std::int64_t now_ms)
      : who_(std::move(who)), book_(std::move(book)), now_ms_(now_ms) {}

  // The same at another time: grants end.
  Pass at(std::int64_t now_ms) const {
    Pass later = *this;
    later.now_ms_ = now_ms;
    return later;
  }

  // The same behind the fence of Mesos' --acls, if there is one.
  Pass behind(std::shared_ptr<const Acls> acls) const;
  // Whether the fence lets them; `object` is as Mesos has it for the action, such as a user.
  bool passes(Action action, std::string_view object) const;
  bool is_fenced() const { return acls_ != nullptr; }
  // Nobody asks who they are while rights are open: then it holds for all that they see, too.
  bool passes_all(Action action) const { return !acls_ || acls_->allows_all(action); }
  // How that fence calls them; "": they have shown no name.
  std::string_view principal() const;
  const Who& who() const { return who_; }
  // For the audit of calls whose body names their places.
  struct Noted {
    std::string first;              // that is judged
    std::set<std::string> changed;  // others at which the caller is judged for a change
  };
  void note_in(std::shared_ptr<Noted> places) { noted_ = std::move(places); }
  // Hears of what would be refused, while rights are rehearsed.
  using Missed = std::function<void(const Who&, Right, const std::string& place)>;
  void tell_missed(std::shared_ptr<const Missed> to) { missed_ = std::move(to); }
  // Rights are open: nobody was judged by them.
  bool is_to_all() const { return opens_all_; }
  // nullopt: the caller may.
  std::optional<Refusal> judge(Right right, std::string_view place) const;
  // The same without words. Lists ask an Area (area.h).
  bool may(Right right, std::string_view place) const;
  // Nothing is left out of what they see.
  bool sees_everything() const;
  // At every place: lists need not ask row by row.
  bool may_everywhere(Right right) const { return may(right, "/"); }
  // At one place at least.
  bool may_somewhere(Right right) const;
  // What holds for tasks there, whoever starts them; nullopt: nothing does.
  std::optional<Walls> walls_at(const std::string& place) const;
  // The same as it will be once rights are on.
  std::optional<Walls> walls_once_on(const std::string& place) const;
  // Whether a folder has anything for them.
  bool sees_within(std::string_view place) const;
  // The only places at which they can have more than in the folder above.
  std::vector<std::string> places_of_theirs() const;

 private:
  Who who_;
  std::shared_ptr<const Book> book_;
  std::shared_ptr<Noted> noted_;          // shared with the audit
  std::shared_ptr<const Missed> missed_;  // shared with all passes of a server
  std::int64_t now_ms_ = 0;
  bool opens_all_ = false;
  std::shared_ptr<const Acls> acls_;
};

}  // namespace synod::access
