#include "network/names/dns_server.h"

#include <algorithm>

namespace synod::names {
namespace {

constexpr Duration retry_interval = Duration::seconds(1);
constexpr std::size_t tcp_callers_max = 200;
constexpr Duration tcp_silence_max = Duration::seconds(10);
// Whatever the asker could read: HAProxy takes no more, and larger ones are seldom delivered whole.
constexpr std::size_t datagram_size_max = 8192;
constexpr std::size_t waiting_questions_max = 2000;
// Resolvers give up after five seconds.
constexpr Duration question_waits_max = Duration::seconds(2);

}  // namespace

std::vector<std::string> hosts_of(const ports::Network& network, const std::string& ip) {
  if (ip != "0.0.0.0" && ip != "::") {
    return {ip};
  }
  std::vector<std::string> hosts;
  for (const ports::Address& own : network.local_addresses()) {
    if (!own.host.contains('%')) {
      hosts.push_back(own.host);
    }
  }
  return hosts;
}

// One connection: questions with their lengths in front, answered one after the other.
class DnsServer::Caller final : public ports::StreamHandler {
 public:
  Caller(DnsServer& server, const Place& place, std::uint64_t number,
         std::unique_ptr<ports::Stream> stream)
      : server_(server), place_(place), number_(number), stream_(std::move(stream)) {
    stream_->attach(server_.lane_, *this);
    wait();
  }
  ~Caller() override { server_.lane_.cancel(timer_); }

  void on_bytes(ByteView bytes) override {
    in_ += bytes;
    while (in_.size() >= 2) {
      const std::size_t size = static_cast<std::size_t>(static_cast<unsigned char>(in_[0])) << 8 |
                               static_cast<unsigned char>(in_[1]);
      if (in_.size() < 2 + size) {
        break;
      }
      ++unanswered_;
      const bool is_question =
          server_.hear(place_, stream_->peer().address, ByteView(in_).substr(2, size), true,
                       scope_.wrap([this](const Bytes& told) { tell(told); }));
      in_.erase(0, 2 + size);
      if (!is_question || stream_->buffered() > dns::stream_size_max * 4) {
        return stream_->close();
      }
      wait();
    }
  }
  void on_eof() override {
    has_ended_ = true;
    if (unanswered_ == 0) {
      stream_->close();
    }
  }
  void on_closed(const Error&) override {
    server_.lane_.after(Duration(), server_.scope_.wrap([&server = server_, number = number_] {
      server.callers_.erase(number);
    }));
  }

 private:
  void tell(const Bytes& answer) {
    Bytes framed{static_cast<char>(answer.size() >> 8), static_cast<char>(answer.size())};
    stream_->write(framed + answer);
    if (--unanswered_ == 0 && has_ended_) {
      stream_->close();
    }
  }

  void wait() {
    server_.lane_.cancel(timer_);
    timer_ = server_.lane_.after(tcp_silence_max, scope_.wrap([this] { stream_->close(); }));
  }

