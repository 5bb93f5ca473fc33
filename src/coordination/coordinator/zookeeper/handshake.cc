// How a connection begins: a four-letter word, or the handshake that makes or attaches a session.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "coordination/coordinator/zookeeper/connection.h"
#include "coordination/coordinator/zookeeper/four_letter.h"
#include "coordination/coordinator/zookeeper/task_limits.h"
#include "coordination/zkwire/kept_mntr.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator {
namespace {

constexpr std::size_t word_size = 4;
constexpr std::size_t password_size = 16;
// A session that was asked for is asked for again after this.
constexpr Duration request_patience = Duration::seconds(1);

// The first four bytes of a request; PRI is the preface of HTTP/2.
constexpr std::array<std::string_view, 10> http_methods{"GET ", "HEAD", "POST", "PUT ", "DELE",
                                                        "OPTI", "PATC", "CONN", "TRAC", "PRI "};

constexpr std::string_view http_misled =
    "This port speaks ZooKeeper's protocol, not HTTP. The admin server, which does, is at "
    "admin.serverPort of zoo.cfg.\n";

// Browsers, probes and monitors that have the wrong port: as a frame's length it would be none.
std::string answer_to_http() {
  return fmt::format(
      "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n"
      "Connection: close\r\n\r\n{}",
      http_misled.size(), http_misled);
}

// The same for HTTP/2, which they choose where they can (TLS): settings, the status 400 as the
// standard's table of headers has it, and the text, as frames of the first stream.
std::string answer_to_http2() {
  static_assert(http_misled.size() < 256);
  constexpr std::string_view settings("\0\0\0\4\0\0\0\0\0", 9);
  constexpr std::string_view status("\0\0\1\1\4\0\0\0\1\x8c", 10);
  const std::string size{'\0', '\0', static_cast<char>(http_misled.size())};
  constexpr std::string_view last_data("\0\1\0\0\0\1", 6);
  return fmt::format("{}{}{}{}{}", settings, status, size, last_data, http_misled);
}

}  // namespace

bool EdgeConnection::answer_four_letter_word() {
  const ByteView waiting = work_->frames.peek();
  if (waiting.size() < word_size) {
    return false;
  }
  const bool is_kept = waiting == zkwire::kept_mntr_word;
  const ByteView word = is_kept ? "mntr" : waiting.substr(0, word_size);
  if (std::ranges::contains(http_methods, word)) {
    out_ = word == "PRI " ? answer_to_http2() : answer_to_http();
    door_.warn_of_wrong_protocol(address(), "HTTP (which belongs at admin.serverPort)");
    close("HTTP on the client port");
    return true;
  }
  if (has_task_limits(identities_, edge().options().auth) && is_four_letter_word(word) &&
      !(is_task(identities_) && task_may_ask(word, identities_))) {
    out_ = fmt::format("{} is not executed because it requires a client certificate.\n", word);
    close("a four-letter word without a certificate");
    return true;
  }
  const std::optional<std::string> answer = door_.four_letter_word(word);
  if (!answer.has_value()) {
    return false;
  }
  const bool may_keep = word == "mntr" && stream_->by_tls() &&
                        four_letter_allowed(word, edge().options()) && unread_bytes() == 0 &&
                        !edge().draining();
  out_ = *answer;
  out_ += may_keep ? zkwire::kept_mntr_offer : "";
  if (is_kept && may_keep) {
    out_ += zkwire::kept_mntr_end;
    mark_dirty();
    work_->frames = zkwire::FrameReader(edge().options().frame_size_bytes_max);
    established_ = edge().lane().now();  // it is closed once it is idle for handshake_timeout
    return true;
  }
  close("a four-letter word was answered");
  return true;
}

