// Zones against glibc's; starts around changes of the clocks.
#include "orchestration/services/jobs/starts.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "platform/base/prng.h"

namespace synod::services::jobs {
namespace {

constexpr char berlin[] = "CET-1CEST,M3.5.0,M10.5.0/3";

// TZ for this process, and what it was.
class Clocks {
 public:
  explicit Clocks(const std::string& zone) {
    if (const char* before = std::getenv("TZ")) {
      before_ = before;
    }
    setenv("TZ", zone.c_str(), 1);
    tzset();
  }
  ~Clocks() {
    if (before_) {
      setenv("TZ", before_->c_str(), 1);
    } else {
      unsetenv("TZ");
    }
    tzset();
  }
  std::int64_t offset(std::time_t at) const {
    std::tm local{};
    localtime_r(&at, &local);
    return local.tm_gmtoff;
  }

 private:
  std::optional<std::string> before_;
};

TEST(Zone, every_zone_of_this_machine_is_read_as_glibc_reads_it) {
  const std::filesystem::path root = "/usr/share/zoneinfo";
  std::size_t zones = 0;
  Prng prng(7);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
    const std::string name = entry.path().lexically_relative(root);
    if (!entry.is_regular_file() || name.starts_with("right/")) {
      continue;
    }
    std::ifstream file(entry.path(), std::ios::binary);
    const Bytes bytes(std::istreambuf_iterator<char>(file), {});
    if (!bytes.starts_with("TZif")) {
      continue;
    }
    ++zones;
    const auto zone = Zone::parse(bytes);
    ASSERT_TRUE(zone) << name << ": " << zone.error().message;
    const Clocks clocks(":" + entry.path().string());
    std::int64_t at = 0;
    for (int i = 0; i < 40; ++i) {
      at = i % 2 == 0 ? prng.between(0, 7'000'000'000) : zone->at(at).end;
      if (at == INT64_MAX) {
        break;
      }
      for (const std::int64_t near : {at - 1, at}) {  // the very second of a change, too
        EXPECT_EQ(zone->at(near).offset, clocks.offset(near)) << name << " at " << near;
      }
    }
  }
  EXPECT_GT(zones, 300U) << "tzdata is missing";
}

TEST(Zone, rules) {
  const std::int64_t summer = 1'782'864'000;  // 2026-07-01
  const std::int64_t winter = 1'767'225'600;  // 2026-01-01
  struct Case {
    const char* rule;
    int winter;
    int summer;
  };
  const Case cases[] = {{"UTC0", 0, 0},
                        {"IST-5:30", 19800, 19800},
                        {"IST-1GMT0,M10.5.0,M3.5.0/1", 0, 3600},
                        {"AEST-10AEDT,M10.1.0,M4.1.0/3", 39600, 36000},
                        {"<-02>2<-01>,M3.5.0/-1,M10.5.0/0", -7200, -3600},
                        {"X3Y", 0, 0},
                        {"XXX3EDT4,0/0,J365/23", -14400, -14400}};
  for (const Case& c : cases) {
    const auto zone = Zone::from_rule(c.rule);
    if (std::string(c.rule) == "X3Y") {
      EXPECT_FALSE(zone);
      continue;
    }
    ASSERT_TRUE(zone) << c.rule;
    EXPECT_EQ(zone->at(winter).offset, c.winter) << c.rule;
    EXPECT_EQ(zone->at(summer).offset, c.summer) << c.rule;
  }
}

TEST(Zone, damaged_files_are_read_or_refused) {
  std::ifstream file("/usr/share/zoneinfo/Europe/Berlin", std::ios::binary);
  const Bytes whole(std::istreambuf_iterator<char>(file), {});
  ASSERT_TRUE(Zone::parse(whole));
  Prng prng(1);
  int refused = 0;
  for (int i = 0; i < 5000; ++i) {
    Bytes bytes = whole.substr(0, prng.chance(1, 2) ? whole.size() : prng.below(whole.size()));
    for (std::uint64_t n = prng.below(4); n > 0 && !bytes.empty(); --n) {
      bytes[prng.below(prng.chance(1, 2) ? std::min<std::size_t>(bytes.size(), 44)
                                         : bytes.size())] = static_cast<char>(prng.next());
    }
    const auto zone = Zone::parse(bytes);
    refused += zone ? 0 : 1;
    if (zone) {
      (void)zone->at(prng.between(0, 7'000'000'000));
    }
  }
  EXPECT_GT(refused, 1000);
}

std::string starts(const std::string& cron, const std::string& rule, const std::string& from,
                   int count) {
  std::tm time{};
  EXPECT_NE(strptime(from.c_str(), "%Y-%m-%d %H:%M", &time), nullptr);
  std::optional<WallTime> at = WallTime{timegm(&time) * 1000};
  std::string text;
  while (count-- > 0) {
    at = next_start(*Cron::parse(cron), *Zone::from_rule(rule), *at);
    if (!at) {
      return text + " never";
    }
    const std::time_t seconds = at->millis / 1000;
    char buffer[32];
    std::strftime(buffer, sizeof buffer, "%d %H:%M", gmtime(&seconds));
    text += (text.empty() ? "" : ", ") + std::string(buffer);
  }
  return text;
}

// In UTC. Berlin: 2026-03-29 02:00 becomes 03:00 at 01:00 UTC; 2026-10-25 03:00 becomes 02:00 then.
TEST(Starts, when_clocks_change) {
  // At 02:30 local time: on the 29th there is none, so that it starts as soon as the gap ends.
  EXPECT_EQ(starts("30 2 * * *", berlin, "2026-03-28 00:00", 3), "28 01:30, 29 01:00, 30 00:30");
  EXPECT_EQ(starts("15,30 2 * * *", berlin, "2026-03-28 12:00", 2), "29 01:00, 30 00:15");
  EXPECT_EQ(starts("0 3 * * *", berlin, "2026-03-28 12:00", 2), "29 01:00, 30 01:00");
  // 02:30 comes twice, and starts one run.
  EXPECT_EQ(starts("30 2 * * *", berlin, "2026-10-24 12:00", 2), "25 00:30, 26 01:30");
  EXPECT_EQ(starts("0 3 * * *", berlin, "2026-10-24 12:00", 2), "25 02:00, 26 02:00");
  // Every half hour is every half hour.
  EXPECT_EQ(starts("*/30 * * * *", berlin, "2026-03-29 00:00", 3), "29 00:30, 29 01:00, 29 01:30");
  EXPECT_EQ(starts("0 * * * *", berlin, "2026-10-24 23:30", 4),
            "25 00:00, 25 01:00, 25 02:00, 25 03:00");
  EXPECT_EQ(starts("0 0 * * *", "IST-5:30", "2026-01-01 00:00", 1), "01 18:30");
  EXPECT_EQ(starts("@every 90s", berlin, "2026-01-01 00:00", 2), "01 00:01, 01 00:03");
}

// Every minute that the clock on the wall shows is tried, in the order in which it shows them.
std::optional<std::int64_t> start_by_trying(const Cron& cron, const Zone& zone, std::int64_t after,
                                            std::int64_t until) {
  constexpr std::int64_t longest_change = 2 * 3600;
  std::int64_t asked = INT64_MAX;  // from here on there is none before `next`
  std::int64_t next = 0;
  const auto is_wanted = [&](std::int64_t local) {
    if (local < asked || local > next) {
      asked = local;
      next = cron.next(local).value_or(INT64_MAX);
    }
    return local == next;
  };
  std::int64_t shown = INT64_MIN;  // the latest minute that the wall has shown
  for (std::int64_t at = (after - longest_change) / 60 * 60; at < until; at += 60) {
    const std::int64_t local = at + zone.at(at).offset;
    bool starts = is_wanted(local) && (cron.is_interval() || local > shown);
    for (std::int64_t left_out = shown + 60; shown != INT64_MIN && left_out < local;
         left_out += 60) {
      starts = starts || (!cron.is_interval() && is_wanted(left_out));
    }
    shown = std::max(shown, local);
    if (starts && at > after) {
      return at;
    }
  }
  return std::nullopt;
}

TEST(Starts, agree_with_trying_every_minute_around_changes_of_the_clocks) {
  constexpr const char* rules[] = {berlin, "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
                                   "EST5EDT,M3.2.0,M11.1.0", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"};
  constexpr const char* minutes[] = {"0", "30", "*/20", "15,45", "59"};
  constexpr const char* hours[] = {"*", "0", "1", "2", "1-3", "*/2", "23", "0,2"};
  int found = 0;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    Prng prng(seed);
    const std::string rule = rules[prng.below(std::size(rules))];
    const std::string text = std::string(minutes[prng.below(std::size(minutes))]) + " " +
                             hours[prng.below(std::size(hours))] + " * * *";
    const auto zone = Zone::from_rule(rule);
    const auto cron = Cron::parse(text);
    ASSERT_TRUE(zone && cron) << rule << " " << text;
    const std::int64_t change = zone->at(prng.between(1'700'000'000, 2'000'000'000)).end;
    const std::int64_t after = change + prng.between(-30'000, 10'000);
    const auto expected = start_by_trying(*cron, *zone, after, after + 2 * 86'400);
    const auto start = next_start(*cron, *zone, WallTime{after * 1000});
    ASSERT_TRUE(expected && start) << rule << " " << text << " after " << after;
    ASSERT_EQ(start->millis, *expected * 1000) << rule << " " << text << " after " << after;
    ++found;
  }
  EXPECT_EQ(found, 400);
}

}  // namespace
}  // namespace synod::services::jobs
