#include "orchestration/agent/replicas/replica.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/agent/replicas/device_steps.sh.h"
#include "orchestration/agent/replicas/file_steps.sh.h"
#include "orchestration/replication/messages.h"
#include "platform/base/text/strings.h"

namespace synod::agent {

using replication::Content;
using replication::Step;

constexpr Duration hung_after = Duration::seconds(60);
constexpr std::int64_t connections_tried_max = 3;

bool Replica::follow(const replication::Resource& record, const std::string& self) {
  if (record.epoch > record_.epoch) {
    attempts_.clear();
    copy_.files.has_failed_copy = false;
  }
  replication::Resource own = record_;
  own.integrity = record.integrity;  // 0.8.0 drops it, and keeps the epoch
  if (record.epoch <= record_.epoch && record != own) {
    return false;
  }
  record_ = record;
  self_ = self;
  return true;
}

void Replica::advance(const replication::Device& with_its_minor) {
  // Until it has attached its disk, that device may be another resource's.
  const replication::Device device =
      copy_.setup.is_attached ? with_its_minor : replication::Device();
  // The counters are those of the local disk.
  if (!device.has_requests || !copy_.device.has_requests || device.is_frozen ||
      device.disk == replication::Disk::failed || device.written_kib != copy_.device.written_kib ||
      device.read_kib != copy_.device.read_kib) {
    progressed_at_ = host_.lane.now();
  }
  copy_.device = device;
  copy_.device.is_hung = host_.lane.now() - progressed_at_ >= hung_after;
  copy_.device.cannot_connect =
      device.link == replication::Link::standalone &&
      std::ranges::any_of(attempts_, [](const auto& one) {
        return (one.first == Step::connect || one.first == Step::connect_discarding) &&
               one.second.count >= connections_tried_max;
      });
  if (self_.empty() || is_removed_) {
    return;
  }
  const replication::Steps on_device = device_steps(record_, self_, copy_);
  replication::Steps on_files =
      inspect_at_ ? file_steps(record_, self_, copy_) : replication::Steps();
  if (copy_.setup.epoch != 0 && !device.is_frozen &&
      (!inspect_at_ || (device.is_primary && host_.lane.now() >= *inspect_at_))) {
    on_files.push_back(Step::inspect);
  }
  std::erase_if(attempts_, [&](const auto& one) {
    return host_.lane.now() >= one.second.next_at &&
           std::ranges::count(on_device, one.first) + std::ranges::count(on_files, one.first) == 0;
  });
  start_first(on_device, on_device_);
  start_first(on_files, on_files_);
}

bool Replica::is_in_use(Step step) const {
  return (step == Step::import_volumes || step == Step::export_volumes) &&
         std::ranges::any_of(record_.names(), host_.is_mounted);
}

void Replica::start_first(const replication::Steps& steps, std::unique_ptr<PipedProgram>& slot) {
  const auto due = std::ranges::find_if(steps, [this](Step one) {
    return (!attempts_.contains(one) || host_.lane.now() >= attempts_.at(one).next_at) &&
           !is_in_use(one);
  });
  if (slot != nullptr || due == steps.end()) {
    return;
  }
  const Step step = *due;
  if (step != Step::inspect) {
    host_.lane.log().info("replicas", "{}, epoch {}: {}", record_.id, record_.epoch,
                          to_string(step));
  }
  auto program = host_.start(step >= Step::inspect ? file_steps_sh : device_steps_sh,
                             to_string(step), variables());
  if (!program) {
    return finish(step, record_.epoch, program.error());
  }
  copy_.files.is_copying |= step == Step::import_volumes;
  slot = *std::move(program);
  slot->read([this, &slot, step, epoch = record_.epoch](const Result<Bytes>& output) {
    finish(step, epoch, output);
    const Host& host = host_;
    slot.reset();
    host.step_ended();
  });
}

void Replica::finish(Step step, std::int64_t epoch, const Result<Bytes>& output) {
  const Instant now = host_.lane.now();
  const Result<json::Value> state = output ? json::parse(*output) : output.error();
  if (epoch == record_.epoch) {
    Attempt& attempt = attempts_[step];
    attempt.next_at = now + Duration::millis(std::min<std::int64_t>(++attempt.count, 20) * 500);
    attempt.error = state ? ""
                          : fmt::format("the step {} failed: {:.300}", to_string(step),
                                        text::trim(state.error().message));
  }
  const auto failed =
      std::ranges::find_if(attempts_, [](const auto& one) { return !one.second.error.empty(); });
  if (failed != attempts_.end() || !copy_.files.has_failed_copy) {
    copy_.error = failed == attempts_.end() ? "" : failed->second.error;
  }
  if (!state) {
    host_.lane.log().warning("replicas", "{}: {} failed: {}", record_.id, to_string(step),
                             state.error().message);
    if (step == Step::import_volumes) {
      copy_.files.is_copying = false;
      copy_.files.has_failed_copy = true;
      copy_.files.import_mib = 0;  // no import begins before an inspection shows what is left
    } else if (step == Step::export_volumes) {
      copy_.files.has_failed_copy = true;
      copy_.files.volumes.clear();  // until an inspection shows which are still linked
      inspect_at_.reset();
    }
    // It may have been done in part.
    copy_.files.is_mounted &= step != Step::fsck;
    copy_.setup.is_attached &= step != Step::attach && step != Step::create;
    copy_.setup.is_open |= step == Step::open;
    copy_.setup.is_paused |= step == Step::pause;
  } else if (step >= Step::inspect) {
    const bool has_failed_copy = copy_.files.has_failed_copy;
    copy_.files = replication::files_from(*state);
    copy_.files.has_failed_copy = has_failed_copy;
    inspect_at_ = now + Duration::seconds(std::max<std::int64_t>(10, host_.copies()));
  } else {
    copy_.setup = replication::setup_from(*state);
    is_removed_ = step == Step::remove && copy_.setup.epoch == 0;
    if (inspect_at_ && !copy_.files.imported.empty()) {
      inspect_at_ = now;  // the apps wait for what it finds
    }
  }
}

Replica::Variables Replica::variables() const {
  const bool is_primary = record_.primary.id == self_;
  const auto words = [](const auto& names) { return fmt::to_string(fmt::join(names, " ")); };
  const replication::Member& own = is_primary ? record_.primary : record_.standby;
  return {{"ID", record_.id},
          {"NUMBER", std::to_string(record_.number)},
          {"EPOCH", std::to_string(record_.epoch)},
          {"COPY", std::to_string(own.copy)},
          {"STAGE", to_string(record_.stage)},
          {"SIZE", std::to_string(record_.size_mib)},
          {"SELF", own.host},
          {"PEER", (is_primary ? record_.standby : record_.primary).host},
          {"SECRET", record_.secret},
          {"SPACE", record_.name_space},
          {"VOLUMES", words(record_.names())},
          {"SYNCHRONOUS", words(record_.synchronous)},
          {"CREATES", words(record_.names(Content::to_create))},
          {"IMPORTS", is_primary ? words(record_.names(Content::to_import)) : ""},
          {"COMPARISON", std::to_string(record_.integrity.comparison)},
          {"UNERASED", std::to_string(record_.integrity.unerased_from_mib)},
          {"REPAIR", std::to_string(record_.integrity.repair)},
          {"RECORD", json::to_string(to_json(record_))}};
}

}  // namespace synod::agent
