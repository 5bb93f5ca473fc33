// How long a command waits for the cluster: as stated while everything is fast, and up to eight
// times as long once it has seen that something is slow. Silence alone is no sign of that.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "platform/ports/lane.h"

namespace synod::cli {

class Slowness {
 public:
  // Something that usually takes milliseconds has succeeded after this long.
  void note(Duration delay) { longest_ = std::max(longest_, delay); }
  Duration stretch(Duration usual) const;
  // The user has set the timeouts.
  void ignore() { is_ignored_ = true; }

  // Where this machine's servers keep their data.
  void set_data_directory(std::string directory) { data_directory_ = std::move(directory); }
  // Notes how long a flush takes there.
  void measure_disk(const ports::Lane& clock);

 private:
  Duration longest_;
  bool is_ignored_ = false;
  std::string data_directory_ = "/var/lib/synod";
};

class Deadline {
 public:
  Deadline(const ports::Lane& clock, Slowness& slowness, Duration usual)
      : clock_(clock), slowness_(slowness), began_(clock.now()), usual_(usual) {}

  bool has_passed();
  Duration elapsed() const { return clock_.now() - began_; }

 private:
  const ports::Lane& clock_;
  Slowness& slowness_;
  Instant began_;
  Duration usual_;
  bool has_measured_ = false;
};

}  // namespace synod::cli
