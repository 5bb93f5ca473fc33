#include "network/names/dns_forwarder.h"

#include <algorithm>
#include <list>

#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::names {
namespace {

constexpr Duration next_server_after = Duration::seconds(1);
// Resolvers give up after five seconds.
constexpr Duration forwarding_timeout = Duration::seconds(4);
constexpr Duration silent_server_last_for = Duration::seconds(30);
constexpr std::size_t dns_header_size = 12;

}  // namespace

class DnsForwarder::Query {
 public:
  Query(DnsForwarder& owner, std::uint64_t number, const dns::Question& question, ByteView message,
        bool by_tcp, Done done)
      : owner_(owner),
        number_(number),
        section_(question.section),
        client_id_(message.substr(0, 2)),
        message_(message),
        by_tcp_(by_tcp),
        done_(std::move(done)),
        servers_(owner.servers_) {
    const std::uint64_t id = owner_.lane_.entropy().next();
    message_[0] = static_cast<char>(id >> 8);
    message_[1] = static_cast<char>(id);
    std::erase_if(owner_.silent_until_,
                  [now = owner_.lane_.now()](const auto& one) { return one.second <= now; });
    std::stable_partition(servers_.begin(), servers_.end(), [this](const ports::Address& server) {
      return !owner_.silent_until_.contains(server);
    });
    deadline_ = owner_.lane_.after(forwarding_timeout, [this] { finish(last_failure_); });
    ask_next();
  }
  ~Query() {
    owner_.lane_.cancel(deadline_);
    owner_.lane_.cancel(timer_);
  }

  void give_up() { finish(std::nullopt); }

 private:
  struct Attempt final : ports::StreamHandler {
    Attempt(Query& of, ports::Address to) : query(of), server(std::move(to)) {}

    void on_bytes(ByteView bytes) override {
      input += bytes;
      const auto byte = [this](std::size_t i) { return static_cast<unsigned char>(input[i]); };
      const std::size_t size = input.size() < 2 ? 0 : std::size_t{byte(0)} << 8 | byte(1);
      if (input.size() >= 2 + size) {
        stream->close();
        query.on_response(*this, ByteView(input).substr(2, size));
      }
    }
    void on_eof() override { stream->close(); }
    void on_closed(const Error&) override { query.on_failure(*this); }

    Query& query;
    const ports::Address server;
    std::unique_ptr<ports::Datagrams> socket;
    std::unique_ptr<ports::Dial> dial;
    std::unique_ptr<ports::Stream> stream;
    Bytes input;
    bool has_failed = false;
  };

  void ask_next() {
    owner_.lane_.cancel(timer_);
    if (attempts_.size() == servers_.size()) {
      if (std::ranges::all_of(attempts_, &Attempt::has_failed)) {
        finish(last_failure_);
      }
      return;
    }
    Attempt& attempt = attempts_.emplace_back(*this, servers_[attempts_.size()]);
    timer_ = owner_.lane_.after(next_server_after, [this, &attempt] {
      owner_.silent_until_[attempt.server] = owner_.lane_.now() + silent_server_last_for;
      ask_next();
    });
    by_tcp_ ? ask_by_tcp(attempt) : ask_by_udp(attempt);
  }

  void ask_by_udp(Attempt& attempt) {
    const bool is_ipv6 = attempt.server.host.contains(':');
    auto socket = owner_.datagrams_.open(
        owner_.lane_, {is_ipv6 ? "::" : "0.0.0.0", 0},
        [this, &attempt](const ports::Address& from, ByteView response) {
          if (from.port == attempt.server.port &&
              dns::address_bytes(from.host) == dns::address_bytes(attempt.server.host)) {
            on_response(attempt, response);
          }
        });
    if (!socket) {
      return on_failure(attempt);
    }
    attempt.socket = std::move(*socket);
    attempt.socket->send(attempt.server, message_);
  }

  void ask_by_tcp(Attempt& attempt) {
    attempt.dial = owner_.network_.dial(
        owner_.lane_, attempt.server, {.timeout = forwarding_timeout},
        [this, &attempt](Result<std::unique_ptr<ports::Stream>> stream) {
          if (!stream) {
            return on_failure(attempt);
          }
          attempt.stream = std::move(*stream);
          attempt.stream->attach(owner_.lane_, attempt);
          const std::size_t size = message_.size();
          attempt.stream->write(Bytes{static_cast<char>(size >> 8), static_cast<char>(size)} +
                                message_);
        });
  }

  void on_response(Attempt& attempt, ByteView response) {
    if (response.size() < dns_header_size || !response.starts_with(message_.substr(0, 2)) ||
        (response[2] & 0x80) == 0) {
      return;
    }
    const auto code = static_cast<dns::Code>(response[3] & 15);
    // Some servers leave the question out of an error.
    const bool is_bare_error =
        response.size() == dns_header_size && code != dns::Code::ok && code != dns::Code::no_name;
    if (!is_bare_error &&
        !text::equals_ignoring_case(response.substr(dns_header_size, section_.size()), section_)) {
      return;
    }
    Bytes for_client = client_id_ + Bytes(response.substr(2));
    if (code == dns::Code::failed || code == dns::Code::refused ||
        code == dns::Code::not_implemented) {
      last_failure_ = std::move(for_client);
      return on_failure(attempt);
    }
    owner_.silent_until_.erase(attempt.server);
    finish(std::move(for_client));
  }

  void on_failure(Attempt& attempt) {
    if (!std::exchange(attempt.has_failed, true) && done_) {
      ask_next();
    }
  }

  void finish(std::optional<Bytes> response) {
    if (const Done done = std::exchange(done_, nullptr)) {
      owner_.lane_.cancel(timer_);
      // On a later turn: the caller may be one of our sockets.
      owner_.lane_.post(owner_.scope_.wrap(
          [&owner = owner_, number = number_] { owner.queries_.erase(number); }));
      done(std::move(response));
    }
  }

  DnsForwarder& owner_;
  const std::uint64_t number_;
  const Bytes section_;
  const Bytes client_id_;
  Bytes message_;
  const bool by_tcp_;
  Done done_;  // null once called
  std::vector<ports::Address> servers_;
  std::list<Attempt> attempts_;
  std::optional<Bytes> last_failure_;
  ports::TimerId deadline_;
  ports::TimerId timer_;
};

DnsForwarder::DnsForwarder(ports::Lane& lane, ports::Network& network,
                           ports::DatagramNetwork& datagrams, std::size_t queries_max)
    : lane_(lane), network_(network), datagrams_(datagrams), queries_max_(queries_max) {}

DnsForwarder::~DnsForwarder() = default;

void DnsForwarder::forward(const dns::Question& question, ByteView message, bool by_tcp,
                           Done done) {
  // Queries for one slow domain must not keep all others out.
  if (queries_.size() >= queries_max_) {
    queries_.extract(queries_.begin()).mapped()->give_up();
  }
  const std::uint64_t number = ++queries_made_;
  queries_[number] =
      std::make_unique<Query>(*this, number, question, message, by_tcp, std::move(done));
}

}  // namespace synod::names
