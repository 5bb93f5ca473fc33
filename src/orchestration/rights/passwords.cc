#include "orchestration/rights/passwords.h"

#include <utility>

#include "platform/access/digest.h"
#include "platform/access/password.h"
#include "platform/ports/entropy.h"

namespace synod::rights {
namespace {

constexpr Duration remembered_for = Duration::seconds(300);
constexpr Duration tries_count_for = Duration::seconds(60);
constexpr std::size_t kept_max = 10'000;

Bytes random_bytes(ports::Entropy& chance) {
  ByteWriter bytes;
  for (int i = 0; i < 4; ++i) {
    bytes.u64(chance.next());
  }
  return bytes.take();
}

// Makes room for one more: what has ended goes, else the first.
template <typename Map, typename EndOf>
void make_room(Map* map, Instant now, const EndOf& end_of) {
  if (map->size() < kept_max) {
    return;
  }
  std::erase_if(*map, [&](const auto& one) { return end_of(one.second) <= now; });
  if (map->size() >= kept_max) {
    map->erase(map->begin());
  }
}

}  // namespace

Passwords::Passwords(ports::Lane& lane, ports::Lane& work)
    : lane_(lane), work_(work), key_(random_bytes(lane.entropy())) {}

// Each part is hashed by itself, so that no two pairs look alike.
Bytes Passwords::mark_of(const Credentials& shown, const std::string& record) const {
  return access::hmac_sha256(
      key_, access::sha256(shown.name) + access::sha256(shown.password) + access::sha256(record));
}

bool Passwords::remembers(const Credentials& shown, const std::string& record) const {
  const auto it = record.empty() ? remembered_.end() : remembered_.find(mark_of(shown, record));
  return it != remembered_.end() && it->second > lane_.now();
}

void Passwords::remember(Bytes mark) {
  make_room(&remembered_, lane_.now(), [](Instant until) { return until; });
  remembered_[std::move(mark)] = lane_.now() + remembered_for;
}

Duration Passwords::count(ByWhom* tries, const std::string& whom, std::uint64_t most) const {
  const Instant now = lane_.now();
  make_room(tries, now, [](const Tries& one) { return one.until; });
  Tries& of_one = (*tries)[whom];
  if (of_one.until <= now) {
    of_one = {now + tries_count_for, 0};
  }
  if (of_one.count >= most) {
    return of_one.until - now;
  }
  ++of_one.count;
  return Duration();
}

void Passwords::forgive(ByWhom* tries, const std::string& whom) const {
  if (const auto it = tries->find(whom); it != tries->end() && it->second.count > 0) {
    --it->second.count;
  }
}

bool Passwords::reckon(std::function<std::function<void()>()> work) {
  if (waiting_ >= waiting_max) {
    return false;
  }
  ++waiting_;
  auto tell = scope_.wrap([this](const std::function<void()>& then) {
    --waiting_;
    then();
  });
  ports::Lane& lane = lane_;
  const bool posted = work_.try_post([&lane, work = std::move(work), tell] {
    lane.post([tell, then = work()]() mutable { tell(then); });
  });
  waiting_ -= posted ? 0 : 1;
  return posted;
}

void Passwords::check(Credentials shown, std::string record, const std::string& from,
                      std::function<void(Outcome)> done) {
  Duration wait = count(&of_names_, shown.name, tries_of_name_max);
  if (wait == Duration()) {
    wait = count(&from_addresses_, from, tries_from_address_max);
  }
  if (wait > Duration()) {
    done({Outcome::Kind::too_often, wait});
    return;
  }
  const bool waits = reckon([this, shown, record, from, done]() -> std::function<void()> {
    const bool is_right = access::is_password(shown.password, record);
    // Also of a wrong one: an old, cheap record must not show by the time that its name exists.
    const std::string current =
        access::is_outdated(record)
            ? access::password_record(shown.password, access::salt_of(record))
            : "";
    return [this, shown, record, current, from, done, is_right] {
      if (is_right) {
        forgive(&of_names_, shown.name);
        forgive(&from_addresses_, from);
        remember(mark_of(shown, record));
      }
      if (is_right && !current.empty()) {
        remember(mark_of(shown, current));
        if (upgrade_) {
          upgrade_(shown.name, record, current);
        }
      }
      done({is_right ? Outcome::Kind::right : Outcome::Kind::wrong});
    };
  });
  if (!waits) {
    forgive(&of_names_, shown.name);
    forgive(&from_addresses_, from);
    done({Outcome::Kind::busy});
  }
}

void Passwords::make(std::string password, std::function<void(Result<std::string>)> done) {
  const bool waits = reckon([password = std::move(password), done,
                             salt = random_bytes(lane_.entropy())]() -> std::function<void()> {
    return [done, record = access::password_record(password, salt)] { done(record); };
  });
  if (!waits) {
    done(Error{ErrorCode::busy, "Too many password checks are in progress. Try again"});
  }
}

}  // namespace synod::rights
