#include "platform/machine/tls.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "platform/base/text/utc.h"
#include "platform/machine/crypto/key_store.h"
#include "platform/machine/crypto/open_connections.h"
#include "platform/machine/crypto/result_cache.h"
#include "platform/machine/crypto/revocations.h"
#include "platform/machine/crypto/subject.h"
#include "platform/machine/crypto/tls_folder.h"

namespace synod::machine {
namespace {

std::set<std::string> files_of(const ports::Tls& tls) {
  return {tls.certificate_path, tls.key_path, tls.authority_path, tls.certificate_password.path,
          tls.authority_password.path};
}

std::string stamps_of(const std::set<std::string>& files) {
  std::string text;
  for (const std::string& path : files) {
    text += stamp_of(path) + ' ';
  }
  return text;
}

}  // namespace

class TlsContext {
 public:
  TlsContext(SSL_CTX* context, TlsRole role, const ports::Tls& tls)
      : context_(context),
        role_(role),
        files_(files_of(tls)),
        stamps_(stamps_of(files_)),
        peer_hosts_(tls.peer_hosts),
        revocations_path_(tls.reload ? tls.authority_path : ""),
        by_host_(tls.by_host_path.empty() ? ports::Tls() : tls) {
    for (const std::string& protocol : tls.protocols) {
      protocols_.append(1, static_cast<char>(protocol.size())).append(protocol);
    }
  }
  ~TlsContext() { SSL_CTX_free(context_); }
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  SSL_CTX* get() const { return context_; }
  TlsRole role() const { return role_; }
  bool is_outdated() const { return stamps_of(files_) != stamps_; }
  const std::function<std::vector<std::string>()>& peer_hosts() const { return peer_hosts_; }
  // Where later revocations appear; "": they do not count.
  const std::string& revocations_path() const { return revocations_path_; }
  // As ALPN lists them: each name after its length.
  const std::string& protocols() const { return protocols_; }
  // Of a server: with certificates for other hosts.
  void add(std::shared_ptr<TlsContext> other) { others_.push_back(std::move(other)); }
  const std::vector<std::shared_ptr<TlsContext>>& others() const { return others_; }
  // From ports::Tls::by_host_path; nullptr if it has none. A file is read when it is first needed.
  std::shared_ptr<TlsContext> for_host(const std::string& host);

 private:
  SSL_CTX* context_;
  std::vector<std::shared_ptr<TlsContext>> others_;
  std::string protocols_;
  const TlsRole role_;
  const std::set<std::string> files_;
  const std::string stamps_;  // from before they were read
  const std::function<std::vector<std::string>()> peer_hosts_;
  const std::string revocations_path_;
  const ports::Tls by_host_;
  std::mutex hosts_mutex_;
  // With the stamp of its file, by its path.
  std::map<std::string, std::pair<std::string, std::shared_ptr<TlsContext>>> of_hosts_;
};

namespace {

constexpr Duration look_interval = Duration::seconds(1);

Error tls_error(const std::string& what) {
  const unsigned long number = ERR_get_error();
  ERR_clear_error();
  char text[256] = "connection ended";
  if (number != 0) {
    ERR_error_string_n(number, text, sizeof(text));
  }
  return Error{ErrorCode::io, what + ": " + text};
}

// Our own certificate with its chain, and its key.
Status load_own(SSL_CTX* context, const ports::Tls& tls) {
  SYNOD_TRY_ASSIGN(KeyStore own, read_key_store(tls.certificate_path, tls.certificate_password));
  if (!tls.key_path.empty()) {
    SYNOD_TRY_ASSIGN(KeyStore apart, read_key_store(tls.key_path, tls.certificate_password));
    own.key = std::move(apart.key);
  }
  const std::string& where = tls.key_path.empty() ? tls.certificate_path : tls.key_path;
  if (own.key == nullptr) {
    return Error{ErrorCode::invalid_argument, where + ": there is no private key in it"};
  }
  if (const Status ordered = order_chain(own); !ordered) {
    return with_context(where, ordered.error());
  }
  bool taken = SSL_CTX_use_certificate(context, own.certificates.front().get()) == 1 &&
               SSL_CTX_use_PrivateKey(context, own.key.get()) == 1;
  for (std::size_t i = 1; i < own.certificates.size() && taken; ++i) {
    taken = SSL_CTX_add1_chain_cert(context, own.certificates[i].get()) == 1;
  }
  return taken ? Status() : Status(tls_error(tls.certificate_path));
}

Status load_authorities(SSL_CTX* context, const ports::Tls& tls, TlsRole role) {
  SYNOD_TRY_ASSIGN(const KeyStore store,
                   read_key_store(tls.authority_path, tls.authority_password));
  if (store.certificates.empty()) {
    return Error{ErrorCode::invalid_argument, tls.authority_path + ": no certificate in it"};
  }
  for (const Certificate& one : store.certificates) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get()) != 1 ||
        (role == TlsRole::server && SSL_CTX_add_client_CA(context, one.get()) != 1)) {
      return tls_error(tls.authority_path);
    }
  }
  return {};
}

