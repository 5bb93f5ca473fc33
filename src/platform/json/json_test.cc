#include "platform/json/value.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <limits>

#include "platform/json/writer.h"

namespace synod::json {
namespace {

TEST(Json, reads_and_writes_compactly) {
  const char* text =
      R"({"a":[1,-2,18446744073709551615,1.5,1e300,true,false,null],"b":{"c":"x\"\\\n"},"d":{},"e":[]})";
  const auto parsed = parse(text);
  ASSERT_TRUE(parsed) << to_string(parsed.error());
  EXPECT_EQ(
      to_string(*parsed),
      R"({"a":[1,-2,18446744073709551615,1.5,1e+300,true,false,null],"b":{"c":"x\"\\\n"},"d":{},"e":[]})");
  EXPECT_EQ((*parsed)["b"]["c"].as_string(), "x\"\\\n");
  EXPECT_EQ(parsed->at_path("a.1")->as_int(), -2);
  EXPECT_EQ(parsed->at_path("a.99"), nullptr);
  EXPECT_EQ(parsed->at_path("b.c.d"), nullptr);
  EXPECT_EQ((*parsed)["nowhere"]["deeper"].as_int(7), 7);
}

TEST(Json, escapes_everything_outside_ascii) {
  EXPECT_EQ(quote("é\x01"), "\"\\u00e9\\u0001\"");
  EXPECT_EQ(quote("😀"), "\"\\ud83d\\ude00\"");
  EXPECT_EQ(quote("\x7f"), "\"\\u007f\"");
  // What is not UTF-8 is replaced, one character for each bad byte, and nothing breaks.
  EXPECT_EQ(quote("a\xff\xc3"), "\"a\\ufffd\\ufffd\"");
  EXPECT_EQ(quote("\xed\xa0\x80"), "\"\\ufffd\\ufffd\\ufffd\"");
  EXPECT_EQ(parse("\"\\ud83d\\ude00\"")->as_string(), "😀");
}

TEST(Json, refuses_what_is_not_json) {
  for (const char* text :
       {"",     "{",      "[1,]",      "{\"a\":}", "nul",         "1 2",         "\"\xff\"",
        "'a'",  "{a:1}",  "[1] x",     "NaN",      "\"\\ud83d\"", "\"\\ud800\"", "\"\\udc00\"",
        "01",   "1.",     "1e",        "-",        "tru",         "\"\x01\"",    "\"\\x\"",
        "{} x", "\"open", "{\"a\" 1}", "\"\\u12\""}) {
    const auto parsed = parse(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().code, ErrorCode::malformed) << text;
  }
}

TEST(Json, names_the_place_of_a_fault) {
  const auto message = [](std::string_view text) { return parse(text).error().message; };
  EXPECT_EQ(message("[1,]"), "JSON at byte 3: unexpected ']'");
  EXPECT_EQ(message("{\n  \"a\": 1,\n  b: 2\n}"),
            "JSON at byte 14 (line 3, column 3): unexpected 'b'");
  EXPECT_EQ(message("{} x"), "JSON at byte 3: unexpected data after the end");
  EXPECT_EQ(message("[\"caf\xe9\"]"), "JSON at byte 5: not UTF-8");
}

TEST(Json, takes_the_mark_that_editors_put_before_a_text) {
  EXPECT_EQ(parse("\xef\xbb\xbf{\"a\":1}")->at_path("a")->as_int(), 1);
  EXPECT_EQ(parse("\xef\xbb\xbf[x]").error().message, "JSON at byte 4: unexpected 'x'");
  EXPECT_FALSE(parse("\xef\xbb\xbf"));
  EXPECT_FALSE(parse("\xef\xbb\xbf\xef\xbb\xbf{}"));
  EXPECT_EQ(parse(std::string_view("\xff\xfe{\0}\0", 6)).error().message,
            "JSON: the text is UTF-16, it must be UTF-8");
}

