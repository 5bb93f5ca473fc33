#include <utility>

#include "orchestration/executor/probe.h"
#include "platform/http/client.h"

namespace synod::executor {

namespace {

constexpr int redirects_max = 50;                       // curl's
constexpr Duration for_ever = Duration::seconds(3600);  // whoever asks has a timeout of his own

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

// Where a Location leads, seen from `from`.
Result<http::Url> next_url(const http::Url& from, std::string location) {
  location = location.substr(0, location.find('#'));
  if (location.starts_with("//")) {
    location.insert(0, from.tls ? "https:" : "http:");
  }
  if (location.find("://") < location.find_first_of("/?")) {
    return http::parse_url(location);
  }
  http::Url next = from;
  const std::string path = from.target.substr(0, from.target.find('?'));
  if (location.starts_with('/')) {
    next.target = location;
  } else if (location.starts_with('?')) {
    next.target = path + location;
  } else {
    next.target = path.substr(0, path.rfind('/') + 1) + location;
  }
  return next;
}

class HttpProbe final : public Probe {
 public:
  HttpProbe(ports::Lane& lane, ports::Network& network, const HttpQuestion& question,
            Answered answered)
      : lane_(lane), network_(network), host_(question.to.host), answered_(std::move(answered)) {
    ask(http::Url{question.tls, {question.to.host, question.to.port}, question.path});
  }

 private:
  void ask(const http::Url& url) {
    at_ = url;
    http::ClientOptions options;
    options.tls.authority_path = url.tls ? "*" : "";
    // One for each request: a task is asked whether it takes connections, too.
    client_ = std::make_unique<http::Client>(lane_, network_, std::move(options));
    http::Request request;
    request.target = url.target;
    request.headers = {{"Accept", "*/*"}};
    http::StreamConsumer consumer;
    consumer.on_head = [this](const http::Response& head) { on_head(head); };
    consumer.on_body = [](ByteView) {};
    consumer.on_end = [this](const Status& end) {
      answer(end ? Answer{status_ >= 200 && status_ < 400, status_,
                          "HTTP status " + std::to_string(status_)}
                 : Answer{false, std::nullopt, to_string(end.error())});
    };
    http::CallOptions patience;
    patience.timeout = for_ever;
    call_ = client_->stream(url.endpoint, std::move(request), patience, std::move(consumer));
  }

  void on_head(const http::Response& head) {
    status_ = head.status;
    const std::string* location = head.headers.find("Location");
    if (!is_redirect(head.status) || location == nullptr) {
      return;
    }
    const auto next = next_url(at_, *location);
    if (!next || !is_the_task(next->endpoint.host)) {
      return;  // no other host is asked: this answer is the task's
    }
    if (++redirects_ > redirects_max) {
      return answer(Answer{false, std::nullopt, "too many redirects"});
    }
    ask(*next);
  }

  bool is_the_task(const std::string& host) const {
    return host == host_ || (host == "localhost" && ports::is_loopback({host_, 0}));
  }

  void answer(const Answer& answer) {
    if (const Answered answered = std::exchange(answered_, nullptr)) {
      answered(answer);
    }
  }

  ports::Lane& lane_;
  ports::Network& network_;
  std::string host_;
  Answered answered_;
  http::Url at_;
  int status_ = 0;
  int redirects_ = 0;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<http::Call> call_;
};

}  // namespace

Ask ask_by_http(ports::Lane& lane, ports::Network& network, const HttpQuestion& question) {
  return [&lane, &network, question](Answered answered) {
    return std::make_unique<HttpProbe>(lane, network, question, std::move(answered));
  };
}

}  // namespace synod::executor
