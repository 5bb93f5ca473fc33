#include "platform/http/exchanges.h"

#include <array>

#include "platform/http/members.h"
#include "platform/http/packed.h"

namespace synod::http {
namespace {

// A body that came packed goes on as if it had not.
std::optional<Response> unpack(Request& request, std::size_t size_max) {
  const std::string_view packed_by = request.headers.get("content-encoding");
  if (request.in_pieces || request.body.empty() ||
      (!equals_ignoring_case(packed_by, "gzip") && !equals_ignoring_case(packed_by, "x-gzip"))) {
    return std::nullopt;
  }
  auto body = unpack_gzip(request.body, size_max);
  if (!body) {
    return error_response(body.error().code == ErrorCode::too_large ? 413 : 400,
                          body.error().message);
  }
  request.body = std::move(*body);
  request.headers.remove("content-encoding");
  request.headers.set("content-length", std::to_string(request.body.size()));
  return std::nullopt;
}

}  // namespace

std::optional<Response> settle(const Connection::Owner& owner, Request& request) {
  if (const auto why =
          access::distrust_page(caller_of(request), owner.on_loopback, owner.options.names)) {
    return error_response(403, *why);
  }
  owner.lane.working_on(request.method + ' ' + request.path);
  return unpack(request, owner.options.body_size_bytes_max);
}

bool is_framing(std::string_view name) {
  return is_connection_field(name) || equals_ignoring_case(name, "date");
}

std::string http_date(WallTime time) {
  static constexpr std::array<const char*, 7> days{"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"};
  static constexpr std::array<const char*, 12> months{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                      "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::int64_t seconds = time.millis / 1000;
  const std::int64_t day = seconds / 86'400;
  const std::int64_t rest = seconds % 86'400;
  // Days to a date of the Gregorian calendar, in years that begin in March.
  const std::int64_t shifted = day + 719'468;
  const std::int64_t era = shifted / 146'097;
  const std::int64_t of_era = shifted % 146'097;
  const std::int64_t year_of_era =
      (of_era - of_era / 1460 + of_era / 36'524 - of_era / 146'096) / 365;
  const std::int64_t of_year = of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
  const std::int64_t month = (5 * of_year + 2) / 153;
  const std::int64_t date = of_year - (153 * month + 2) / 5 + 1;
  const std::int64_t calendar_month = month < 10 ? month + 2 : month - 10;
  const std::int64_t year = year_of_era + era * 400 + (calendar_month < 2 ? 1 : 0);
  return fmt::format("{}, {:02} {} {} {:02}:{:02}:{:02} GMT",
                     days[static_cast<std::size_t>(day % 7)], date,
                     months[static_cast<std::size_t>(calendar_month)], year, rest / 3600,
                     rest / 60 % 60, rest % 60);
}

}  // namespace synod::http