// Whom to believe, and whether somebody must say who he is.
Status set_trust(SSL_CTX* context, const ports::Tls& tls, TlsRole role) {
  const bool named = !tls.authority_path.empty() && tls.authority_path != "*";
  int verify = SSL_VERIFY_NONE;
  if (named) {
    SYNOD_TRY(load_authorities(context, tls, role));
    reject_revoked(context, tls.authority_path);
    verify = SSL_VERIFY_PEER;
  } else if (role == TlsRole::client && tls.authority_path.empty()) {
    if (SSL_CTX_set_default_verify_paths(context) != 1) {
      return tls_error("system CAs");
    }
    verify = SSL_VERIFY_PEER;
  } else if (tls.require_peer_certificate) {
    return Error{ErrorCode::invalid_argument,
                 "TLS: client certificates are required, but no CA is configured to verify them"};
  }
  if (tls.require_peer_certificate) {
    verify |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  SSL_CTX_set_verify(context, verify, nullptr);
  return {};
}

// Names as Java and the standards have them. Those of version 1.3 name no exchange of keys.
Status set_ciphers(SSL_CTX* context, const ports::Tls& tls) {
  std::string older;
  std::string newer;
  for (const std::string& name : tls.ciphers) {
    const bool is_older = name.contains("_WITH_");
    const char* ours = OPENSSL_cipher_name(name.c_str());
    if (ours == nullptr || std::string_view(ours) == "(NONE)") {
      return Error{ErrorCode::invalid_argument, "TLS: unknown cipher suite " + name};
    }
    std::string& list = is_older ? older : newer;
    list += (list.empty() ? "" : ":") + std::string(ours);
  }
  const bool all = tls.ciphers.empty();
  const bool version_1_2 = tls.version_1_2 && (all || !older.empty());
  const bool version_1_3 = tls.version_1_3 && (all || !newer.empty());
  if (!version_1_2 && !version_1_3) {
    return Error{ErrorCode::invalid_argument,
                 "TLS: none of the cipher suites belongs to a version that is allowed"};
  }
  SSL_CTX_set_min_proto_version(context, version_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, version_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION);
  if ((!older.empty() && SSL_CTX_set_cipher_list(context, older.c_str()) != 1) ||
      (!newer.empty() && SSL_CTX_set_ciphersuites(context, newer.c_str()) != 1)) {
    return tls_error("TLS: cipher suites");
  }
  return {};
}

// Higher is better: for the host, then valid now, then by its exact name, then expiring later.
using CertificateRank = std::tuple<bool, bool, bool, std::int64_t>;

CertificateRank rank_of(X509* certificate, const std::string& host) {
  if (certificate == nullptr || !is_for(certificate, host)) {
    return {};
  }
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate));
  const std::int64_t left = std::int64_t{days} * 86'400 + seconds;
  const bool is_valid = left > 0 && X509_cmp_current_time(X509_get0_notBefore(certificate)) < 0;
  const bool is_exact = X509_check_host(certificate, host.data(), host.size(),
                                        X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
  return {true, is_valid, is_exact, left};
}

