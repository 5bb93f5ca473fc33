#include "orchestration/replication/core/drbd_model_test.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <fstream>

#include "platform/base/text/strings.h"

namespace synod::replication {
namespace {

std::string traced_state(const ModelMachine& one) {
  constexpr const char* links[] = {"down", "standalone", "connecting", "connected"};
  constexpr const char* disks[] = {"unknown",  "failed",     "inconsistent",
                                   "outdated", "consistent", "up_to_date"};
  const Device& device = one.copy.device;
  return fmt::format("{} {}{}{}", links[static_cast<int>(device.link)],
                     disks[static_cast<int>(device.disk)], device.is_primary ? " primary" : "",
                     device.is_frozen ? " frozen" : "");
}

void play_action(DrbdModel& drbd, ModelMachine& one, std::string_view action) {
  for (int step = 0; step <= static_cast<int>(Step::unmount); ++step) {
    if (action == to_string(static_cast<Step>(step))) {
      return drbd.perform(one, static_cast<Step>(step), {.primary = {"0"}, .standby = {"1"}});
    }
  }
  if (action == "write") {
    drbd.write(one);
  } else if (action == "cut") {
    drbd.cut.emplace("0", "1");
  } else if (action == "repair") {
    drbd.cut.clear();
  } else if (action == "detach") {
    one.copy.device.disk = Disk::failed;
  } else {
    ASSERT_EQ(action, "reboot");
    drbd.power_off(one);
    one.is_on = true;
  }
}

void run_kernels(DrbdModel& drbd) {
  for (std::size_t turn = 0; turn < 8; ++turn) {
    ModelMachine& one = drbd.machines.at(turn % 2);
    drbd.run_kernel(one);
    if (one.has_waiting_write) {
      drbd.write(one);
    }
  }
}

TEST(DrbdModel, BehavesAsTheRealOne) {
  std::ifstream trace(SYNOD_SOURCE_DIR "/drbd_trace.txt");
  ASSERT_TRUE(trace.is_open());
  DrbdModel drbd;
  for (std::string line; std::getline(trace, line);) {
    if (line.starts_with('#')) {
      continue;
    }
    const std::string actions = line.substr(0, line.find(" = "));
    for (const std::string_view action : text::fields(actions)) {
      play_action(drbd, drbd.at({action.front()}), action.substr(2));
      run_kernels(drbd);
    }
    ASSERT_EQ(line, fmt::format("{} = {}, {}, {}", actions, traced_state(drbd.at("0")),
                                traced_state(drbd.at("1")), drbd.acknowledged.size()));
  }
  EXPECT_EQ(drbd.violation, "");
}

}  // namespace
}  // namespace synod::replication
