#include "orchestration/agent/disk/ballast.h"

#include "platform/ports/submit.h"

namespace synod::agent {

void Ballast::hold(std::int64_t size_bytes) {
  if (file_ != nullptr || is_pending() || ports_.lane.now() < retry_at_) {
    return;
  }
  retry_at_ = ports_.lane.now() + Duration::seconds(600);
  const std::string path = shell_.directory + "/meta/ballast";
  ports::ProcessSpec spec = shell_;
  // On a tmpfs it would take memory.
  spec.argv = {"/bin/sh", "-c",
               R"sh([ "$(stat -f -c %T .)" != tmpfs ] && fallocate -l "$1" "$0")sh", path,
               std::to_string(size_bytes)};
  auto started = PipedProgram::start(ports_.lane, ports_.processes, std::move(spec),
                                     PipedProgram::Direction::reads_output);
  if (!started) {
    return;
  }
  program_ = *std::move(started);
  program_->read([this, path](const Result<Bytes>& end) {
    ports::submit(
        ports_.lane, ports_.journal_lane,
        [disk = &ports_.disk, path, is_whole = end.has_value()] {
          auto file = disk->open(path, ports::OpenMode::read);
          const bool is_held = disk->remove(path) && file && is_whole;
          return std::shared_ptr<ports::File>(is_held ? *std::move(file) : nullptr);
        },
        scope_.wrap([this](const std::shared_ptr<ports::File>& file) {
          program_.reset();
          file_ = file;
        }));
  });
}

void Ballast::release() {
  if (file_ != nullptr) {
    ports_.lane.log().warning("agent", "the disk is full; releasing the space that was held back");
    retry_at_ = {};
    ports_.journal_lane.post([file = std::move(file_)]() mutable { file.reset(); });
  }
}

}  // namespace synod::agent