// Presents the best certificate for the host that the client asks for; else the first.
int choose_certificate(SSL* ssl, int* alert, void* context) {
  const char* const name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  auto& main = *static_cast<TlsContext*>(context);
  SSL_CTX* chosen = main.get();
  *alert = SSL_AD_UNRECOGNIZED_NAME;
  if (name == nullptr) {
    return SSL_CTX_get0_certificate(chosen) == nullptr ? SSL_TLSEXT_ERR_ALERT_FATAL
                                                       : SSL_TLSEXT_ERR_OK;
  }
  const std::string host = name;
  CertificateRank best = rank_of(SSL_CTX_get0_certificate(chosen), host);
  for (const auto& other : main.others()) {
    if (const auto rank = rank_of(SSL_CTX_get0_certificate(other->get()), host); rank > best) {
      best = rank;
      chosen = other->get();
    }
  }
  const auto by_host = std::get<1>(best) ? nullptr : main.for_host(host);
  chosen = by_host == nullptr ? chosen : by_host->get();
  SSL_set_SSL_CTX(ssl, chosen);
  return SSL_CTX_get0_certificate(chosen) == nullptr ? SSL_TLSEXT_ERR_ALERT_FATAL
                                                     : SSL_TLSEXT_ERR_OK;
}

// Clearing an empty queue costs as much as encrypting a short record.
void clear_tls_errors() {
  if (ERR_peek_error() != 0) {
    ERR_clear_error();
  }
}

bool may_serve(X509* certificate) {
  return X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
}

// A DNS name does not mark a machine: many authorities copy a user's name there.
bool names_an_address(X509* certificate) {
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  bool found = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    found = found || sk_GENERAL_NAME_value(names, i)->type == GEN_IPADD;
  }
  GENERAL_NAMES_free(names);
  return found;
}

// Times after the year 2106 count as that year.
std::uint32_t unsigned_seconds(WallTime time) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(time.millis / 1000, 0, UINT32_MAX));
}

