#include "orchestration/executor/checks.h"

#include <algorithm>
#include <utility>

#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/v1.h"
#include "platform/ports/scope.h"

namespace synod::executor {

namespace {

namespace v1 = ::mesos::v1;

Duration seconds(double number) {
  constexpr double seconds_max = 1e9;
  return number > 0
             ? Duration::nanos(static_cast<std::int64_t>(std::min(number, seconds_max) * 1e9))
             : Duration();
}

template <typename Message>
CheckTimes times_of(const Message& message, std::optional<Duration> startup) {
  return {seconds(message.delay_seconds()), seconds(message.interval_seconds()),
          seconds(message.timeout_seconds()), startup};
}

ports::Address address_of(const CheckPlace& place, std::uint32_t port,
                          v1::NetworkInfo::Protocol protocol) {
  const char* loopback = protocol == v1::NetworkInfo::IPv6 ? "::1" : "127.0.0.1";
  return {place.address.empty() ? loopback : place.address, static_cast<std::uint16_t>(port)};
}

// Root asks, and local servers know that: no path may end the request line and begin another.
std::string path_of(const std::string& asked) {
  constexpr char digits[] = "0123456789ABCDEF";
  std::string target = asked.empty() ? "/" : "";
  for (const char c : asked) {
    const auto byte = static_cast<unsigned char>(c);
    target += byte > ' ' && byte != 0x7f ? std::string(1, c)
                                         : std::string{'%', digits[byte >> 4], digits[byte & 15]};
  }
  return target;
}

// As in Mesos, one without a type is what its members say.
v1::HealthCheck::Type type_of(const v1::HealthCheck& check) {
  if (check.type() != v1::HealthCheck::UNKNOWN) {
    return check.type();
  }
  return check.has_command() ? v1::HealthCheck::COMMAND
         : check.has_http()  ? v1::HealthCheck::HTTP
                             : v1::HealthCheck::UNKNOWN;
}

std::string probe_failure(const v1::HealthCheck& check, const Answer& answer) {
  const v1::HealthCheck::Type type = type_of(check);
  if (type == v1::HealthCheck::TCP) {
    return "TCP connect to port " + std::to_string(check.tcp().port()) + " failed: " + answer.words;
  }
  const bool is_http = type == v1::HealthCheck::HTTP;
  const std::string probe = is_http ? "GET " + path_of(check.http().path()) : "command";
  if (!answer.value) {
    return probe + " failed: " + answer.words;
  }
  return probe + (is_http ? " returned " : " exited with status ") + std::to_string(*answer.value);
}

Ask question_of(const v1::HealthCheck& check, const CheckPlace& place) {
  switch (type_of(check)) {
    case v1::HealthCheck::COMMAND: return place.command(check.command());
    case v1::HealthCheck::TCP:
      return ask_by_tcp(place.lane, place.network,
                        address_of(place, check.tcp().port(), check.tcp().protocol()));
    case v1::HealthCheck::HTTP:
      return ask_by_http(
          place.lane, place.network,
          HttpQuestion{address_of(place, check.http().port(), check.http().protocol()),
                       check.http().scheme() == "https", path_of(check.http().path())});
    case v1::HealthCheck::UNKNOWN: break;
  }
  return ask_nothing(place.lane);  // of an image without a HEALTHCHECK
}

Ask question_of(const v1::CheckInfo& check, bool is_https, const CheckPlace& place) {
  switch (check.type()) {
    case v1::CheckInfo::COMMAND: return place.command(check.command().command());
    case v1::CheckInfo::TCP:
      return ask_by_tcp(place.lane, place.network,
                        address_of(place, check.tcp().port(), v1::NetworkInfo::IPv4));
    case v1::CheckInfo::HTTP:
      return ask_by_http(place.lane, place.network,
                         HttpQuestion{address_of(place, check.http().port(), v1::NetworkInfo::IPv4),
                                      is_https, path_of(check.http().path())});
    case v1::CheckInfo::UNKNOWN: break;
  }
  return {};
}

}  // namespace

// Asks the same question again and again.
class Checks::Asker {
 public:
  using Heard = std::function<void(const Answer&, bool is_startup_probe)>;

  Asker(ports::Lane& lane, const CheckTimes& times, Ask ask, Heard heard)
      : lane_(lane),
        times_(times),
        rounds_(times, lane.now()),
        ask_(std::move(ask)),
        heard_(std::move(heard)) {
    if (ask_) {
      wake_later();
    }
  }
  ~Asker() { lane_.cancel(timer_); }

 private:
  void wake_later() {
    lane_.cancel(std::exchange(timer_, ports::TimerId()));
    if (rounds_.wake() != Instant::max()) {
      timer_ = lane_.after(rounds_.wake() - lane_.now(), scope_.wrap([this] { wake(); }));
    }
  }

