// The messages that a write among three servers needs, and no others: for the do-nothing server.
//
// A follower forwards its clients' writes to the fixed leader. The leader sends each batch to both
// followers and flushes it. The first follower that has flushed it completes the quorum.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace synod::bench {

class Quorum {
 public:
  explicit Quorum(bool leads) : leads_(leads) {}

  // `out` takes the frames for that server, and outlives this.
  std::size_t add_peer(std::string* out);
  // The reply must wait until chosen() has reached what this returns.
  std::uint32_t write(std::string_view frame);
  void hear(std::size_t peer, std::string_view frame);
  // Ends a turn. What it returns must be flushed, after the frames for the peers were sent.
  std::string propose();
  void flushed();
  std::uint32_t chosen() const { return chosen_; }

 private:
  struct Peer {
    std::string* out = nullptr;
    std::uint32_t forwarded = 0;  // the last of its turns
    std::uint32_t told = 0;
  };
  struct Batch {
    std::uint32_t turn = 0;
    std::vector<std::uint32_t> forwarded;  // by peer
  };

  void choose_through(std::uint32_t turn);

  const bool leads_;
  std::vector<Peer> peers_;
  std::string proposed_;
  std::string accepted_;
  std::deque<Batch> open_;
  std::uint32_t turn_ = 0;
  std::uint32_t accepted_turn_ = 0;
  std::uint32_t chosen_ = 0;
};

}  // namespace synod::bench