class OpenSslTransport final : public TlsTransport {
 public:
  OpenSslTransport(std::shared_ptr<TlsContext> context, Descriptor socket, const std::string& host)
      : context_(std::move(context)), socket_(std::move(socket)), ssl_(SSL_new(context_->get())) {
    SSL_set_fd(ssl_, socket_.get());
    if (context_->role() == TlsRole::server) {
      SSL_set_accept_state(ssl_);
      return;
    }
    SSL_set_connect_state(ssl_);
    X509_VERIFY_PARAM* wanted = SSL_get0_param(ssl_);
    if (!host.empty() && X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) != 1) {
      X509_VERIFY_PARAM_set1_host(wanted, host.data(), host.size());
      SSL_set_tlsext_host_name(ssl_, host.c_str());
    }
  }

  ~OpenSslTransport() override { SSL_free(ssl_); }

  int descriptor() const override { return socket_.get(); }

  IoResult handshake(const ports::Address& peer) override {
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_);
    if (result != 1) {
      IoResult ended = outcome(result, "TLS handshake");
      // A port probe or a load balancer's health check.
      if (ended.kind == IoResult::Kind::failed && context_->role() == TlsRole::server &&
          BIO_number_read(SSL_get_rbio(ssl_)) == 0) {
        ended.kind = IoResult::Kind::end_of_file;
      }
      return ended;
    }
    note_peer_certificate();
    release_peer_chain();
    const auto& hosts = context_->peer_hosts();
    return hosts ? check_peer(peer, hosts()) : IoResult{};
  }

  std::string peer_subject() const override {
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    return certificate == nullptr || (SSL_get_verify_mode(ssl_) & SSL_VERIFY_PEER) == 0 ||
                   SSL_get_verify_result(ssl_) != X509_V_OK
               ? ""
               : subject_text(X509_get_subject_name(certificate));
  }

  bool peer_is_node() const override {
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    return !peer_subject().empty() && may_serve(certificate) && names_an_address(certificate);
  }

  std::uint32_t peer_issued_s() const override { return peer_issued_s_; }
  std::uint32_t peer_expires_s() const override { return peer_expires_s_; }

  // All records that have arrived together, as without TLS. An end behind them is reported next.
  IoResult read(char* target, std::size_t size) override {
    if (read_end_ != nullptr) {
      return *std::exchange(read_end_, nullptr);
    }
    clear_tls_errors();
    std::size_t got = 0;
    int result = 0;
    do {
      std::size_t part = 0;
      result = SSL_read_ex(ssl_, target + got, size - got, &part);
      got += result == 1 ? part : 0;
    } while (result == 1 && got < size && SSL_has_pending(ssl_) == 1);
    needs_input_ = result != 1;
    if (result != 1) {
      IoResult end = outcome(result, "TLS read");
      if (got == 0) {
        return end;
      }
      if (end.kind != IoResult::Kind::want_read) {
        read_end_ = std::make_unique<IoResult>(std::move(end));
      }
    }
    return {IoResult::Kind::done, got, {}};
  }

  // Small pieces share a record and a system call. OpenSSL wants a repeated write to begin with the
  // same bytes, which holds because pieces are only appended.
  IoResult write(std::span<const iovec> pieces) override {
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> record;
    iovec next = pieces[0];
    if (pieces.size() > 1 && next.iov_len < record.size()) {
      next = {record.data(), 0};
      for (const iovec& piece : pieces) {
        const std::size_t size = std::min(piece.iov_len, record.size() - next.iov_len);
        std::memcpy(record.data() + next.iov_len, piece.iov_base, size);
        next.iov_len += size;
      }
    }
    clear_tls_errors();
    std::size_t sent = 0;
    const int result = SSL_write_ex(ssl_, next.iov_base, next.iov_len, &sent);
    return result == 1 ? IoResult{IoResult::Kind::done, sent, {}} : outcome(result, "TLS write");
  }

  void shutdown_write() override {
    ERR_clear_error();
    SSL_shutdown(ssl_);
    ERR_clear_error();
    ::shutdown(socket_.get(), SHUT_WR);
  }

  // What was read ahead may be only part of a record.
  bool has_pending() const override {
    return read_end_ != nullptr || (!needs_input_ && SSL_has_pending(ssl_) == 1);
  }
  bool resets_on_close() const override { return true; }
  bool has_outdated_certificates() const override { return context_->is_outdated(); }

 private:
  void note_peer_certificate() {
    if (peer_subject().empty()) {
      return;
    }
    const CertificateFacts facts = facts_of(SSL_get0_peer_certificate(ssl_));
    peer_issued_s_ = unsigned_seconds(facts.issued);
    peer_expires_s_ = unsigned_seconds(facts.expires);
    if (!context_->revocations_path().empty()) {
      listed_.emplace(socket_.get(), context_->revocations_path(), facts.name, facts.issued);
    }
  }

  // Only the handshake reads it, and each parsed certificate takes 7 KiB for as long as the
  // connection lasts. The peer's own certificate stays.
  void release_peer_chain() {
    STACK_OF(X509)* chain = SSL_get_peer_cert_chain(ssl_);
    while (sk_X509_num(chain) > 0) {
      X509_free(sk_X509_pop(chain));
    }
  }

  // Who dials may be one of those hosts only, or what its own address says.
  IoResult check_peer(const ports::Address& peer, const std::vector<std::string>& hosts) const {
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    const auto fits = [&](const std::string& host) { return is_for(certificate, host); };
    // OpenSSL takes the common name where there is no DNS name, and that may be a user's.
    if (certificate != nullptr &&
        (fits(peer.host) ||
         (may_serve(certificate) && std::any_of(hosts.begin(), hosts.end(), fits)))) {
      return {};
    }
    const std::string whose =
        certificate == nullptr ? "" : " of " + subject_text(X509_get_subject_name(certificate));
    return {IoResult::Kind::failed,
            0,
            {ErrorCode::permission_denied,
             fmt::format("the certificate{} names neither {} nor a host that may connect", whose,
                         peer.host)}};
  }

  IoResult outcome(int result, const char* what) {
    const int number = errno;
    switch (SSL_get_error(ssl_, result)) {
      case SSL_ERROR_WANT_READ: return IoResult{IoResult::Kind::want_read, 0, {}};
      case SSL_ERROR_WANT_WRITE: return IoResult{IoResult::Kind::want_write, 0, {}};
      case SSL_ERROR_ZERO_RETURN: return IoResult{IoResult::Kind::end_of_file, 0, {}};
      case SSL_ERROR_SYSCALL:
        if (ERR_peek_error() == 0) {
          return io_failed(number == 0 ? ECONNRESET : number, what);
        }
        break;
      default: break;
    }
    Error error = tls_error(what);
    if (const long verdict = SSL_get_verify_result(ssl_);
        verdict != X509_V_OK && (SSL_get_verify_mode(ssl_) & SSL_VERIFY_PEER) != 0) {
      error.message += std::string(": ") + X509_verify_cert_error_string(verdict);
      if (verdict == X509_V_ERR_CERT_NOT_YET_VALID) {
        error.message += ": this machine's clock, at " +
                         text::utc_seconds(WallTime{std::time(nullptr) * 1000}) +
                         ", is before its start";
      }
    }
    return IoResult{IoResult::Kind::failed, 0, std::move(error)};
  }

  std::shared_ptr<TlsContext> context_;  // shared by all connections of one listener
  Descriptor socket_;
  std::optional<OpenConnection> listed_;  // after the socket, so that it ends first
  SSL* ssl_;
  std::unique_ptr<IoResult> read_end_;
  std::uint32_t peer_issued_s_ = 0;
  std::uint32_t peer_expires_s_ = 0;
  bool needs_input_ = false;  // the last SSL_read got nothing
};

