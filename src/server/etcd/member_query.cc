#include "server/etcd/member_query.h"

#include <memory>

#include "coordination/coordinator/peer/messages.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/resolve.h"

namespace synod::cli {
namespace {

constexpr Duration member_dial_timeout = Duration::millis(1500);

class MemberQuery final : public ports::StreamHandler {
 public:
  MemberQuery(machine::Machine& machine, const ports::HostPort& peer, ports::Tls tls,
              std::function<void()> done)
      : machine_(machine), tls_(std::move(tls)), done_(std::move(done)) {
    machine.network().resolve(machine.main_lane(), peer, scope_.wrap([this](auto&& addresses) {
      if (!addresses) {
        return end(addresses.error().message);
      }
      addresses_ = *addresses;
      dial(0);
    }));
  }

  MemberAnswer answer;

 private:
  void dial(std::size_t index) {
    const auto dialled = [this, index](Result<std::unique_ptr<ports::Stream>> stream) {
      if (stream) {
        answer.has_connected = true;
        stream_ = std::move(stream).value();
        stream_->attach(machine_.main_lane(), *this);
        stream_->write(coordinator::peer::encode_frame(coordinator::peer::MemberSettings()));
      } else if (index + 1 < addresses_.size()) {
        dial(index + 1);
      } else {
        end(stream.error().message);
      }
    };
    dials_.push_back(machine_.network().dial(machine_.main_lane(), addresses_[index],
                                             {member_dial_timeout, tls_}, dialled));
  }

  void on_bytes(ByteView bytes) override {
    reader_.feed(bytes);
    const Result<ByteView> payload = reader_.next();
    if (payload && payload->empty()) {
      return;
    }
    const auto frame = coordinator::peer::decode_payload(payload ? *payload : ByteView());
    const auto* said = frame ? std::get_if<coordinator::peer::MemberSettings>(&*frame) : nullptr;
    for (std::size_t i = 1; said != nullptr && i < said->names_and_values.size(); i += 2) {
      answer.settings[said->names_and_values[i - 1]] = said->names_and_values[i];
    }
    end("it lists no members");
  }
  void on_eof() override { end("it closed the connection"); }
  void on_closed(const Error& reason) override { end(reason.message); }

  void end(const std::string& trouble) {
    if (done_) {
      answer.trouble = trouble;
      std::exchange(done_, nullptr)();
    }
  }

  machine::Machine& machine_;
  const ports::Tls tls_;
  std::function<void()> done_;
  std::vector<ports::Address> addresses_;
  std::vector<std::unique_ptr<ports::Dial>> dials_;
  std::unique_ptr<ports::Stream> stream_;
  coordinator::peer::FrameReader reader_;
  ports::Scope scope_;
};

}  // namespace

PeerPortHolder::PeerPortHolder(machine::Machine& machine, const ports::HostPort& at,
                               const coordinator::peer::PeerTls& tls) {
  const auto listen = [this, &machine, tls](const Result<std::vector<ports::Address>>& addresses) {
    if (!addresses) {
      return;
    }
    ports::Network& network = machine.network();
    auto listener =
        network.listen(machine.main_lane(), ports::with_ipv6(network, addresses->front()),
                       {.tls = tls.listen}, [](const std::unique_ptr<ports::Stream>&) {});
    if (listener) {
      listener_ = std::move(listener).value();
    }
  };
  machine.network().resolve(machine.main_lane(), at, scope_.wrap(listen));
}

std::optional<std::vector<MemberAnswer>> query_members(machine::Machine& machine,
                                                       const std::vector<ports::HostPort>& peers,
                                                       const coordinator::peer::PeerTls& tls,
                                                       Duration timeout) {
  std::size_t pending = peers.size();
  std::vector<std::unique_ptr<MemberQuery>> queries;
  for (const ports::HostPort& peer : peers) {
    ports::Tls dial = tls.dial;
    dial.peer_host = tls.checks_dialled ? peer.host : "";
    queries.push_back(std::make_unique<MemberQuery>(machine, peer, std::move(dial), [&] {
      if (--pending == 0) {
        machine.stop();
      }
    }));
  }
  const ports::TimerId timer = machine.main_lane().after(timeout, [&machine] { machine.stop(); });
  const bool is_interrupted = machine.run() != 0;
  machine.main_lane().cancel(timer);
  std::vector<MemberAnswer> answers;
  answers.reserve(queries.size());
  for (const auto& query : queries) {
    answers.push_back(query->answer);
  }
  return is_interrupted ? std::nullopt : std::optional(answers);
}

}  // namespace synod::cli