TEST(Json, keeps_its_limits) {
  EXPECT_EQ(parse(std::string(100, '[') + std::string(100, ']')).error().code,
            ErrorCode::too_large);
  EXPECT_EQ(parse("[1,2,3]", {.depth_max = 4, .size_bytes_max = 6}).error().code,
            ErrorCode::too_large);
  EXPECT_TRUE(parse("[[[[1]]]]", {.depth_max = 4, .size_bytes_max = 60}));
  EXPECT_TRUE(parse("[1,{}]", {.values_max = 3}));
  EXPECT_EQ(parse("[1,{}]", {.values_max = 2}).error().code, ErrorCode::too_large);
  EXPECT_FALSE(parse(std::string(200'000, '[')));
}

TEST(Json, reads_what_it_can_of_another_kind) {
  EXPECT_EQ(Value(3.0).as_int(), 3);
  EXPECT_EQ(Value(3.5).as_int(-1), -1);
  EXPECT_EQ(Value(1e30).as_int(-1), -1);
  EXPECT_EQ(Value(7).as_double(), 7.0);
  EXPECT_EQ(Value("7").as_int(-1), -1);
  EXPECT_EQ(Value(-7).as_unsigned(9), 9U);
  EXPECT_EQ(to_string(Value(2.0)), "2.0");
  EXPECT_EQ(to_string(Value(std::uint64_t{5})), "5");
  EXPECT_TRUE(parse(R"({"a":null})")->find("a") == nullptr);
  EXPECT_EQ((*parse(R"({"a":1,"a":2})"))["a"].as_int(), 2);
}

TEST(Json, is_built_in_the_order_of_writing) {
  Value document;
  document.set("z", 1).set("a", Value::array().push("x").push(Value()));
  document.set("z", Value::object({{"y", true}}));
  EXPECT_EQ(to_string(document), R"({"z":{"y":true},"a":["x",null]})");
  EXPECT_EQ(to_pretty_string(document),
            "{\n  \"z\": {\n    \"y\": true\n  },\n  \"a\": [\n    "
            "\"x\",\n    null\n  ]\n}");
}

TEST(Json, keeps_64_bits_and_the_nearest_double) {
  const auto all = parse(
      "[9223372036854775807,-9223372036854775808,9223372036854775808,0.1,"
      "123456789012345678901234567890,1481912345.123456]");
  ASSERT_TRUE(all);
  EXPECT_EQ(all->items()[0].as_int(), INT64_MAX);
  EXPECT_EQ(all->items()[1].as_int(), INT64_MIN);
  EXPECT_EQ(all->items()[2].as_unsigned(), std::uint64_t{1} << 63);
  EXPECT_EQ(all->items()[3].as_double(), 0.1);
  EXPECT_EQ(all->items()[4].as_double(), 123456789012345678901234567890.0);
  EXPECT_EQ(all->items()[5].as_double(), 1481912345.123456);
}

TEST(JsonWriter, writes_doubles_as_mesos) {
  const auto written = [](double value) { return Writer().number(value).take(); };
  EXPECT_EQ(written(2), "2.0");
  EXPECT_EQ(written(0), "0.0");
  EXPECT_EQ(written(-0.0), "-0.0");
  EXPECT_EQ(written(-1.5), "-1.5");
  EXPECT_EQ(written(0.1), "0.1");
  EXPECT_EQ(written(0.001), "0.001");
  EXPECT_EQ(written(0.00123), "0.00123");
  EXPECT_EQ(written(100000), "100000.0");
  EXPECT_EQ(written(1.5e30), "1.5e30");
  EXPECT_EQ(written(1e-9), "1e-9");
  EXPECT_EQ(written(1481912345.123456), "1481912345.123456");
  EXPECT_EQ(written(123456789012345680.0), "123456789012345680.0");
  EXPECT_EQ(written(std::numeric_limits<double>::infinity()), "Infinity");
  EXPECT_EQ(written(-std::numeric_limits<double>::infinity()), "-Infinity");
  EXPECT_EQ(written(std::numeric_limits<double>::quiet_NaN()), "NaN");
}

TEST(JsonWriter, writes_commas_and_escapes) {
  Writer out;
  out.begin_object().field("a", "x\"\n").key("b").begin_array().integer(INT64_MIN);
  out.unsigned_integer(UINT64_MAX).null().raw("{}").end_array().field("c", true).end_object();
  EXPECT_EQ(out.take(),
            R"({"a":"x\"\n","b":[-9223372036854775808,18446744073709551615,null,{}],"c":true})");
}

rc::Gen<Value> any_json(int depth) {
  auto leaf = rc::gen::oneOf(
      rc::gen::just(Value()),
      rc::gen::map(rc::gen::arbitrary<bool>(), [](bool b) { return Value(b); }),
      rc::gen::map(rc::gen::arbitrary<std::int64_t>(), [](std::int64_t i) { return Value(i); }),
      rc::gen::map(rc::gen::arbitrary<double>(), [](double d) { return Value(d); }),
      rc::gen::map(rc::gen::container<std::string>(rc::gen::inRange<char>(0, 127)),
                   [](std::string s) { return Value(std::move(s)); }));
  if (depth == 0) {
    return leaf;
  }
  return rc::gen::oneOf(
      leaf,
      rc::gen::map(rc::gen::container<std::vector<Value>>(any_json(depth - 1)),
                   [](std::vector<Value> items) { return Value(std::move(items)); }),
      rc::gen::map(rc::gen::container<std::vector<Value>>(any_json(depth - 1)),
                   [](const std::vector<Value>& items) {
                     Value object = Value::object();
                     for (std::size_t i = 0; i < items.size(); ++i) {
                       object.set("k" + std::to_string(i), items[i]);
                     }
                     return object;
                   }));
}

TEST(Json, what_is_written_reads_back_the_same) {
  EXPECT_TRUE(rc::check([] {
    const Value value = *rc::gen::resize(8, any_json(3));
    const auto compact = parse(to_string(value));
    RC_ASSERT(compact.has_value());
    RC_ASSERT(*compact == value);
    const auto pretty = parse(to_pretty_string(value));
    RC_ASSERT(pretty.has_value());
    RC_ASSERT(*pretty == value);
  }));
}

}  // namespace
}  // namespace synod::json
