// Runs work on another Lane and delivers its result on the caller's.
//
//   submit(lane_, files_lane_, [&disk, path] { return read_file(disk, path, size_max); },
//          scope_.wrap([this](Result<Bytes> text) { ... }));
//
// Work starts in the order of submission and results arrive in that order, also when a queue is
// full (Lane::post).
//
// Threads  `work` runs on `to`; `done` runs on `from`, which must outlive the work. Nothing runs on
//          a Lane that has ended.
// Memory   Both callables and the result are moved, never copied. The caller bounds how much it
//          has in flight.
#pragma once

#include <type_traits>
#include <utility>

#include "platform/ports/lane.h"

namespace synod::ports {

// `done` takes what `work` returns, or nothing if that is void.
template <typename Work, typename Done>
void submit(Lane& from, Lane& to, Work work, Done done) {
  to.post([&from, work = std::move(work), done = std::move(done)]() mutable {
    if constexpr (std::is_void_v<std::invoke_result_t<Work&>>) {
      work();
      from.post(std::move(done));
    } else {
      from.post([done = std::move(done), result = work()]() mutable { done(std::move(result)); });
    }
  });
}

}  // namespace synod::ports
