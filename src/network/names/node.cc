#include "network/names/node.h"

#include "platform/ports/submit.h"

namespace synod::names {
namespace {

constexpr std::size_t kept_size_max = 256 << 20;

}  // namespace

Node::Node(const NodePorts& ports, NodeOptions options)
    : ports_(ports),
      options_(std::move(options)),
      directory_(ports.lane),
      follower_(ports.lane, ports.network, options_.tls, directory_),
      reporter_(ports.lane, ports.network, options_.tls,
                [this] { return follower_.server_address(); }) {
  read_kept();
}

void Node::read_kept() {
  if (options_.file.empty()) {
    ports_.lane.after(Duration(), scope_.wrap([this] { start(""); }));
    return;
  }
  ports::submit(
      ports_.lane, ports_.files_lane,
      [disk = &ports_.disk, path = options_.file] {
        return ports::read_file(*disk, path, kept_size_max).value_or("");
      },
      scope_.wrap([this](const Bytes& kept) { start(kept); }));
}

void Node::start(const Bytes& kept) {
  if (!kept.empty()) {
    const bool is_whole = take_kept(kept, &directory_);
    ports_.lane.log().info(
        "names", "{}: {}", options_.file,
        is_whole ? "serving the cached service table until a scheduler sends the current one"
                 : "cannot be read and is ignored");
  }
  if (!options_.file.empty()) {
    cache_ = std::make_unique<TableCache>(ports_.lane, ports_.files_lane, ports_.disk, directory_,
                                          options_.file);
  }
  if (options_.follows_used_alone) {
    interest_ = std::make_unique<Interest>(ports_.lane, directory_, follower_);
  }
  schedulers_ = std::make_unique<Schedulers>(ports_.lane, ports_.network, options_.connect,
                                             options_.session_timeout,
                                             [this](const std::vector<ports::HostPort>& found) {
                                               follower_.follow(found);
                                               if (options_.on_schedulers) {
                                                 options_.on_schedulers(found);
                                               }
                                             });
}

}  // namespace synod::names
