#include "network/names/calls/carried.h"

namespace synod::names::calls {
namespace {

constexpr Duration answer_awaited_for = Duration::seconds(2);

}  // namespace

Carried::Carried(ports::Lane& lane, Sink& sink, std::string to)
    : lane_(lane),
      sink_(sink),
      to_(std::move(to)),
      watch_([this](int status, Duration took, bool is_late) {
        count(Kind::requests, Numbers::of_request(status, took), is_late);
      }) {}

Carried::~Carried() {
  lane_.cancel(timer_);
  lane_.cancel(overdue_timer_);
}

void Carried::called_by(const std::string& from) {
  from_ = from;
  for (const auto& [key, numbers] : std::exchange(waiting_, {})) {
    Key known = key;
    known.pair.from = from;
    sink_.add(known, numbers);
  }
}

void Carried::count(Kind kind, const Numbers& numbers, bool is_late) {
  const Key key{.pair = {from_.value_or(""), to_, kind}, .trial = trial_, .is_late = is_late};
  if (from_) {
    sink_.add(key, numbers);
  } else {
    waiting_[key] += numbers;
  }
}

void Carried::from_caller(ByteView bytes) {
  watch_.from_caller(bytes, lane_.now());
  look();
  if (overdue_timer_ == ports::TimerId()) {
    look_for_overdue();
  }
}

// Callers without a timeout never give up: a version that hangs would have no failure.
void Carried::look_for_overdue() {
  overdue_timer_ = {};
  if (const std::uint64_t late = watch_.take_older(lane_.now() - overdue_after); late != 0) {
    count(Kind::overdue, {.count = late, .failed = late});
  }
  if (watch_.awaits_answer()) {
    overdue_timer_ = lane_.after(overdue_after / 5, scope_.wrap([this] { look_for_overdue(); }));
  }
}

void Carried::from_instance(ByteView bytes) {
  watch_.from_instance(bytes, lane_.now());
  look();
}

void Carried::look() {
  if (watch_.is_over() && !watch_.has_seen_request() && !std::exchange(is_counted_, true)) {
    count(Kind::connections, {.count = 1});
  }
}

void Carried::caller_is_silent() {
  if (watch_.awaits_answer()) {
    timer_ = lane_.after(answer_awaited_for, scope_.wrap([this] { end(); }));
  }
}

void Carried::end() {
  watch_.end(lane_.now());
  look();
}

void Carried::refuse() {
  if (!std::exchange(is_counted_, true)) {
    count(Kind::connections, {.count = 1, .failed = 1});
  }
}

}  // namespace synod::names::calls
