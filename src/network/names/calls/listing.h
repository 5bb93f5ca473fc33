// Who calls whom, for one who asks (docs/formats/names.md, GET /synod/v1/calls): as JSON the last
// minute, for Prometheus the sums. It is written a little at a time.
//
// A pair is shown to who may see the app that is called; callers that they may not see are one
// caller without a name.
//
// Source   Prometheus, text format 0.0.4.
// Threads  Confined to the Lane of its Traffic, which outlives it.
// Memory   The sums of the callers without a name.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "network/names/calls/traffic.h"
#include "platform/access/pass.h"
#include "platform/base/bytes.h"

namespace synod::names::calls {

class Listing {
 public:
  enum class Format { json, prometheus };

  // `app`: only the pairs that it is in; "": all.
  Listing(const Traffic& traffic, Instant now, access::Pass pass, std::string app, Format format);

  // Adds to the text; false: that was the last.
  bool write_more(Bytes& text);

 private:
  // Each is a walk over all pairs: the lines of one metric must stand together.
  enum class Part { json, counts, failures, times };

  void begin_part(Bytes& text) const;
  bool sees(const std::string& app) const;
  void look_at(const Pair& pair, const Traffic::Record& record, Bytes& text);
  void write(const Pair& pair, const Numbers& numbers, Bytes& text);

  const Traffic& traffic_;
  const Instant now_;
  const double seconds_;
  const access::Pass pass_;
  const bool sees_all_;
  const std::string app_;
  Part part_;
  bool has_begun_ = false;
  bool is_walked_ = false;
  bool has_written_ = false;
  std::optional<Pair> last_;  // that was looked at
  std::map<Pair, Numbers> nameless_;
};

}  // namespace synod::names::calls
