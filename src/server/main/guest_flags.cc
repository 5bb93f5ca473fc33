#include "server/main/guest_flags.h"

#include <sys/stat.h>

#include <memory>
#include <tuple>

#include "server/config/content.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

Error unusable(const std::string& what) { return {ErrorCode::invalid_argument, what}; }

// Modules of others would judge callers by rules that nobody here knows.
Status only(const std::string& flag, const std::string& value, const std::string& known) {
  return value.empty() || value == known
             ? Status()
             : unusable("--" + flag + " must be " + known + "; the module \"" + value +
                        "\" cannot be loaded");
}

Result<access::Credentials> read_credentials(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path, limits::credentials_size));
  auto credentials = access::Credentials::from(text);
  return credentials ? std::move(credentials)
                     : with_context("--credentials: " + path, credentials.error());
}

constexpr char acls_help[] =
    "Mesos ACLs, as JSON or a file; an upper bound on what principals may do";

Result<std::shared_ptr<const access::Acls>> read_acls(const std::string& given) {
  const bool is_path = given.starts_with('/');
  std::string text = given;
  if (is_path) {
    SYNOD_TRY_ASSIGN(text, read_content(given, limits::acls_size));
  }
  auto acls = access::Acls::from(text);
  if (!acls) {
    return with_context(is_path ? "--acls: " + given : "--acls", acls.error());
  }
  return std::make_shared<const access::Acls>(*std::move(acls));
}

// Tells one state of a file from another.
using Seen = std::tuple<ino_t, off_t, std::int64_t, std::int64_t, mode_t>;
Seen look_at(const std::string& path) {
  struct stat now = {};
  return ::stat(path.c_str(), &now) != 0
             ? Seen()
             : Seen(now.st_ino, now.st_size, now.st_ctim.tv_sec, now.st_ctim.tv_nsec, now.st_mode);
}

class Followed {
 public:
  Followed(std::string path, Log& log) : path_(std::move(path)), log_(log) {}

  // On the one Lane that asks.
  std::shared_ptr<const access::Credentials> now() {
    const Seen seen = look_at(path_);
    if (held_ != nullptr && seen == seen_) {
      return held_;
    }
    seen_ = seen;
    auto read = read_credentials(path_);
    if (read) {
      log_.info("credentials", "loaded {} principals from {}", read->size(), path_);
      held_ = std::make_shared<const access::Credentials>(*std::move(read));
    } else {
      log_.error("credentials", "keeping the previously loaded credentials: {}",
                 read.error().message);
    }
    if ((std::get<mode_t>(seen) & S_IROTH) != 0) {
      log_.warning("credentials", "{} is world-readable: chmod 600", path_);
    }
    held_ = held_ == nullptr ? std::make_shared<const access::Credentials>() : held_;
    return held_;
  }

 private:
  const std::string path_;
  Log& log_;
  Seen seen_;
  std::shared_ptr<const access::Credentials> held_;
};

}  // namespace

void add_guest_flags_of_master(Flags& flags, GuestFlags& out) {
  flags.path("credentials", &out.credentials, "JSON file of principals with their secrets");
  flags.toggle("authenticate_http_readonly", &out.readonly,
               "require authentication for read-only endpoints");
  flags.toggle("authenticate_http_readwrite", &out.readwrite,
               "require authentication for read-write endpoints and /api/v1");
  flags.toggle("authenticate_http_frameworks", &out.frameworks,
               "require frameworks to authenticate");
  flags.toggle("authenticate_frameworks,--authenticate", &out.drivers,
               "the same, since driver-based frameworks also connect by HTTP");
  flags.toggle("authenticate_agents,--authenticate_slaves", &out.agents,
               "require agents to authenticate with their --credential");
  flags.text("http_authenticators", &out.authenticators, "only basic is supported");
  flags.text("http_framework_authenticators", &out.framework_authenticators,
             "only basic is supported");
  flags.text("authenticators", &out.cram_md5, "crammd5 alone");
  flags.text("acls=JSON", &out.acls, acls_help);
}

