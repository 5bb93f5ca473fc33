// One Lane's part of the coordinator's memory for unsent responses (docs/decisions/client-apis.md).
//
// It counts, by connection, encoded responses and the lists of records that will become responses.
//
//   below half   nobody waits
//   above half   a connection gets more only when it has read what it has
//   full         large responses wait, and connections that do not read are closed
//
// The largest connection does not count towards full: one response may exceed the whole budget.
//
// Threads  Confined to the edge's Lane. Calls share it, because timers may keep them beyond stop().
#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>

#include "platform/http/exchanges.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::coordinator::etcd {

class OutputBudget {
 public:
  enum class Need : std::uint8_t { small_response, large_response, list };
  static constexpr std::size_t small_bytes = 32 << 10;

  // Of one connection.
  struct Account {
    std::size_t unsent_bytes = 0;  // as last measured, and all that was written since
    std::size_t list_bytes = 0;
    Instant progressed_at;
    std::array<std::list<UniqueFunction<void()>>, 3> waiters;  // by Need
  };

  explicit OutputBudget(ports::Lane& lane) : lane_(lane) {}

  std::shared_ptr<Account> account_of(const std::weak_ptr<http::Connection>& connection);
  bool has_room(const Account& account, Need need) const;
  bool has_too_many_lists() const { return list_bytes_ >= bytes_max_; }
  // Calls back on a later turn, when there is room or the connection has ended.
  void wait(Account& account, Need need, UniqueFunction<void()> callback);
  void add_unsent(Account& account, std::size_t bytes);
  void add_list(Account& account, std::size_t bytes);
  void remove_list(Account& account, std::size_t bytes);

  // First of all, then some times a second; not from within a call of a connection.
  void tick(std::size_t bytes_max);
  // Drops the waiters, and no longer uses the Lane.
  void stop();

 private:
  bool is_tight() const { return unsent_bytes_ + list_bytes_ >= bytes_max_ / 2; }
  void measure();
  void close_stalled();
  bool wake_waiters();
  void poll_after(Duration pause);

  struct Entry {
    std::weak_ptr<http::Connection> connection;
    std::shared_ptr<Account> account;
  };

  ports::Lane& lane_;
  std::size_t bytes_max_ = 0;
  std::size_t unsent_bytes_ = 0;
  std::size_t list_bytes_ = 0;
  std::size_t largest_bytes_ = 0;  // of one connection, as last measured
  bool is_stopped_ = false;
  Instant relaxed_at_;
  std::list<Entry> entries_;  // who was served last is last
  std::map<std::weak_ptr<http::Connection>, std::weak_ptr<Account>, std::owner_less<>>
      by_connection_;
  Instant poll_at_ = Instant::max();
  ports::Scope poll_scope_;
};

}  // namespace synod::coordinator::etcd
