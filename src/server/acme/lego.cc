#include "server/acme/lego.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"
#include "platform/ports/scope.h"
#include "server/duties/node_duties.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr Duration order_time_max = Duration::seconds(180);
constexpr std::size_t lego_file_size_max = 1 << 20;

// "lego version 5.0.1 linux/amd64". Debian's build of 4.9.1 says "dev", which counts as 0.
int major_version_in(std::string_view printed) {
  const auto words = text::split(printed, ' ');
  std::string_view version = words.size() > 2 ? words[2] : "";
  version.remove_prefix(version.starts_with('v') ? 1 : 0);
  int major = 0;
  std::from_chars(version.data(), version.data() + version.size(), major);
  return major;
}

class Lego final : public certificates::Tools::Running {
 public:
  Lego(machine::Machine& machine, LegoOrder order, std::function<void(Result<Bytes>)> done)
      : machine_(machine), order_(std::move(order)), done_(std::move(done)) {}
  ~Lego() override { end(); }
  Lego(const Lego&) = delete;
  Lego& operator=(const Lego&) = delete;

  Status start() {
    std::string server = order_.issuer.server.substr(std::string_view("https://").size());
    server = server.substr(0, server.find_first_of("/?#"));
    std::ranges::replace(server, ':', '_');
    // With a key and no account.json, lego asks the server for the key's account.
    const std::string keys = fmt::format("accounts/{}/{}/keys", server, order_.issuer.email);
    SYNOD_TRY(machine_.disk().make_directories(path_of(keys)));
    SYNOD_TRY(write(keys + "/" + order_.issuer.email + ".key", order_.account_key));
    ports::ProcessSpec spec;
    spec.argv = {"lego",
                 "--accept-tos",
                 "--server=" + order_.issuer.server,
                 "--email=" + order_.issuer.email,
                 "--domains=" + order_.host,
                 "--path=.",
                 "--http",
                 "--http.webroot=.",
                 "--pem",
                 "--cert.timeout=120",
                 "run"};
    spec.env = own_environment();
    if (!order_.issuer.ca_bundle.empty()) {
      SYNOD_TRY(write("ca.pem", order_.issuer.ca_bundle));
      spec.env["LEGO_CA_CERTIFICATES"] = "ca.pem";
    }
    spec.directory = order_.directory;
    spec.descriptors = {{2, ports::Descriptor::Kind::append_file, path_of("log")}};
    SYNOD_TRY(run(spec, [this](const ports::ExitStatus& status) {
      Result<Bytes> outcome = outcome_of(status);
      outcome ? finish(std::move(outcome)) : check_version(outcome.error());
    }));
    machine_.main_lane().after(order_time_max, scope_.wrap([this] {
      watch_.reset();
      finish(Error{ErrorCode::timed_out, "the ACME server has not answered for three minutes"});
    }));
    return {};
  }

 private:
  Status run(const ports::ProcessSpec& spec, std::function<void(const ports::ExitStatus&)> ended) {
    SYNOD_TRY_ASSIGN(child_, machine_.processes().spawn(machine_.main_lane(), spec));
    watch_ = machine_.processes().watch(
        machine_.main_lane(), child_->id(),
        [this, ended = std::move(ended)](const ports::ExitStatus& status) {
          child_.reset();
          machine_.main_lane().post(scope_.wrap([ended, status] { ended(status); }));
        });
    return {};
  }

  // Version 5 has other flags, and fails before it asks the CA.
  void check_version(const Error& failure) {
    ports::ProcessSpec spec;
    spec.argv = {"lego", "--version"};
    spec.env = own_environment();
    spec.directory = order_.directory;
    spec.descriptors = {{1, ports::Descriptor::Kind::append_file, path_of("version")}};
    const Status started = run(spec, [this, failure](const ports::ExitStatus&) {
      const int major = major_version_in(
          ports::read_file(machine_.disk(), path_of("version"), lego_file_size_max).value_or(""));
      finish(major <= 4 ? failure
                        : Error{ErrorCode::unsupported,
                                fmt::format("{} has lego {}, but Synod needs lego 4",
                                            machine_.host().name(), major)});
    });
    if (!started) {
      finish(failure);
    }
  }

  std::string path_of(const std::string& name) const { return order_.directory + "/" + name; }

  Status write(const std::string& name, ByteView bytes) const {
    SYNOD_TRY_ASSIGN(const auto file, machine_.disk().open(path_of(name), ports::OpenMode::create));
    return file->write_at(0, bytes);
  }

  Result<Bytes> outcome_of(const ports::ExitStatus& status) const {
    const auto read = [this](const std::string& name) {
      return ports::read_file(machine_.disk(), path_of(name), lego_file_size_max);
    };
    if (status.code == 0) {
      return read("certificates/" + order_.host + ".pem");
    }
    const Bytes log = read("log").value_or("");
    const std::string last(text::split(text::trim(log), '\n').back());
    return Error{ErrorCode::io, last.empty() ? "lego: " + ports::to_string(status) : last};
  }

  void finish(Result<Bytes> outcome) {
    end();
    std::exchange(done_, nullptr)(std::move(outcome));
  }

  void end() {
    scope_.reset();
    if (const auto child = std::exchange(child_, nullptr)) {
      static_cast<void>(machine_.processes().signal(child->id(), ports::signal_kill));
    }
    static_cast<void>(machine_.disk().remove_tree(order_.directory));
  }

  machine::Machine& machine_;
  const LegoOrder order_;
  std::function<void(Result<Bytes>)> done_;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  ports::Scope scope_;
};

}  // namespace

Result<std::unique_ptr<certificates::Tools::Running>> start_lego(
    machine::Machine& machine, LegoOrder order, std::function<void(Result<Bytes>)> done) {
  if (!is_installed("lego")) {
    return Error{ErrorCode::not_found, machine.host().name() + " lacks lego (apt install lego)"};
  }
  auto lego = std::make_unique<Lego>(machine, std::move(order), std::move(done));
  SYNOD_TRY(lego->start());
  return std::unique_ptr<certificates::Tools::Running>(std::move(lego));
}

}  // namespace synod::cli
