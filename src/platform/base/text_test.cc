#include <gtest/gtest.h>

#include "platform/base/prng.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/duration.h"
#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"

namespace synod::text {
namespace {

using Parts = std::vector<std::string_view>;

TEST(Text, CaseIsAsciiOnly) {
  EXPECT_EQ(to_lower("@AZ[\xC4"), "@az[\xC4");
  EXPECT_EQ(to_upper("`az{\xE4"), "`AZ{\xE4");
  EXPECT_TRUE(equals_ignoring_case("Content-Type", "content-TYPE"));
  EXPECT_FALSE(equals_ignoring_case("a", "ab"));
  EXPECT_FALSE(equals_ignoring_case("[", "{"));
}

TEST(Text, TrimsBothEnds) {
  EXPECT_EQ(trim(" \t a b\r\n"), "a b");
  EXPECT_EQ(trim(" \n"), "");
  EXPECT_EQ(trim(""), "");
  EXPECT_EQ(trim(" a\n", " \t"), "a\n");
}

TEST(Text, SplitKeepsEmptyPartsAndFieldsDropsThem) {
  EXPECT_EQ(split(",a,, b,", ','), (Parts{"", "a", "", " b", ""}));
  EXPECT_EQ(split("", ','), Parts{""});
  EXPECT_EQ(split_trimmed("a , ,b", ','), (Parts{"a", "", "b"}));
  EXPECT_EQ(fields("/a//b/", "/"), (Parts{"a", "b"}));
  EXPECT_EQ(fields(" a\tb\n"), (Parts{"a", "b"}));
  EXPECT_EQ(fields(""), Parts());
}

TEST(Base64, IsLenientExceptForTokens) {
  EXPECT_EQ(to_base64("\xfb\xff"), "+/8=");
  EXPECT_EQ(to_base64url("\xfb\xff"), "-_8");
  EXPECT_EQ(from_base64url("-_8"), "\xfb\xff");
  for (const char* spelling : {"+/8=", "+/8", "-_8=", "-_9"}) {
    EXPECT_EQ(from_base64(spelling), "\xfb\xff") << spelling;
    EXPECT_EQ(from_base64url(spelling), std::nullopt) << spelling;
  }
  for (const char* malformed : {"A", "AA===", "A=A", "AA A", "AAAAA"}) {
    EXPECT_EQ(from_base64(malformed), std::nullopt) << malformed;
  }
}

TEST(Base64, RoundTripsRandomBytes) {
  Prng prng(1);
  std::string bytes;
  for (int size = 0; size < 200; ++size) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
    EXPECT_EQ(from_base64url(to_base64url(bytes)), bytes);
    bytes += static_cast<char>(prng.next());
  }
}

TEST(ParseDuration, AcceptsTheUnitsOfGoAndOfMesos) {
  for (const char* hour : {"1h", "1hrs", "60m", "60mins", "3600s", "3600secs", "3600000ms",
                           "0.5h30m", "3.6e3s", "36E+2s", "3600000000us", "1.h"}) {
    EXPECT_EQ(parse_duration(hour), Duration::seconds(3600)) << hour;
  }
  EXPECT_EQ(parse_duration("1w"), parse_duration("7days"));
  EXPECT_EQ(parse_duration("1weeks"), parse_duration("7d"));
  EXPECT_EQ(parse_duration(".3secs"), Duration::millis(300));
  EXPECT_EQ(parse_duration("1.5ns"), Duration::nanos(2));
  EXPECT_EQ(parse_duration("0.333333333333333333333333333333333333333333m"), Duration::seconds(20));
  EXPECT_EQ(parse_duration("9223372036854775807ns"), Duration::nanos(INT64_MAX));
}

TEST(ParseDuration, RejectsMalformedNegativeAndOverflowing) {
  for (const char* bad :
       {"", "s", "1", "-1s", "1 s", "1x", "1S", ".s", "1es", "infsecs", "nansecs", "1e99weeks",
        "1e999s", "9223372036854775808ns", "9223372036854775807ns1ns", "1s-"}) {
    EXPECT_EQ(parse_duration(bad), std::nullopt) << bad;
  }
}

TEST(ParseDuration, TheDefaultUnitAppliesToALoneNumber) {
  const Duration second = Duration::seconds(1);
  EXPECT_EQ(parse_duration("30", second), Duration::seconds(30));
  EXPECT_EQ(parse_duration("30ms", second), Duration::millis(30));
  EXPECT_EQ(parse_duration("1h30", second), std::nullopt);
  EXPECT_EQ(parse_duration("1.2.3", second), std::nullopt);
  EXPECT_EQ(parse_duration("", second), std::nullopt);
}

TEST(ParseDuration, RandomTermsAddUp) {
  Prng prng(1);
  for (int i = 0; i < 1000; ++i) {
    const std::int64_t hours = prng.between(0, 100'000);
    const std::int64_t millis = prng.between(0, 1'000'000);
    const std::string spelled = std::to_string(hours) + "h" + std::to_string(millis) + "e-3s";
    EXPECT_EQ(parse_duration(spelled), Duration::millis(hours * 3'600'000 + millis)) << spelled;
  }
}

TEST(Utc, FormatsAlsoBefore1970) {
  const WallTime leap_day{1'709'210'096'789};
  EXPECT_EQ(utc_millis(leap_day), "2024-02-29T12:34:56.789Z");
  EXPECT_EQ(utc_seconds(leap_day), "2024-02-29T12:34:56Z");
  EXPECT_EQ(utc_date(leap_day), "2024-02-29");
  EXPECT_EQ(utc_millis(WallTime{-1}), "1969-12-31T23:59:59.999Z");
}

TEST(Utc, ParsesWhatItFormatsAndOnlyRealDates) {
  Prng prng(1);
  for (int i = 0; i < 1000; ++i) {
    const WallTime time{prng.between(-10'000'000'000'000, 100'000'000'000'000)};
    EXPECT_EQ(parse_utc(utc_millis(time)), time);
  }
  EXPECT_EQ(parse_utc("1970-01-01T00:00:01Z"), WallTime{1000});
  EXPECT_EQ(parse_utc("1970-01-01T00:00:00.5Z"), WallTime{500});
  EXPECT_EQ(parse_utc("1970-01-01T00:00:00.123999Z"), WallTime{123});
  for (const char* bad : {"2023-02-29T00:00:00Z", "2024-01-01T24:00:00Z", "2024-01-01T00:00:00",
                          "2024-01-01T00:00:00.Z", "2024-1-01T00:00:00Z", "dddd-01-01T00:00:00Z"}) {
    EXPECT_EQ(parse_utc(bad), std::nullopt) << bad;
  }
}

}  // namespace
}  // namespace synod::text
