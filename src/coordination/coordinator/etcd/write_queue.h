// The writes that wait for a KeyEdge's window. Namespaces take turns by bytes, and each keeps its
// order. The name "" stands for the server and for all clients that are no tasks.
//
// Threads  Confined to its owner's Lane.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace synod::coordinator::etcd {

// Write has a member `command`, with a size().
template <typename Write>
class WriteQueue {
 public:
  bool empty() const { return lines_.empty(); }

  // A namespace gets at most as much as it leaves free.
  bool has_room(std::string_view name, std::size_t size) const {
    const auto own = name.empty() ? lines_.end() : lines_.find(name);
    const bool waits = own != lines_.end();
    return writes_ + (waits ? own->second.writes.size() : 0) < writes_max &&
           bytes_ + (waits ? own->second.bytes : 0) + size <= bytes_max;
  }

  void push(std::string_view name, Write write) {
    Line& line = lines_[std::string(name)];
    line.turn = line.writes.empty() ? turn_ : line.turn;
    line.bytes += write.command.size();
    bytes_ += write.command.size();
    ++writes_;
    line.writes.push_back(std::move(write));
  }

  // Precondition: !empty().
  Write pop() {
    const auto next =
        std::ranges::min_element(lines_, {}, [](const auto& one) { return one.second.turn; });
    turn_ = next->second.turn;
    Write write = take_first(next->second);
    next->second.turn += write.command.size();
    if (next->second.writes.empty()) {
      turn_ = next->second.turn;  // or else it would be first again at its return
      lines_.erase(next);
    }
    return write;
  }

  // Removes each namespace's first writes for as long as drop(write) is true.
  template <typename Drop>
  void drop_while(Drop drop) {
    for (auto& [name, line] : lines_) {
      while (!line.writes.empty() && drop(line.writes.front())) {
        take_first(line);
      }
    }
    std::erase_if(lines_, [](const auto& one) { return one.second.writes.empty(); });
  }

 private:
  static constexpr std::size_t writes_max = 65536;
  static constexpr std::size_t bytes_max = 128 << 20;

  struct Line {
    std::deque<Write> writes;
    std::size_t bytes = 0;
    std::uint64_t turn = 0;  // the lowest goes next
  };

  Write take_first(Line& line) {
    Write write = std::move(line.writes.front());
    line.writes.pop_front();
    line.bytes -= write.command.size();
    bytes_ -= write.command.size();
    --writes_;
    return write;
  }

  std::map<std::string, Line, std::less<>> lines_;
  std::uint64_t turn_ = 0;
  std::size_t writes_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace synod::coordinator::etcd
