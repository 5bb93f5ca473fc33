#include "network/names/calls/report_json.h"

#include <algorithm>

#include "platform/base/input_limits.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::names::calls {
namespace {

// A row has two names and some twenty numbers.
constexpr std::size_t report_bytes_max = limits::report_rows.value * 1024;

Error bad_report(const std::string& why) {
  return Error{ErrorCode::invalid_argument, "a traffic report " + why};
}

Result<Numbers> numbers_of(const json::Value& row) {
  constexpr std::uint64_t wrong = reported_max + 1;
  Numbers numbers;
  numbers.count = row["count"].as_unsigned(wrong);
  numbers.failed = row["failed"].as_unsigned(wrong);
  numbers.micros = row["micros"].as_unsigned();
  const auto& times = row["by_time"].items();
  for (std::size_t i = 0; i < times.size() && i < numbers.by_time.size(); ++i) {
    numbers.by_time[i] = std::min(times[i].as_unsigned(wrong), wrong);
  }
  if (numbers.count > reported_max || numbers.failed > numbers.count ||
      numbers.timed() > numbers.count || times.size() > numbers.by_time.size()) {
    return bad_report("has inconsistent numbers");
  }
  return numbers;
}

}  // namespace

std::string take_report(Tally* tally) {
  json::Writer out;
  out.begin_object().key("calls").begin_array();
  for (std::size_t rows = 0; rows < limits::report_rows.value && !tally->empty(); ++rows) {
    const auto row = tally->extract(tally->begin());
    const Key& key = row.key();
    const Numbers& numbers = row.mapped();
    out.begin_object().field("from", key.pair.from).field("to", key.pair.to);
    out.field("kind", to_string(key.pair.kind));
    out.field("count", numbers.count).field("failed", numbers.failed);
    if (key.trial != 0) {
      out.field("trial", key.trial);
    }
    if (key.is_said) {
      out.field("said", true).field("proven", key.is_proven);
    }
    if (key.is_late) {
      out.field("late", true);
    }
    if (numbers.timed() != 0) {
      out.field("micros", numbers.micros).key("by_time").begin_array();
      for (const std::uint64_t count : numbers.by_time) {
        out.unsigned_integer(count);
      }
      out.end_array();
    }
    out.end_object();
  }
  return out.end_array().end_object().take();
}

Result<Tally> tally_of(ByteView report) {
  if (report.size() > report_bytes_max) {
    return bad_report("has more than " + std::to_string(report_bytes_max) + " bytes");
  }
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(report));
  const json::Value& rows = json["calls"];
  if (!rows.is_array()) {
    return bad_report("must have a list \"calls\"");
  }
  if (rows.items().size() > limits::report_rows.value) {
    return Error{ErrorCode::invalid_argument, limits::past(limits::report_rows)};
  }
  Tally tally;
  for (const json::Value& row : rows.items()) {
    const std::string_view kind = row["kind"].as_string();
    const Key key{{std::string(row["from"].as_string()), std::string(row["to"].as_string()),
                   kind == "requests"  ? Kind::requests
                   : kind == "overdue" ? Kind::overdue
                                       : Kind::connections},
                  row["trial"].as_unsigned(),
                  row["said"].as_bool(),
                  row["proven"].as_bool(),
                  row["late"].as_bool()};
    if (key.pair.to.empty() || kind != to_string(key.pair.kind) ||
        std::max(key.pair.from.size(), key.pair.to.size()) > limits::app_name.value) {
      return bad_report("has a row without an app or a kind");
    }
    SYNOD_TRY_ASSIGN(const Numbers numbers, numbers_of(row));
    tally[key] += numbers;
  }
  return tally;
}

}  // namespace synod::names::calls
