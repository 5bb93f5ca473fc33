// Whether passwords are right: found out on a Lane of its own, one after the other, since each
// takes some tenths of a second; how often somebody may be wrong; and which were found right just
// now, since programs send theirs with every request.
//
// Bounds   One is worked on, waiting_max wait. In a minute a name may be wrong tries_of_name_max
//          times, an address tries_from_address_max times; tokens and log-ins stay good meanwhile.
// Threads  Confined to its Lane; `work` only reckons.
// Memory   What is remembered is an HMAC under a key that ends with the process.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::rights {

inline constexpr std::uint64_t waiting_max = 50;
inline constexpr std::uint64_t tries_of_name_max = 10;
inline constexpr std::uint64_t tries_from_address_max = 30;

// What somebody says.
struct Credentials {
  std::string name;
  std::string password;
};

class Passwords {
 public:
  struct Outcome {
    enum class Kind { right, wrong, too_often, busy };
    Kind kind = Kind::wrong;
    Duration wait = {};  // too_often: until the next try may be made
  };

  // `work` may be the same Lane, which then stands still for each password.
  Passwords(ports::Lane& lane, ports::Lane& work);

  // Hears of a right password whose record has an outdated cost, with the record to replace it.
  using Upgrade = std::function<void(const std::string& name, const std::string& outdated,
                                     const std::string& current)>;
  void upgrade_by(Upgrade upgrade) { upgrade_ = std::move(upgrade); }

  // Found right a while ago. `record`: what is kept of the name's password now; "": nothing.
  bool remembers(const Credentials& shown, const std::string& record) const;
  // Unknown names take as long as wrong passwords. `from`: the address, which counts, too.
  void check(Credentials shown, std::string record, const std::string& from,
             std::function<void(Outcome)> done);
  // The record of a new password.
  void make(std::string password, std::function<void(Result<std::string>)> done);

 private:
  // Wrong tries, and those under way.
  struct Tries {
    Instant until;  // they count no longer then
    std::uint64_t count = 0;
  };
  using ByWhom = std::map<std::string, Tries>;

  Bytes mark_of(const Credentials& shown, const std::string& record) const;
  // How long to wait; zero: it counts as a try now.
  Duration count(ByWhom* tries, const std::string& whom, std::uint64_t most) const;
  void forgive(ByWhom* tries, const std::string& whom) const;
  void remember(Bytes mark);
  // False if too many wait.
  bool reckon(std::function<std::function<void()>()> work);

  ports::Lane& lane_;
  ports::Lane& work_;
  const Bytes key_;
  Upgrade upgrade_;
  std::map<Bytes, Instant> remembered_;  // until when
  ByWhom of_names_;
  ByWhom from_addresses_;
  std::uint64_t waiting_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::rights
