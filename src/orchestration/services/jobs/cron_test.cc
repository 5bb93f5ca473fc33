#include "orchestration/services/jobs/cron.h"

#include <gtest/gtest.h>

#include <ctime>
#include <set>

#include "platform/base/prng.h"

namespace synod::services::jobs {
namespace {

std::int64_t seconds_of(const std::string& text) {
  std::tm time{};
  EXPECT_NE(strptime(text.c_str(), "%Y-%m-%d %H:%M", &time), nullptr) << text;
  return timegm(&time);
}

std::string text_of_time(std::optional<std::int64_t> seconds) {
  if (!seconds) {
    return "never";
  }
  const std::time_t time = *seconds;
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d %H:%M", gmtime(&time));
  return text;
}

TEST(Cron, next_times) {
  struct Case {
    const char* cron;
    const char* from;
    const char* next;
  };
  const Case cases[] = {
      {"*/15 * * * *", "2026-01-01 10:01", "2026-01-01 10:15"},
      {"*/15 * * * *", "2026-01-01 10:15", "2026-01-01 10:15"},
      {"5/20 3 * * *", "2026-01-01 03:26", "2026-01-01 03:45"},
      {"0 3 * * *", "2026-12-31 03:01", "2027-01-01 03:00"},
      {"30 8-18/5 * * MON-FRI", "2026-01-02 18:31", "2026-01-05 08:30"},  // a Friday
      {"0 0 * * FRI-SUN", "2026-01-04 00:01", "2026-01-09 00:00"},
      {"0 0 * * 7", "2026-01-01 00:00", "2026-01-04 00:00"},
      {"0 0 13 * FRI", "2026-01-01 00:00", "2026-02-13 00:00"},  // both must match
      {"0 0 13 * +FRI", "2026-01-01 00:00", "2026-02-13 00:00"},
      {"0 0 13 * |FRI", "2026-01-01 00:00", "2026-01-02 00:00"},
      {"0 0 13 * |FRI", "2026-01-10 00:00", "2026-01-13 00:00"},
      {"0 0 29 2 *", "2026-01-01 00:00", "2028-02-29 00:00"},
      {"0 0 29 2 mon", "2028-03-01 00:00", "2044-02-29 00:00"},
      {"0 0 L * *", "2026-02-01 00:00", "2026-02-28 00:00"},
      {"0 0 LW * *", "2026-01-01 00:00", "2026-01-30 00:00"},   // the 31st is a Saturday
      {"0 0 LW 5 *", "2026-01-01 00:00", "2026-05-29 00:00"},   // the 31st is a Sunday
      {"0 0 1W 8 *", "2026-01-01 00:00", "2026-08-03 00:00"},   // the 1st is a Saturday
      {"0 0 15W 2 *", "2026-01-01 00:00", "2026-02-16 00:00"},  // a Sunday
      {"0 0 * * FRI#2", "2026-01-01 00:00", "2026-01-09 00:00"},
      {"0 0 * * 5L", "2026-01-01 00:00", "2026-01-30 00:00"},
      {"0 0 L-3 * *", "2026-02-01 00:00", "2026-02-25 00:00"},
      {"0 0 L-30 * *", "2026-02-01 00:00", "2026-03-01 00:00"},
      {"0 0 1 1 * 2028", "2026-01-01 00:00", "2028-01-01 00:00"},
      {"0 0 1 1 * 2020,2030-2099/10", "2026-01-01 00:00", "2030-01-01 00:00"},
      {"0 0 1 1 * *", "2026-01-01 00:01", "2027-01-01 00:00"},
      {"0 0 1 1 * 2025", "2026-01-01 00:00", "never"},
      {"0 0 29 2 * 2096", "2026-01-01 00:00", "2096-02-29 00:00"},
      {"@monthly", "2026-01-01 00:01", "2026-02-01 00:00"},
      {"  0\t0 1 JAN * ", "2026-01-01 00:01", "2027-01-01 00:00"},
  };
  for (const Case& c : cases) {
    const auto cron = Cron::parse(c.cron);
    ASSERT_TRUE(cron) << c.cron << ": " << cron.error().message;
    EXPECT_EQ(text_of_time(cron->next(seconds_of(c.from))), c.next) << c.cron;
  }
}

TEST(Cron, what_is_wrong_is_named) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "has 0 fields and needs 5"},
      {"0 0 * * * * *", "has 7 fields"},
      {"0 0 1 1 * 1969", "year \"1969\" is not from 1970 to 2099"},
      {"0 0 L-31 * *", "needs 1 to 30 after the L-"},
      {"0 0 29 2 * 2026", "never occurs"},
      {"60 * * * *", "minute \"60\" is not from 0 to 59"},
      {"* 7-5 * * *", "hour \"7-5\" goes backwards"},
      {"* * 0 * *", "day of month \"0\" is not from 1 to 31"},
      {"* * * FOO *", "month \"FOO\" is neither number nor name"},
      {"* * * * 1#6", "day of week \"1#6\" needs 1 to 5"},
      {"*/0 * * * *", "minute \"*/0\" needs a number from 1"},
      {"1, * * * *", "minute \"\" is not a number"},
      {"0 0 31 2 *", "never occurs"},
      {"@nightly", "may be @hourly"},
      {"@every", "may be @hourly"},
      {"@every 5", "needs a duration such as 90s"},
  };
  for (const auto& [text, message] : cases) {
    const auto cron = Cron::parse(text);
    ASSERT_FALSE(cron) << text;
    EXPECT_NE(cron.error().message.find(message), std::string::npos) << cron.error().message;
  }
  EXPECT_EQ(Cron::parse("@every 1h30m")->every(), Duration::seconds(5400));
}