// The first protocol of this listener that the client names (ALPN). If there is none, the handshake
// goes on without a choice.
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* size,
                    const unsigned char* named, unsigned int named_size, void* context) {
  const std::string& spoken = static_cast<const TlsContext*>(context)->protocols();
  unsigned char* found = nullptr;
  const int result =
      SSL_select_next_proto(&found, size, reinterpret_cast<const unsigned char*>(spoken.data()),
                            static_cast<unsigned int>(spoken.size()), named, named_size);
  *chosen = found;
  return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

}  // namespace

Result<std::shared_ptr<TlsContext>> make_tls_context(const ports::Tls& tls, TlsRole role) {
  SSL_CTX* raw = SSL_CTX_new(role == TlsRole::server ? TLS_server_method() : TLS_client_method());
  if (raw == nullptr) {
    return tls_error("TLS");
  }
  auto context = std::make_shared<TlsContext>(raw, role, tls);
  SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                            SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(raw, 1);  // one system call for a record, not two
  SSL_CTX_set_options(raw, SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);  // clients keep what they come back with
  if (role == TlsRole::server) {
    // Without it, clients that show certificates could not take up an earlier session.
    constexpr std::string_view name = "synod";
    SSL_CTX_set_session_id_context(raw, reinterpret_cast<const unsigned char*>(name.data()),
                                   static_cast<unsigned int>(name.size()));
    if (!tls.protocols.empty()) {
      SSL_CTX_set_alpn_select_cb(raw, choose_protocol, context.get());
    }
  }
  SYNOD_TRY(set_ciphers(raw, tls));
  if (!tls.certificate_path.empty()) {
    SYNOD_TRY(load_own(raw, tls));
  } else if (role == TlsRole::server && tls.by_host_path.empty()) {
    return Error{ErrorCode::invalid_argument, "TLS: a server needs a certificate"};
  }
  SYNOD_TRY(set_trust(raw, tls, role));
  return context;
}

Result<std::shared_ptr<TlsContext>> client_tls_context(const ports::Tls& tls) {
  static auto* const cache = new ResultCache<std::shared_ptr<TlsContext>>(8 << 10);
  const auto make = [&tls] { return make_tls_context(tls, TlsRole::client); };
  // Changes of the system's authorities would go unnoticed, and functions cannot be compared.
  if (tls.authority_path.empty() || tls.peer_hosts) {
    return make();
  }
  const std::array texts{tls.certificate_path,        tls.key_path,
                         tls.authority_path,          tls.certificate_password.text,
                         tls.authority_password.text, stamps_of(files_of(tls))};
  const std::array flags{tls.require_peer_certificate, tls.version_1_2, tls.version_1_3,
                         tls.reload};
  return cache->get(fmt::format("{}{}{}", texts, flags, tls.ciphers), make);
}

