#include "orchestration/master/zkbrowser/session_clients.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace synod::master {

namespace {

constexpr Duration cons_patience = Duration::millis(300);
constexpr std::size_t cons_size_max = 4 << 20;

}  // namespace

// " /127.0.0.1:41234[1](queued=0,recved=4,sent=4,sid=0x1000...,lop=PING,..."
void read_cons(const std::string& answer, std::map<std::int64_t, std::string>& out) {
  for (std::size_t begin = 0; begin < answer.size();) {
    const std::size_t end = std::min(answer.find('\n', begin), answer.size());
    const std::string line = answer.substr(begin, end - begin);
    begin = end + 1;
    const std::size_t slash = line.find('/');
    // Behind the port: addresses of IPv6 may stand in brackets of their own.
    const std::size_t bracket = line.find('[', !line.contains("]:") ? 0 : line.find("]:"));
    const std::string sign = ",sid=0x";
    const std::size_t sid = line.find(sign);
    if (slash == std::string::npos || bracket == std::string::npos || bracket <= slash ||
        sid == std::string::npos) {
      continue;
    }
    std::uint64_t session = 0;
    std::from_chars(line.data() + sid + sign.size(), line.data() + line.size(), session, 16);
    out[static_cast<std::int64_t>(session)] = line.substr(slash + 1, bracket - slash - 1);
  }
}

class SessionClients::Question : public ports::StreamHandler {
 public:
  Question(SessionClients& owner, const ports::HostPort& server) : owner_(owner) {
    owner_.network_.resolve(owner_.lane_, server,
                            scope_.wrap([this](Result<std::vector<ports::Address>> found) {
                              if (!found) {
                                owner_.answered("");
                                return;
                              }
                              dial(found->front());
                            }));
  }

  void on_bytes(ByteView bytes) override {
    if (answer_.size() + bytes.size() <= cons_size_max) {
      answer_ += bytes;
    }
  }
  void on_eof() override { stream_->close(); }
  void on_closed(const Error& /*reason*/) override {
    // The stream may not be destroyed in its own callback.
    owner_.lane_.after(Duration(), scope_.wrap([this] { owner_.answered(answer_); }));
  }

 private:
  void dial(const ports::Address& address) {
    dial_ = owner_.network_.dial(owner_.lane_, address, {cons_patience, {}},
                                 scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> made) {
                                   if (!made) {
                                     owner_.answered("");
                                     return;
                                   }
                                   stream_ = *std::move(made);
                                   stream_->attach(owner_.lane_, *this);
                                   stream_->write("cons");
                                 }));
  }

  SessionClients& owner_;
  std::string answer_;
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  ports::Scope scope_;
};

SessionClients::SessionClients(ports::Lane& lane, ports::Network& network,
                               const std::vector<ports::HostPort>& servers,
                               std::function<void()> done)
    : lane_(lane), network_(network), done_(std::move(done)), left_(servers.size()) {
  deadline_ = lane_.after(cons_patience, scope_.wrap([this] { finish(); }));
  for (const ports::HostPort& server : servers) {
    questions_.push_back(std::make_unique<Question>(*this, server));
  }
}

SessionClients::~SessionClients() { lane_.cancel(deadline_); }

std::string SessionClients::of(std::int64_t session) const {
  const auto it = clients_.find(session);
  return it == clients_.end() ? "" : it->second;
}

void SessionClients::answered(const std::string& answer) {
  read_cons(answer, clients_);
  if (--left_ == 0) {
    finish();
  }
}

void SessionClients::finish() {
  if (done_) {
    std::exchange(done_, nullptr)();
  }
}

}  // namespace synod::master
