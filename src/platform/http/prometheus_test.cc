#include "platform/http/prometheus.h"

#include <gtest/gtest.h>

#include <array>
#include <limits>

namespace synod::http {
namespace {

TEST(Prometheus, EscapesLabelsAndHelpAndSanitizesNames) {
  MetricsWriter out;
  out.counter("a/b.c-1_total", "Says \"\\\"\nagain.")
      .add({{"x", "\"\\\n\xff\xc3\xa9"}, {"y", ""}}, 1);
  EXPECT_EQ(out.take(),
            "# HELP a_b_c_1_total Says \"\\\\\"\\nagain.\n# TYPE a_b_c_1_total counter\n"
            "a_b_c_1_total{x=\"\\\"\\\\\\n\xEF\xBF\xBD\xc3\xa9\",y=\"\"} 1\n");
}

TEST(Prometheus, WritesNumbersExactly) {
  EXPECT_EQ(MetricValue(UINT64_MAX).text, "18446744073709551615");
  EXPECT_EQ(MetricValue(true).text, "1");
  EXPECT_EQ(MetricValue(3.0).text, "3");
  EXPECT_EQ(MetricValue(Duration::millis(1500)).text, "1.5");
  EXPECT_EQ(MetricValue(-std::numeric_limits<double>::infinity()).text, "-Inf");
  EXPECT_EQ(MetricValue(std::numeric_limits<double>::quiet_NaN()).text, "NaN");
}

TEST(Prometheus, HistogramBucketsAreCumulative) {
  MetricsWriter out;
  out.histogram("h").add_histogram({{"a", "b"}}, std::array{0.5, 1.0},
                                   std::array<std::uint64_t, 3>{1, 0, 2}, 7.25);
  out.gauge("g").add(0);
  EXPECT_EQ(out.take(),
            "# TYPE h histogram\nh_bucket{a=\"b\",le=\"0.5\"} 1\nh_bucket{a=\"b\",le=\"1\"} 1\n"
            "h_bucket{a=\"b\",le=\"+Inf\"} 3\nh_sum{a=\"b\"} 7.25\nh_count{a=\"b\"} 3\n"
            "# TYPE g gauge\ng 0\n");
}

TEST(Prometheus, IsChosenByScrapersAndNotByJsonClients) {
  const auto is_chosen = [](const char* accept) {
    Request request;
    request.headers.set("Accept", accept);
    return accepts_prometheus(request);
  };
  EXPECT_TRUE(is_chosen("application/openmetrics-text;version=1.0.0,*/*;q=0.1"));
  EXPECT_TRUE(is_chosen("Text/Plain; version=0.0.4"));
  EXPECT_FALSE(is_chosen("application/json, text/plain, */*"));
  EXPECT_FALSE(is_chosen("*/*"));
  EXPECT_FALSE(accepts_prometheus(Request()));
}

}  // namespace
}  // namespace synod::http