void add_guest_flags_of_agent(Flags& flags, GuestFlags& out) {
  flags.path("http_credentials", &out.credentials, "JSON file of principals with their secrets");
  flags.toggle("authenticate_http_readonly", &out.readonly,
               "require authentication for read-only endpoints");
  flags.toggle("authenticate_http_readwrite", &out.readwrite,
               "require authentication for read-write endpoints and /api/v1");
  flags.text("http_authenticators", &out.authenticators, "only basic is supported");
  flags.text("acls=JSON", &out.acls, acls_help);
}

Result<http::Guests> guests_from(const GuestFlags& given,
                                 const std::map<std::string, std::string>& said) {
  SYNOD_TRY(only("http_authenticators", given.authenticators, "basic"));
  SYNOD_TRY(only("http_framework_authenticators", given.framework_authenticators, "basic"));
  SYNOD_TRY(only("authenticators", given.cram_md5, "crammd5"));
  if (given.frameworks && given.framework_authenticators.empty()) {
    return unusable("--authenticate_http_frameworks needs --http_framework_authenticators=basic");
  }
  http::Guests guests;
  guests.readonly = given.readonly;
  guests.readwrite = given.readwrite;
  guests.frameworks = given.frameworks || given.drivers;
  guests.agents = given.agents;
  for (const auto& [name, value] : said) {
    if (name.starts_with("authenticate_http_") && (value == "false" || value == "0")) {
      guests.wanted_open = "--" + name + "=" + value;
    }
  }
  const bool asks = guests.readonly || guests.readwrite || guests.frameworks || guests.agents;
  if (asks && given.credentials.empty()) {
    return unusable(
        "--authenticate_... needs the principals and secrets: --credentials=FILE (of "
        "agents --http_credentials)");
  }
  if (!given.credentials.empty()) {
    SYNOD_TRY(read_credentials(given.credentials));
  }
  if (!given.acls.empty()) {
    SYNOD_TRY_ASSIGN(guests.acls, read_acls(given.acls));
  }
  return guests;
}

Result<http::Guests> agent_guests_from(const GuestFlags& given,
                                       const std::map<std::string, std::string>& said) {
  SYNOD_TRY_ASSIGN(http::Guests guests, guests_from(given, said));
  guests.realms = "mesos-agent-";
  return guests;
}

void follow_credentials(const GuestFlags& given, Log& log, http::Guests* guests) {
  if (!given.credentials.empty()) {
    guests->credentials = [file = std::make_shared<Followed>(given.credentials, log)] {
      return file->now();
    };
    static_cast<void>(guests->credentials());
  }
}

Result<access::Credential> read_credential(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path, limits::credentials_size));
  auto credential = access::credential_from(text);
  return credential ? std::move(credential)
                    : with_context("--credential: " + path, credential.error());
}

void add_plaintext_flag(Flags& flags, bool* allowed) {
  *allowed = own_environment()["SYNOD_ALLOW_PLAINTEXT"] == "true";
  flags.toggle("allow_plaintext", allowed,
               "serve without TLS beyond loopback, so that anyone who reaches the port can run "
               "commands as root; also SYNOD_ALLOW_PLAINTEXT=true");
}

Status check_plaintext(const std::string& ip, const ports::Tls& tls, bool allowed) {
  if (allowed || tls.enabled() || ip == "localhost" || ports::is_loopback({ip, 0})) {
    return {};
  }
  return Error{ErrorCode::invalid_argument,
               "without TLS, anyone who reaches " + ip +
                   " could run commands as root. Pass --tls=FILE (see docs/tls.md), or create the "
                   "cluster with `synod join --first`. To serve plaintext anyway, pass "
                   "--allow_plaintext or set SYNOD_ALLOW_PLAINTEXT=true"};
}

}  // namespace synod::cli