// A field that was drawn: what it says, and which values it means.
struct Drawn {
  std::string text;
  std::set<int> values;
};

Drawn draw(Prng& prng, int low, int high) {
  Drawn drawn;
  for (std::uint64_t items = 1 + prng.below(3); items > 0; --items) {
    int from = static_cast<int>(prng.between(low, high));
    int to = from;
    std::string item = std::to_string(from);
    if (prng.chance(1, 4)) {
      item = "*";
      from = low;
      to = high;
    } else if (prng.chance(1, 2)) {
      to = static_cast<int>(prng.between(from, high));
      item += "-" + std::to_string(to);
    }
    int step = 1;
    if (from != to && prng.chance(1, 2)) {
      step = static_cast<int>(prng.between(1, high));
      item += "/" + std::to_string(step);
    }
    for (int value = from; value <= to; value += step) {
      drawn.values.insert(value);
    }
    drawn.text += (drawn.text.empty() ? "" : ",") + item;
  }
  return drawn;
}

TEST(Cron, agrees_with_trying_every_minute) {
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    Prng prng(seed);
    const Drawn fields[] = {draw(prng, 0, 59), draw(prng, 0, 23), draw(prng, 1, 31),
                            draw(prng, 1, 12), draw(prng, 0, 6),  draw(prng, 1970, 2099)};
    std::string text;
    for (const Drawn& field : fields) {
      text += field.text + " ";
    }
    // "L-3" beside the days that were drawn.
    const int before_last = static_cast<int>(prng.between(1, 30));
    text.insert(fields[0].text.size() + fields[1].text.size() + 2,
                "L-" + std::to_string(before_last) + ",");
    const auto cron = Cron::parse(text);
    if (!cron) {
      EXPECT_NE(cron.error().message.find("never occurs"), std::string::npos) << text;
      continue;
    }
    const std::int64_t from = prng.between(0, 4'000'000'000);
    std::optional<std::int64_t> expected;
    constexpr int days = 800;
    for (std::int64_t day = from / 86400; !expected && day < from / 86400 + days; ++day) {
      const std::time_t noon = day * 86400;
      const std::tm date = *gmtime(&noon);
      const std::time_t later = noon + std::time_t{before_last} * 86400;
      const std::time_t next_month = later + 86400;
      const bool is_before_last =
          gmtime(&later)->tm_mon == date.tm_mon && gmtime(&next_month)->tm_mon != date.tm_mon;
      if ((!fields[2].values.contains(date.tm_mday) && !is_before_last) ||
          !fields[5].values.contains(date.tm_year + 1900) ||
          !fields[3].values.contains(date.tm_mon + 1) || !fields[4].values.contains(date.tm_wday)) {
        continue;
      }
      for (int minute = 0; !expected && minute < 1440; ++minute) {
        if (day * 86400 + minute * 60 >= from && fields[1].values.contains(minute / 60) &&
            fields[0].values.contains(minute % 60)) {
          expected = day * 86400 + minute * 60;
        }
      }
    }
    const auto next = cron->next(from);
    if (expected) {
      EXPECT_EQ(next, expected) << seed << ": " << text;
    } else {
      EXPECT_GE(next.value_or(INT64_MAX), (from / 86400 + days) * 86400) << seed << ": " << text;
    }
  }
}

}  // namespace
}  // namespace synod::services::jobs
