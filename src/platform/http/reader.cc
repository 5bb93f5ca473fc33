#include "platform/http/reader.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <optional>

#include "platform/base/check.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"
#include "platform/http/framing.h"

namespace synod::http {
namespace {

namespace beast = boost::beast::http;

// Collects the head and the trailer, and hands the body on in pieces. Beast's own message type
// would allocate every field once more.
template <bool is_request>
class Collector final : public beast::basic_parser<is_request> {
 public:
  std::string method;
  std::string target;
  int status = 0;
  int version = 0;
  Headers headers;
  Headers trailers;
  const ResponseReader::Piece* piece = nullptr;

 private:
  using Text = boost::beast::string_view;
  using Fault = boost::system::error_code;

  void on_request_impl(beast::verb, Text verb, Text path, int number, Fault&) override {
    method.assign(verb.data(), verb.size());
    target.assign(path.data(), path.size());
    version = number;
  }
  void on_response_impl(int code, Text, int number, Fault&) override {
    status = code;
    version = number;
  }
  void on_field_impl(beast::field, Text name, Text value, Fault&) override {
    std::string_view trimmed(value.data(), value.size());
    // Beast leaves blanks only around a folded value.
    if (!trimmed.empty() && (trimmed.front() <= ' ' || trimmed.back() <= ' ')) {
      trimmed = text::trim(trimmed, " \t");
    }
    (this->is_header_done() ? trailers : headers)
        .add(std::string(name.data(), name.size()), std::string(trimmed));
  }
  std::size_t on_body_impl(Text body, Fault&) override {
    (*piece)(ByteView(body.data(), body.size()));
    return body.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, Text body, Fault& fault) override {
    return on_body_impl(body, fault);
  }
  void on_header_impl(Fault&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Fault&) override {}
  void on_chunk_header_impl(std::uint64_t, Text, Fault&) override {}
  void on_finish_impl(Fault&) override {}
};

// Beast bounds the fields of a head by its header limit, but not those of a trailer, nor the line
// before a chunk: so it is never shown more than this of a body at once.
constexpr std::size_t window_bytes = 64 << 10;

struct BytesTaken {
  std::size_t of_head = 0;  // Beast bounds a head only within one call
  std::size_t of_first_line = 0;
  std::uint64_t of_body = 0;
};

// One call of Beast's parser.
template <typename Parser>
std::size_t put_bounded(Parser& parser, ByteView input, std::size_t head_size_max,
                        BytesTaken* taken, boost::system::error_code& fault) {
  const bool is_head = !parser.is_header_done();
  // Beast 1.81 aborts if it is shown an empty chunked body twice before that is complete.
  if (!is_head && parser.chunked() && taken->of_body == 0 && input.starts_with('0') &&
      input.size() < body_end(Framing::Kind::chunked).size()) {
    fault = beast::error::need_more;
    return 0;
  }
  const ByteView shown = is_head ? input : input.substr(0, window_bytes);
  const std::size_t used = parser.put(boost::asio::buffer(shown.data(), shown.size()), fault);
  if (is_head && taken->of_head == 0 && used != 0) {
    taken->of_first_line = input.find('\n') + 1;
  }
  taken->of_head += is_head ? used : 0;
  taken->of_body += is_head ? 0 : used;
  const bool is_stuck = !is_head && fault == beast::error::need_more && used == 0;
  if (taken->of_head - taken->of_first_line > head_size_max ||
      (is_stuck && shown.size() == window_bytes)) {
    fault = beast::error::header_limit;
  }
  return used;
}

}  // namespace

struct RequestReader::Parser {
  Collector<true> beast;
  Bytes body;
  const ResponseReader::Piece append = [this](ByteView piece) { body.append(piece); };
  std::optional<Refusal> refusal;
  BytesTaken taken;
  bool stops_at_head = false;
  std::size_t header_size_bytes_max = 0;
  std::size_t body_size_bytes_max = 0;
};

RequestReader::RequestReader(const ReadBounds& bounds) : parser_(std::make_unique<Parser>()) {
  parser_->stops_at_head = bounds.stops_at_head;
  parser_->header_size_bytes_max = bounds.header_size_bytes_max;
  parser_->body_size_bytes_max = bounds.body_size_bytes_max;
  parser_->beast.piece = &parser_->append;
  parser_->beast.header_limit(static_cast<std::uint32_t>(bounds.header_size_bytes_max));
  if (bounds.stops_at_head) {
    parser_->beast.body_limit(boost::none);
  } else {
    parser_->beast.body_limit(bounds.body_size_bytes_max);
  }
}

RequestReader::~RequestReader() = default;

Result<std::size_t, RequestReader::Refusal> RequestReader::feed(ByteView input) {
  Parser& parser = *parser_;
  std::size_t used = 0;
  while (!parser.refusal && !is_done() && used < input.size()) {
    boost::system::error_code fault;
    const bool had_head = has_head();
    const std::size_t step = put_bounded(parser.beast, input.substr(used),
                                         parser.header_size_bytes_max, &parser.taken, fault);
    used += step;
    if (fault == beast::error::header_limit) {
      parser.refusal = {431, limits::past(limits::http_header_size, parser.header_size_bytes_max)};
    } else if (fault == beast::error::body_limit) {
      parser.refusal = {413, limits::past(limits::http_body_size, parser.body_size_bytes_max)};
    } else if (fault == beast::error::bad_version) {
      parser.refusal = {505, "this server requires HTTP/1.1"};
    } else if (fault && fault != beast::error::need_more) {
      parser.refusal = {400, "this is not HTTP"};
    } else if (!had_head && has_head()) {
      if (!framing_of(parser.beast.headers, is_old_version())) {
        parser.refusal = {400, "a body needs either one Content-Length or chunked coding alone"};
      } else if (parser.stops_at_head) {
        break;
      }
    } else if (step == 0) {
      break;
    }
  }
  if (parser.refusal) {
    return *parser.refusal;
  }
  return used;
}

bool RequestReader::is_done() const { return parser_->beast.is_done(); }

bool RequestReader::awaits_continue() const {
  const auto& parser = parser_->beast;
  return parser.is_header_done() && !parser.is_done() && !is_old_version() &&
         equals_ignoring_case(parser.headers.get("Expect"), "100-continue");
}

bool RequestReader::keep_alive() const { return parser_->beast.keep_alive(); }
bool RequestReader::is_old_version() const { return parser_->beast.version < 11; }

Request RequestReader::take() {
  Request request = take_head();
  request.body = std::move(parser_->body);
  return request;
}

bool RequestReader::has_head() const { return parser_->beast.is_header_done(); }

Request RequestReader::look_at_head() const {
  Request request;
  request.method = parser_->beast.method;
  request.target = parser_->beast.target;
  request.headers = has_head() ? parser_->beast.headers : Headers();
  return request;
}

Request RequestReader::take_head() {
  Request request;
  request.method = parser_->beast.method;
  request.target = parser_->beast.target;
  request.headers = std::move(parser_->beast.headers);
  return request;
}

Headers RequestReader::take_trailers() { return std::move(parser_->beast.trailers); }

bool RequestReader::bound_body() {
  const auto length = parser_->beast.content_length();
  parser_->beast.body_limit(parser_->body_size_bytes_max);
  return !length || *length <= parser_->body_size_bytes_max;
}

Bytes RequestReader::take_piece() { return std::exchange(parser_->body, {}); }

struct ResponseReader::Parser {
  Collector<false> beast;
  std::optional<Error> error;
  BytesTaken taken;
  bool head_taken = false;
};

ResponseReader::ResponseReader(Expect expect, Piece piece)
    : expect_(expect), piece_(std::move(piece)) {
  begin();
}

ResponseReader::~ResponseReader() = default;

void ResponseReader::begin() {
  parser_ = std::make_unique<Parser>();
  parser_->beast.header_limit(window_bytes);
  parser_->beast.body_limit(boost::none);
  parser_->beast.piece = &piece_;
  if (expect_ == Expect::no_body) {
    parser_->beast.skip(true);
  }
}

// One step at a time: the head is shown before the first piece of its body.
Result<std::size_t> ResponseReader::feed(ByteView input) {
  Parser& parser = *parser_;
  if (parser.error) {
    return *parser.error;
  }
  if (is_done() || input.empty()) {
    return std::size_t{0};
  }
  boost::system::error_code fault;
  const bool had_head = parser.beast.is_header_done();
  // Some servers omit the reason together with the space before it, which Beast demands.
  constexpr std::size_t code_end = sizeof("HTTP/1.1 200") - 1;
  const bool is_at_start = parser.taken.of_head == 0;
  if (is_at_start && input.size() < code_end + 2 &&
      ByteView("HTTP/").starts_with(input.substr(0, 5))) {
    return std::size_t{0};
  }
  const bool lacks_space = is_at_start && input.find("\r\n") == code_end;
  const Bytes repaired = lacks_space ? Bytes(input.substr(0, code_end)) + " \r\n" : Bytes();
  std::size_t used = put_bounded(parser.beast, lacks_space ? ByteView(repaired) : input,
                                 window_bytes, &parser.taken, fault);
  used -= lacks_space && used != 0 ? 1 : 0;
  if (fault && fault != beast::error::need_more) {
    parser.error = Error{ErrorCode::malformed, "HTTP response: " + fault.message()};
    return *parser.error;
  }
  if (had_head || !parser.beast.is_header_done()) {
    return used;
  }
  if (!framing_of(parser.beast.headers, parser.beast.version < 11)) {
    parser.error = Error{ErrorCode::malformed, "HTTP response: its length is ambiguous"};
    return *parser.error;
  }
  if (parser.beast.status / 100 == 1 && parser.beast.status != 101) {
    interim_ = take_head();
    begin();
  }
  return used;
}

Status ResponseReader::feed_end() {
  boost::system::error_code fault;
  if (parser_->error) {
    return *parser_->error;
  }
  if (!parser_->beast.got_some()) {
    return Error{ErrorCode::closed, "the server closed the connection before it responded"};
  }
  parser_->beast.put_eof(fault);
  if (fault) {
    return Error{ErrorCode::closed,
                 "the server closed the connection in the middle of its response"};
  }
  return {};
}

bool ResponseReader::has_head() const {
  return parser_->beast.is_header_done() && !parser_->head_taken;
}

Response ResponseReader::take_head() {
  SYNOD_CHECK(has_head());
  parser_->head_taken = true;
  Response head;
  head.status = parser_->beast.status;
  head.headers = std::move(parser_->beast.headers);
  return head;
}

Headers ResponseReader::take_trailers() { return std::move(parser_->beast.trailers); }

bool ResponseReader::is_done() const { return parser_->beast.is_done(); }
bool ResponseReader::keep_alive() const { return parser_->beast.keep_alive(); }

}  // namespace synod::http