  void wake() {
    switch (rounds_.step(lane_.now())) {
      case CheckRounds::Due::ask:
        open_.reset();
        open_ = ask_(scope_.wrap([this](const Answer& answer) {
          // It is still speaking.
          lane_.after(Duration(), [done = std::move(open_)] {});
          rounds_.answered(answer.passed, lane_.now());
          wake_later();
          heard_(answer, rounds_.is_startup_probe());
        }));
        break;
      case CheckRounds::Due::give_up:
        open_.reset();
        wake_later();
        heard_(Answer{false, std::nullopt,
                      "timed out after " + std::to_string(times_.timeout.millis()) + " ms"},
               rounds_.is_startup_probe());
        return;
      case CheckRounds::Due::nothing: break;
    }
    wake_later();
  }

  ports::Lane& lane_;
  CheckTimes times_;
  CheckRounds rounds_;
  Ask ask_;
  Heard heard_;
  std::unique_ptr<Probe> open_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

struct Checks::HealthProbe {
  HealthProbe(const v1::HealthCheck& of, Instant now)
      : check(of), health({of.consecutive_failures(), seconds(of.grace_period_seconds())}, now) {}

  v1::HealthCheck check;
  Health health;
  bool passes = false;
  std::string failure;  // of its last probe
  std::unique_ptr<Asker> asker;
};

Checks::Checks(const v1::TaskInfo& task, const CheckPlace& place, CheckHandler handler)
    : lane_(place.lane), handler_(std::move(handler)) {
  const std::optional<Duration> startup = mesos::startup_probes_of(task);
  reports_probes_ = startup && handler_.on_probe;
  for (const v1::HealthCheck& check : mesos::health_checks_of(task)) {
    HealthProbe* probe =
        health_.emplace_back(std::make_unique<HealthProbe>(check, lane_.now())).get();
    const bool only_waits = type_of(check) == v1::HealthCheck::UNKNOWN;
    probe->asker = std::make_unique<Asker>(
        lane_, times_of(check, only_waits ? std::nullopt : startup), question_of(check, place),
        [this, probe](const Answer& answer, bool is_startup_probe) {
          heard_health(*probe, answer, is_startup_probe);
        });
  }
  if (task.has_check()) {
    none_ = std::make_unique<v1::CheckStatusInfo>(no_result(task.check()));
    check_asker_ =
        std::make_unique<Asker>(lane_, times_of(task.check(), startup),
                                question_of(task.check(), mesos::has_https_check(task), place),
                                [this](const Answer& answer, bool) { heard_check(answer); });
  }
}

Checks::~Checks() = default;

void Checks::add_primary_check(const v1::HealthCheck& check, const CheckPlace& place,
                               std::function<void(bool)> heard) {
  primary_asker_ =
      std::make_unique<Asker>(lane_, times_of(check, std::nullopt), question_of(check, place),
                              [heard = std::move(heard), most = check.consecutive_failures(),
                               failures = std::uint64_t{0}](const Answer& answer, bool) mutable {
                                failures = answer.passed ? 0 : failures + 1;
                                if (answer.passed || failures >= most) {
                                  heard(answer.passed);
                                }
                              });
}

void Checks::heard_health(HealthProbe& probe, const Answer& answer, bool is_startup_probe) {
  probe.passes = answer.passed;
  probe.failure = answer.passed ? "" : probe_failure(probe.check, answer);
  if (reports_probes_) {
    const auto failing =
        std::ranges::find_if(health_, [](const auto& one) { return !one->failure.empty(); });
    handler_.on_probe(failing == health_.end() ? "" : (*failing)->failure);
  }
  const auto verdict = probe.health.take(answer.passed, lane_.now(), is_startup_probe);
  const bool all_pass = std::ranges::all_of(health_, [](const auto& one) { return one->passes; });
  if (verdict && (!verdict->healthy || all_pass)) {
    handler_.on_health(*verdict, answer.words);
  }
}

void Checks::heard_check(const Answer& answer) {
  if (answer.value == result_) {
    return;
  }
  result_ = answer.value;
  v1::CheckStatusInfo status = *none_;
  if (result_ && status.has_command()) {
    status.mutable_command()->set_exit_code(*result_);
  } else if (result_ && status.has_http()) {
    status.mutable_http()->set_status_code(static_cast<std::uint32_t>(*result_));
  } else if (result_ && status.has_tcp()) {
    status.mutable_tcp()->set_succeeded(*result_ != 0);
  }
  handler_.on_check(status);
}

v1::CheckStatusInfo no_result(const v1::CheckInfo& check) {
  v1::CheckStatusInfo status;
  status.set_type(check.type());
  switch (check.type()) {
    case v1::CheckInfo::COMMAND: status.mutable_command(); break;
    case v1::CheckInfo::HTTP: status.mutable_http(); break;
    case v1::CheckInfo::TCP: status.mutable_tcp(); break;
    case v1::CheckInfo::UNKNOWN: break;
  }
  return status;
}

}  // namespace synod::executor