  DnsServer& server_;
  const Place& place_;
  const std::uint64_t number_;
  std::unique_ptr<ports::Stream> stream_;
  Bytes in_;
  std::size_t unanswered_ = 0;
  bool has_ended_ = false;
  ports::TimerId timer_;
  ports::Scope scope_;
};

DnsServer::DnsServer(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
                     Directory& directory, std::vector<DnsPlace> places, DnsOptions options)
    : lane_(lane),
      network_(network),
      datagrams_(datagrams),
      directory_(directory),
      options_(std::move(options)) {
  for (DnsPlace& place : places) {
    places_.push_back({std::move(place), nullptr, nullptr});
  }
  directory_.add(*this);
  listen();
}

DnsServer::~DnsServer() {
  directory_.remove(*this);
  lane_.cancel(retry_);
  lane_.cancel(waiting_timer_);
}

void DnsServer::on_replaced() {
  listen();
  answer_waiting();
}

void DnsServer::listen() {
  lane_.cancel(retry_);
  std::string trouble;
  for (Place& place : places_) {
    const ports::Address& at = place.place.at;
    if (!directory_.is_known() && !place.place.forwards_for) {
      continue;
    }
    if (place.datagrams == nullptr) {
      auto opened = datagrams_.open(
          lane_, at,
          // Only called while the socket is there, which goes with the place.
          [this, &place](const ports::Address& from, ByteView message) {
            hear(place, from, message, false,
                 [&place, from](const Bytes& told) { place.datagrams->send(from, told); });
          });
      if (!opened) {
        trouble = opened.error().message;
        continue;
      }
      place.datagrams = std::move(*opened);
      lane_.log().info("names", "serving DNS on {}", ports::to_string(at));
    }
    if (place.listener == nullptr) {
      auto listener = network_.listen(
          lane_, at, {}, [this, &place](auto stream) { accept(place, std::move(stream)); });
      if (listener) {
        place.listener = std::move(*listener);
      } else {
        trouble = listener.error().message;
      }
    }
  }
  if (trouble != trouble_ && !trouble.empty()) {
    lane_.log().info("names", "{}: retrying every second", trouble);
  }
  trouble_ = trouble;
  if (!trouble_.empty()) {
    retry_ = lane_.after(retry_interval, scope_.wrap([this] { listen(); }));
  }
}

bool DnsServer::can_answer(const dns::Question& question) const {
  bool can = directory_.is_known() || !dns::is_cluster_name(question);
  for (const std::string& name : dns::names_needed(question)) {
    can = directory_.need(name) && can;
  }
  return can;
}

bool DnsServer::is_pending(const dns::Question& question) const {
  if (!options_.is_pending || question.type != dns::Type::a) {
    return false;
  }
  return std::ranges::any_of(dns::names_needed(question), [this](const std::string& name) {
    const core::Row* row = directory_.table().find_dotted(name);
    return row != nullptr ? options_.is_pending(*row)
                          : dns::is_starting_member(directory_.table(), name);
  });
}

bool DnsServer::is_ready(Asked* asked, bool* is_known) const {
  const dns::Question& question = asked->question;
  if (options_.local_answer && !asked->message.empty() && question.fault == dns::Code::ok) {
    asked->local = options_.local_answer(asked->from, question);
  }
  *is_known = asked->local ? asked->local->code != dns::Code::failed : can_answer(question);
  return *is_known && !is_pending(question);
}

bool DnsServer::hear(const Place& place, const ports::Address& from, ByteView message, bool by_tcp,
                     Reply reply) {
  auto question = dns::read_question(message);
  if (!question) {
    return false;
  }
  const bool may_forward = place.place.forwards_for && place.place.forwards_for(from);
  Asked asked{&place, *std::move(question), Bytes(may_forward ? message : ByteView()),
              by_tcp, std::move(reply),     lane_.now(),
              from};
  bool is_known = false;
  if (is_ready(&asked, &is_known) || waiting_.size() >= waiting_questions_max) {
    answer(std::move(asked), is_known);
    return true;
  }
  waiting_.push_back(std::move(asked));
  if (waiting_.size() == 1) {
    answer_waiting();
  }
  return true;
}

void DnsServer::answer_waiting() {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    bool is_known = false;
    if (is_ready(&*it, &is_known) || lane_.now() - it->since >= question_waits_max) {
      answer(std::move(*it), is_known);
      it = waiting_.erase(it);
    } else {
      ++it;
    }
  }
  lane_.cancel(waiting_timer_);
  if (!waiting_.empty()) {
    waiting_timer_ =
        lane_.after(question_waits_max / 10, scope_.wrap([this] { answer_waiting(); }));
  }
}

void DnsServer::answer(Asked asked, bool is_known) {
  const dns::Question& question = asked.question;
  const DnsPlace& place = asked.place->place;
  dns::Answer told;
  if (!is_known) {
    told.code = dns::Code::failed;  // never "there is none"
  } else if (asked.local) {
    told = *asked.local;
  } else if (question.fault == dns::Code::ok) {
    told =
        dns::answer({directory_.table(), place.own_address, directory_.covers(all_names),
                     place.own_address ? options_.reaches_container : nullptr, options_.virtual_ips,
                     place.own_address && options_.is_steered && options_.is_steered(),
                     options_.is_container_address},
                    question);
  }
  told.offers_recursion = !asked.message.empty();
  if (told.code == dns::Code::refused && told.offers_recursion) {
    return options_.forwarder->forward(
        question, asked.message, asked.by_tcp,
        scope_.wrap([question, reply = std::move(asked.reply)](std::optional<Bytes> response) {
          const dns::Answer failure{.code = dns::Code::failed, .offers_recursion = true};
          reply(response ? *response : dns::write_answer(question, failure, dns::plain_size_max));
        }));
  }
  for (auto* records : {&told.records, &told.additional}) {
    for (dns::Record& record : *records) {
      if (!place.gateway.empty() && record.type == dns::Type::a &&
          ports::is_loopback({record.text, 0})) {
        record.text = place.gateway;
      }
    }
  }
  if (asked.by_tcp) {
    return asked.reply(dns::write_answer(question, told, dns::stream_size_max));
  }
  // Who can read so much takes some instances for all, and does not come by TCP.
  const bool cut = question.size_max >= datagram_size_max;
  asked.reply(
      dns::write_answer(question, told, std::min(question.size_max, datagram_size_max), cut));
}

void DnsServer::accept(const Place& place, std::unique_ptr<ports::Stream> stream) {
  if (callers_.size() >= tcp_callers_max) {
    callers_.erase(callers_.begin());
  }
  const std::uint64_t number = ++called_;
  callers_[number] = std::make_unique<Caller>(*this, place, number, std::move(stream));
}

}  // namespace synod::names