void EdgeConnection::connect(ByteView frame) {
  const Result<zkwire::ConnectRequest> request = zkwire::decode_connect_request(frame);
  if (!request) {
    door_.warn_of_wrong_protocol(address(), "a malformed connect request");
    close("a malformed connect request");
    return;
  }
  work_->opening.mirrors_read_only = request->read_only.has_value();
  bool behind = false;
  bool known = false;
  bool wrong_password = false;
  edge().with_state([&](const znode::State& state) {
    behind = request->last_zxid_seen > state.last_zxid().value();
    const znode::Session* session = state.find_session(SessionId(request->session_id));
    known = session != nullptr;
    // One that is not known here may still be on its way: only apply refuses it.
    wrong_password = session != nullptr && session->password != request->password;
  });
  if (phase_ == Phase::closing) {
    return;
  }
  if (behind) {
    close("the client has seen a later zxid than this replica");
    return;
  }
  const bool attaches = request->session_id != 0;
  if (edge().reads_only() &&
      (!request->read_only.value_or(false) || (attaches && (!known || wrong_password)))) {
    close("without a quorum this server accepts only read-only clients");
    return;
  }
  phase_ = Phase::opening;
  open_session(request.value());
  if (edge().reads_only()) {
    answer_opened();
    return;
  }
  if (work_->opening.attaching && wrong_password) {
    refuse();
    return;
  }
  send_session_request();
}

void EdgeConnection::open_session(const zkwire::ConnectRequest& request) {
  const EdgeOptions& options = edge().options();
  timeout_ms_ = std::clamp(request.timeout_ms, options.session_timeout_ms_min,
                           options.session_timeout_ms_max);
  EdgeWork::Opening& opening = work_->opening;
  opening.attaching = request.session_id != 0;
  opening.nonce = edge().open_nonce(id_);
  if (opening.attaching) {
    session_ = SessionId(request.session_id);
    opening.password = request.password;
    return;
  }
  session_ = edge().mint_session();
  opening.password.clear();
  while (opening.password.size() < password_size) {
    const std::uint64_t word = edge().lane().entropy().next();
    for (int shift = 0; shift < 64; shift += 8) {
      opening.password.push_back(static_cast<char>(word >> shift));
    }
  }
}

void EdgeConnection::send_session_request() {
  EdgeWork::Opening& opening = work_->opening;
  znode::Command command;
  command.session = session_;
  if (opening.attaching) {
    command.request = znode::AttachSession{opening.password, timeout_ms_, opening.nonce};
  } else {
    command.request =
        znode::CreateSession{edge().minter(), timeout_ms_, opening.password, opening.nonce};
  }
  opening.sent_at = edge().lane().now();
  opening.request_sent = edge().write_turns().submit({.session = session_,
                                                      .generation = {},
                                                      .sequence = {},
                                                      .nonce = opening.nonce,
                                                      .command = znode::encode_command(command),
                                                      .reads = nullptr});
}

void EdgeConnection::sweep_opening(Instant now) {
  if (phase_ == Phase::opening && now - work_->opening.sent_at > request_patience) {
    send_session_request();
  }
}

void EdgeConnection::opened(const znode::Outcome& outcome) {
  if (phase_ != Phase::opening) {
    return;
  }
  if (outcome.kind == znode::Outcome::Kind::stale) {
    session_ = edge().mint_session();
    send_session_request();
    return;
  }
  if (outcome.code != zkwire::Code::ok || outcome.generation == Generation()) {
    refuse();
    return;
  }
  generation_ = outcome.generation;
  answer_opened();
}

void EdgeConnection::answer_opened() {
  phase_ = Phase::open;
  edge().close_nonce(work_->opening.nonce);
  edge().bind(session_, id_);
  edge().stats().sessions_created += work_->opening.attaching ? 0 : 1;
  touch();
  zkwire::ConnectResponse response{0, timeout_ms_, session_.value(), work_->opening.password,
                                   std::nullopt};
  if (work_->opening.mirrors_read_only) {
    response.read_only = reads_only();
  }
  put(zkwire::frame(zkwire::encode(response)));
  ++sent_;
  ++edge().stats().sent;
  edge().make_ready(id_);
}

void EdgeConnection::refuse() {
  zkwire::ConnectResponse response{0, 0, 0, Bytes(password_size, '\0'), std::nullopt};
  if (work_->opening.mirrors_read_only) {
    response.read_only = false;
  }
  edge().close_nonce(work_->opening.nonce);
  put(zkwire::frame(zkwire::encode(response)));
  close("the session is unknown, expired, or its password is wrong");
}

}  // namespace synod::coordinator
