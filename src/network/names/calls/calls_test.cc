#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "network/names/calls/http_watch.h"
#include "network/names/calls/report_json.h"
#include "network/names/calls/traffic.h"
#include "platform/base/input_limits.h"
#include "platform/base/prng.h"

namespace synod::names::calls {
namespace {

using testing::ElementsAre;

class Watched {
 public:
  void caller(ByteView bytes) { watch.from_caller(bytes, now); }
  void instance(ByteView bytes) { watch.from_instance(bytes, now); }

  Instant now;
  std::vector<int> statuses;
  std::vector<bool> late;
  Duration took;
  HttpWatch watch{[this](int status, Duration time, bool is_late) {
    late.push_back(is_late);
    statuses.push_back(status);
    took = time;
  }};
};

// Bodies look like messages: whoever loses count takes them for some.
std::string with_body(Prng& prng, std::string head, bool is_sent = true) {
  const std::string body =
      prng.below(2) == 0 ? "HTTP/1.1 500 No\r\n\r\n" : "GET / HTTP/1.1\r\n\r\n";
  if (prng.below(2) == 0) {
    return head + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
           (is_sent ? body : "");
  }
  return head + "Transfer-Encoding: chunked\r\n\r\n" +
         (is_sent ? fmt::format("{0:x}\r\n{1}\r\n{0:x}\r\n{1}\r\n0\r\n\r\n", body.size(), body)
                  : "");
}

void in_pieces(Prng& prng, ByteView all, const std::function<void(ByteView)>& take) {
  while (!all.empty()) {
    const std::size_t size = 1 + prng.below(std::min<std::size_t>(all.size(), 1U << prng.below(9)));
    take(all.substr(0, size));
    all.remove_prefix(size);
  }
}

TEST(HttpWatch, EachRequestHasItsAnswerHoweverTheBytesAreCut) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    Prng prng(seed);
    Watched seen;
    std::vector<int> wanted;
    for (int round = 0; round < 4; ++round) {
      std::string requests;
      std::string answers;
      for (std::uint64_t left = 1 + prng.below(3); left > 0; --left) {
        const std::uint64_t kind = prng.below(4);
        requests += kind == 0   ? "GET / HTTP/1.1\r\nHost: a\r\n\r\n"
                    : kind == 1 ? "HEAD / HTTP/1.1\r\n\r\n"
                    : kind == 2 ? "GET / HTTP/1.1\r\nUpgrade: h2c\r\n\r\n"
                                : with_body(prng, "POST / HTTP/1.1\r\n");
        const int status = std::array{200, 204, 304, 404, 503}[prng.below(5)];
        const std::string head = "HTTP/1.1 " + std::to_string(status) + " So\r\n";
        answers += prng.below(5) == 0 ? "HTTP/1.1 100 Continue\r\n\r\n" : "";
        answers +=
            status == 204 || status == 304 ? head + "\r\n" : with_body(prng, head, kind != 1);
        wanted.push_back(status);
      }
      in_pieces(prng, requests, [&](ByteView piece) { seen.caller(piece); });
      in_pieces(prng, answers, [&](ByteView piece) { seen.instance(piece); });
    }
    ASSERT_FALSE(seen.watch.is_over()) << "seed " << seed;
    seen.watch.end(seen.now);
    ASSERT_EQ(seen.statuses, wanted) << "seed " << seed;
  }
}

TEST(HttpWatch, DamagedBytesNeverMakeMoreAnswersThanRequests) {
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    Prng prng(seed);
    std::string asked = with_body(prng, "POST / HTTP/1.1\r\n") + "GET / HTTP/1.1\r\n\r\n";
    std::string told;
    for (int i = 0; i < 6; ++i) {
      told += with_body(prng, "HTTP/1.1 200 OK\r\n");
    }
    for (std::string* text : {&asked, &told}) {
      (*text)[prng.below(text->size())] = static_cast<char>(prng.below(256));
    }
    Watched seen;
    in_pieces(prng, asked, [&](ByteView piece) { seen.caller(piece); });
    in_pieces(prng, told, [&](ByteView piece) { seen.instance(piece); });
    seen.watch.end(seen.now);
    ASSERT_LE(seen.statuses.size(), 3U) << "seed " << seed;  // a body may have become a request
  }
}

TEST(HttpWatch, TheTimeEndsWithTheHeadAndSilenceIsAFailure) {
  Watched seen;
  seen.caller("GET /events HTTP/1.1\r\n\r\nGET / HTTP/1.1\r\n\r\n");
  seen.now = seen.now + Duration::millis(7);
  seen.instance("HTTP/1.1 200 OK\r\n\r\ndata: without end");
  EXPECT_EQ(seen.took, Duration::millis(7));
  EXPECT_EQ(seen.watch.take_older(seen.now - Duration::millis(8)), 0U);
  EXPECT_EQ(seen.watch.take_older(seen.now), 1U);
  EXPECT_EQ(seen.watch.take_older(seen.now), 0U) << "it is told once";
  seen.watch.end(seen.now);
  EXPECT_THAT(seen.statuses, ElementsAre(200, 0));
  EXPECT_THAT(seen.late, ElementsAre(false, true));
}

