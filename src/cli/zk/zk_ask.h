// One request of `synod zk`, and its answer.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "cli/zk/zk_words.h"
#include "server/calls/zk_connection.h"

namespace synod::cli {

// `path` is what the request is about, for the error's words. timed_out: its outcome is unknown.
template <typename T>
Result<T> ask(ZkConnection& connection, const std::string& path, Duration timeout,
              const std::function<void(zkclient::Done<T>)>& request) {
  // Shared with the callback, which may come after we gave up.
  auto answer = std::make_shared<std::optional<zkclient::Answer<T>>>();
  request([answer](zkclient::Answer<T> a) { answer->emplace(std::move(a)); });
  if (!connection.turn_until([&] { return answer->has_value(); }, timeout)) {
    return Error{ErrorCode::timed_out,
                 fmt::format("no answer within {} ms; outcome unknown", timeout.millis())};
  }
  if (!(*answer)->has_value()) {
    return to_error((*answer)->error(), path);
  }
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move((*answer)->value());
  }
}

}  // namespace synod::cli
