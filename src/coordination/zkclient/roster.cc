#include "coordination/zkclient/roster.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace synod::zkclient {
namespace {

class Remembered final : public Roster {
 public:
  std::vector<ports::HostPort> servers() override { return servers_; }
  void learn(const std::vector<ports::HostPort>& servers) override { servers_ = servers; }

 private:
  std::vector<ports::HostPort> servers_;
};

// What stands before the mark; the text keeps what is behind it.
std::string_view cut(std::string_view& text, char mark) {
  const std::size_t at = std::min(text.find(mark), text.size());
  const std::string_view before = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return before;
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || ports::is_loopback({host, 0});
}

// "host:2888:3888:participant" -> "host"; "[::1]:2888:3888" -> "::1".
std::string host_of(std::string_view peer) {
  if (peer.starts_with('[')) {
    peer.remove_prefix(1);
    return std::string(cut(peer, ']'));
  }
  return std::string(cut(peer, ':'));
}

// "2181", "0.0.0.0:2181", "10.0.0.1:2181": nothing where it says nothing.
std::optional<ports::HostPort> client_address(std::string_view text, const std::string& host) {
  const bool port_alone = !text.contains(':');
  const auto at = ports::parse_host_port((port_alone ? "0.0.0.0:" : "") + std::string(text), 0);
  if (text.empty() || !at || at->port == 0) {
    return std::nullopt;
  }
  const bool any = at->host == "0.0.0.0" || at->host == "::";
  return ports::HostPort{any ? host : at->host, at->port};
}

// "host:2888:3888:participant;[client][;TLS client]"
struct Line {
  std::string host;
  std::optional<ports::HostPort> client;
};

std::optional<Line> read_line(std::string_view line, bool by_tls) {
  const std::string_view peer = cut(line, ';');
  const std::string host = host_of(peer);
  if (host.empty() || peer.ends_with(":observer")) {
    return std::nullopt;
  }
  const std::string_view clear = cut(line, ';');
  return Line{host, client_address(by_tls ? line : clear, host)};
}

}  // namespace

std::shared_ptr<Roster> make_roster() { return std::make_shared<Remembered>(); }

std::vector<ports::HostPort> servers_of_config(ByteView text, const ports::Address& present,
                                               bool by_tls) {
  std::vector<Line> lines;
  while (!text.empty()) {
    std::string_view line = cut(text, '\n');
    if (cut(line, '=').starts_with("server.")) {
      if (auto read = read_line(line, by_tls)) {
        lines.push_back(*std::move(read));
      }
    }
  }
  std::vector<ports::HostPort> servers;
  for (const Line& line : lines) {
    // Several on one host cannot have the same port.
    const bool alone = std::count_if(lines.begin(), lines.end(), [&](const Line& other) {
                         return other.host == line.host;
                       }) == 1;
    const ports::HostPort at = line.client.value_or(ports::HostPort{line.host, present.port});
    if ((line.client || alone) && (ports::is_loopback(present) || !is_loopback(at.host)) &&
        !std::ranges::contains(servers, at)) {
      servers.push_back(at);
    }
  }
  return servers;
}

}  // namespace synod::zkclient
