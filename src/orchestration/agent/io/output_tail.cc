#include "orchestration/agent/io/output_tail.h"

#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

constexpr Duration tail_interval = Duration::millis(50);
constexpr std::uint64_t tail_piece_bytes = 256 << 10;
constexpr std::array<const char*, 2> tailed_files = {"stdout", "stderr"};

}  // namespace

OutputTail::OutputTail(const LauncherPorts& ports, std::string sandbox,
                       std::unique_ptr<ProcessOutput> to, std::function<void()> over)
    : ports_(ports), sandbox_(std::move(sandbox)), to_(std::move(to)), over_(std::move(over)) {
  to_->on_closed(scope_.wrap([this] { over_(); }));
  look();
}

void OutputTail::look() {
  if (to_->is_behind()) {
    ports_.lane.after(tail_interval, scope_.wrap([this] { look(); }));
    return;
  }
  const bool finishing = finishing_;
  auto back = scope_.wrap([this, finishing](const Pieces& pieces) {
    const std::array<std::uint64_t, 2> before = offsets_;
    seen(pieces);
    if (finishing && begun_ && offsets_ == before) {
      return over_();
    }
    begun_ = true;
    ports_.lane.after(offsets_ == before ? tail_interval : Duration(),
                      scope_.wrap([this] { look(); }));
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, sandbox = sandbox_, offsets = offsets_, begun = begun_] {
        Pieces pieces;
        for (std::size_t i = 0; i < pieces.size(); ++i) {
          PieceRequest request;
          request.sandbox = sandbox;
          request.relative = tailed_files[i];
          request.offset = static_cast<std::int64_t>(offsets[i]);
          request.length = begun ? tail_piece_bytes : 0;
          request.absent_is_empty = true;
          if (auto piece = read_output(*disk, request); piece) {
            pieces[i] = std::move(*piece);
          }
        }
        return pieces;
      },
      back);
}

void OutputTail::seen(const Pieces& pieces) {
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    if (!begun_) {
      offsets_[i] = pieces[i].size;
      continue;
    }
    if (pieces[i].size < offsets_[i]) {
      offsets_[i] = 0;  // it has been begun anew
      continue;
    }
    to_->write(i == 0 ? Written::output : Written::errors, pieces[i].data);
    offsets_[i] = pieces[i].next_offset;
  }
}

}  // namespace synod::agent