std::shared_ptr<TlsContext> TlsContext::for_host(const std::string& host) {
  const std::scoped_lock lock(hosts_mutex_);
  for (const std::string& path : paths_for_host(by_host_.by_host_path, host)) {
    const std::string stamp = stamp_of(path);
    if (stamp.empty()) {
      of_hosts_.erase(path);
      continue;
    }
    auto& [known, context] = of_hosts_[path];
    if (std::exchange(known, stamp) != stamp) {
      ports::Tls one = by_host_;
      one.certificate_path = path;
      one.key_path.clear();
      one.by_host_path.clear();
      context = make_tls_context(one, TlsRole::server).value_or(context);
      if (context != nullptr && !protocols_.empty()) {
        // A handshake keeps this context alive, but not that of its host.
        SSL_CTX_set_alpn_select_cb(context->get(), choose_protocol, this);
      }
    }
    if (context != nullptr) {
      return context;
    }
  }
  return nullptr;
}

namespace {

// Of a server whose certificates may lie in a folder.
Result<std::shared_ptr<TlsContext>> make_server_context(const ports::Tls& tls) {
  const auto all = certificates_at(tls.certificate_path, tls.key_path);
  if (all.empty()) {
    return Error{ErrorCode::not_found, "TLS: there is no certificate in " + tls.certificate_path};
  }
  std::shared_ptr<TlsContext> main;
  for (const CertificateFiles& files : all) {
    ports::Tls one = tls;
    one.certificate_path = files.certificate;
    one.key_path = files.key;
    SYNOD_TRY_ASSIGN(auto context, make_tls_context(one, TlsRole::server));
    if (main == nullptr) {
      main = std::move(context);
    } else {
      main->add(std::move(context));
    }
  }
  if (all.size() > 1 || !tls.by_host_path.empty()) {
    SSL_CTX_set_tlsext_servername_callback(main->get(), choose_certificate);
    SSL_CTX_set_tlsext_servername_arg(main->get(), main.get());
  }
  return main;
}

}  // namespace

Result<std::unique_ptr<TlsFiles>> TlsFiles::open(const ports::Tls& tls, Log& log) {
  std::unique_ptr<TlsFiles> files(new TlsFiles(tls, log));
  files->stamps_ = files->stamps();
  SYNOD_TRY_ASSIGN(files->context_, make_server_context(tls));
  return files;
}

const std::shared_ptr<TlsContext>& TlsFiles::context(Instant now) {
  if (!tls_.reload || now - looked_at_ < look_interval) {
    return context_;
  }
  looked_at_ = now;
  std::string stamps = this->stamps();
  if (stamps == stamps_) {
    return context_;
  }
  stamps_ = std::move(stamps);
  auto made = make_server_context(tls_);
  if (made) {
    context_ = std::move(made).value();
    log_.info("tls", "reloaded {}", tls_.certificate_path);
  } else {
    log_.warning("tls", "keeping the previous certificates: {}", made.error().message);
  }
  return context_;
}

std::string TlsFiles::stamps() const {
  std::string text;
  std::vector<std::string> paths{tls_.authority_path, tls_.certificate_password.path,
                                 tls_.authority_password.path};
  for (const CertificateFiles& files : certificates_at(tls_.certificate_path, tls_.key_path)) {
    paths.push_back(files.certificate);
    paths.push_back(files.key);
  }
  for (const std::string& path : paths) {
    text += stamp_of(path) + ' ';
  }
  return text;
}

std::unique_ptr<TlsTransport> make_tls_transport(const std::shared_ptr<TlsContext>& context,
                                                 Descriptor socket, const std::string& peer_host) {
  return std::make_unique<OpenSslTransport>(context, std::move(socket), peer_host);
}

}  // namespace synod::machine