TEST(HttpWatch, OtherProtocolsAreLeftAlone) {
  for (const ByteView first : {ByteView("*1\r\n$4\r\nPING\r\n"), ByteView("\x16\x03\x01\x02"),
                               ByteView("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")}) {
    Watched seen;
    seen.caller(first);
    seen.instance("+PONG\r\n");
    EXPECT_TRUE(seen.watch.is_over());
    EXPECT_FALSE(seen.watch.has_seen_request());
  }
  Watched socket;
  socket.caller("GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n");
  socket.instance("HTTP/1.1 1");
  socket.instance("01 Switching Protocols\r\n\r\n");
  socket.caller("GET / HTTP/1.1\r\n\r\n");
  socket.watch.end(socket.now);
  EXPECT_THAT(socket.statuses, ElementsAre(101));
}

TEST(Report, ComesBackAsItWasInPartsOfItsLimit) {
  Tally tally;
  for (std::size_t i = 0; i <= limits::report_rows.value; ++i) {
    const std::string name = std::string(170, 'a') + std::to_string(i);
    tally[{{name, name}, i, i % 2 == 0, i % 4 == 0, i % 3 == 0}] =
        Numbers::of_request(503, Duration::millis(3));
  }
  Tally left = tally;
  Tally heard = tally_of(take_report(&left)).value();
  EXPECT_EQ(left.size(), 1U);
  heard.merge(tally_of(take_report(&left)).value());
  EXPECT_EQ(heard, tally);
}

TEST(Report, WhatCannotBeIsRefused) {
  for (const char* row : {R"({"to":"a","kind":"requests","count":1,"failed":2})",
                          R"({"to":"a","kind":"requests","count":-1,"failed":0})",
                          R"({"to":"a","kind":"requests","count":1000000001,"failed":0})",
                          R"({"to":"a","kind":"requests","count":1,"failed":0,"by_time":[2]})",
                          R"({"to":"a","kind":"letters","count":1,"failed":0})",
                          R"({"kind":"requests","count":1,"failed":0})", "7"}) {
    EXPECT_FALSE(tally_of(std::string("{\"calls\":[") + row + "]}")) << row;
  }
  EXPECT_FALSE(tally_of("[]"));
}

TEST(Traffic, KnowsTheLastMinuteAndTheSums) {
  const auto at = [](std::int64_t seconds) { return Instant::from_millis(seconds * 1000); };
  Traffic traffic(at(1000));
  const Pair pair{"a", "b"};
  for (std::int64_t second = 1000; second < 1205; ++second) {
    traffic.add(pair, {.count = 1}, at(second));
    ASSERT_EQ(traffic.pairs().at(pair).lately(at(second)).count,
              traffic.span(at(second)).seconds() + 1);
  }
  EXPECT_EQ(traffic.span(at(1205)), Duration::seconds(55));
  EXPECT_EQ(traffic.pairs().at(pair).lately(at(1260)).count, 0U);
  traffic.add(pair, {.count = 1}, at(1300));
  EXPECT_EQ(traffic.pairs().at(pair).lately(at(1300)).count, 1U);
  EXPECT_EQ(traffic.pairs().at(pair).total().count, 206U);
  traffic.add({"c", "d"}, {.count = 1}, at(9000));
  EXPECT_FALSE(traffic.pairs().contains(pair)) << "it has rested for an hour";
}

TEST(Traffic, HasRoomForSoManyPairs) {
  Traffic traffic{Instant()};
  for (std::size_t i = 0; i < pairs_max; ++i) {
    ASSERT_TRUE(traffic.add({"a", std::to_string(i)}, {.count = 1}, Instant()));
  }
  EXPECT_FALSE(traffic.add({"a", "more"}, {.count = 1}, Instant()));
  EXPECT_TRUE(traffic.add({"a", "7"}, {.count = 1}, Instant()));
  EXPECT_FALSE(traffic.add({"a", "pay/db"}, {.count = 1}, Instant()));
  EXPECT_TRUE(traffic.add({"pay/web", "pay/db"}, {.count = 1}, Instant()));
  EXPECT_TRUE(traffic.add({outside, "pay/web"}, {.count = 1}, Instant()));
}

TEST(Numbers, TellWithinWhichTimeMostAreAnswered) {
  Numbers all;
  EXPECT_EQ(all.within_us(99), std::nullopt);
  for (int i = 0; i < 99; ++i) {
    all += Numbers::of_request(404, Duration::millis(2));
  }
  all += Numbers::of_request(0, Duration::seconds(60));
  EXPECT_EQ(all.failed, 1U);
  EXPECT_EQ(all.within_us(99), 2500);
  EXPECT_EQ(all.within_us(100), std::nullopt);
}

}  // namespace
}  // namespace synod::names::calls
