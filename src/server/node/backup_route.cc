#include "server/node/backup_route.h"

#include <memory>

#include "orchestration/agent/io/piped_program.h"
#include "orchestration/master/model/extension.h"
#include "platform/http/prometheus.h"
#include "platform/ports/scope.h"
#include "server/config/backup_order.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr Duration last_backup_refresh = Duration::seconds(10);

class BackupRoute final : public master::Extension {
 public:
  BackupRoute(const master::ExtensionHost& host, ports::Processes& processes, json::Value order)
      : lane_(host.lane), processes_(processes), read_(host.read), order_(std::move(order)) {
    host.router.add("GET", backup_route, {access::Right::see, access::Where::root},
                    [this](const http::Request&, http::Responder responder) {
                      report_last(std::make_shared<http::Responder>(std::move(responder)));
                    });
    host.router.add("POST", backup_route, {access::Right::see, access::Where::open},
                    [this](const http::Request& request, http::Responder responder) {
                      begin(request, std::move(responder));
                    });
    refresh_later();
  }

  std::vector<Warning> warnings() const override { return {}; }

  std::string metrics() const override {
    http::MetricsWriter out;
    if (last_ms_ != 0) {
      out.gauge("synod_last_backup_timestamp_seconds",
                "When `synod cluster backup` last succeeded.")
          .add(last_ms_ / 1000);
    }
    return out.take();
  }

 private:
  void read_last(const std::function<void(const Status&)>& done) {
    read_(last_backup_node, scope_.wrap([this, done](const Result<Bytes>& stored) {
      if (stored) {
        last_ms_ = json::parse(*stored).value_or({})["at"].as_int();
      }
      done(stored || stored.error().code == ErrorCode::not_found ? Status() : stored.error());
    }));
  }

  void refresh_later() {
    lane_.after(last_backup_refresh, scope_.wrap([this] {
      read_last([](const Status&) {});
      refresh_later();
    }));
  }

  void report_last(const std::shared_ptr<http::Responder>& to) {
    read_last([this, to](const Status& read) {
      const json::Value last = json::Value::object({{"last_at_ms", last_ms_}});
      to->respond(read ? http::json_response(200, json::to_string(last))
                       : http::error_response(503, read.error().message));
    });
  }

  void begin(const http::Request& request, http::Responder responder) {
    const json::Value asked = json::parse(request.body).value_or({});
    const std::string_view login = order_["login"].as_string();
    const std::string proof = backup_proof(login, std::to_string(asked["zxid"].as_int()));
    if (login.empty() || !access::is_same_secret(asked["proof"].as_string(), proof)) {
      responder.respond(http::error_response(403, "A backup needs the cluster's password"));
      return;
    }
    if (program_ != nullptr) {
      responder.respond(http::error_response(429, "Another backup is under way here"));
      return;
    }
    ports::ProcessSpec spec;
    spec.argv = {own_path(), "cluster", "backup", "-"};
    spec.env = own_environment();
    spec.env[backup_order_variable] =
        json::to_string(json::Value(order_).set("zxid", asked["zxid"]));
    auto program = agent::PipedProgram::start(lane_, processes_, std::move(spec),
                                              agent::PipedProgram::Direction::reads_output);
    if (!program) {
      responder.respond(http::error_response(500, program.error().message));
      return;
    }
    program_ = *std::move(program);
    responder_ = std::move(responder);
    read_next();
  }

  void read_next() {
    if (program_ != nullptr && !program_->is_busy()) {
      program_->read(transfer_.wrap([this](const Result<Bytes>& piece) { send(piece); }));
    }
  }

  // The head waits for the first piece, so that an early failure can be explained.
  void send(const Result<Bytes>& piece) {
    if (!piece) {
      stream_ == nullptr ? responder_.respond(http::error_response(500, piece.error().message))
                         : stream_->cut();
      finish();
      return;
    }
    if (stream_ == nullptr) {
      stream_ = responder_.stream({200, {{"Content-Type", "application/octet-stream"}}, ""});
      stream_->on_drained(transfer_.wrap([this] { go_on(); }));
      stream_->on_closed(transfer_.wrap([this] { finish(); }));
    }
    if (piece->empty() || !stream_->write_record(*piece)) {
      finish();
      return;
    }
    awaits_drain_ = true;
    if (stream_->buffered() == 0) {
      go_on();
    }
  }

  void go_on() {
    if (std::exchange(awaits_drain_, false)) {
      read_next();
    }
  }

  void finish() {
    transfer_.reset();
    awaits_drain_ = false;
    program_.reset();
    stream_.reset();
  }

  ports::Lane& lane_;
  ports::Processes& processes_;
  const decltype(master::ExtensionHost::read) read_;
  const json::Value order_;
  std::int64_t last_ms_ = 0;
  std::unique_ptr<agent::PipedProgram> program_;
  http::Responder responder_;
  std::unique_ptr<http::ResponseStream> stream_;
  bool awaits_drain_ = false;
  ports::Scope transfer_;
  ports::Scope scope_;
};

}  // namespace

void add_backup_route(ports::Processes& processes, const std::string& secrets_key,
                      master::Options* options) {
  const json::Value order = json::Value::object({{"login", options->zk.digest},
                                                 {"path", options->zk.path},
                                                 {"tls", options->tls.enabled()},
                                                 {"secrets_key", secrets_key}});
  options->extensions.emplace_back([&processes, order](const master::ExtensionHost& host) {
    return std::make_shared<BackupRoute>(host, processes, order);
  });
}

}  // namespace synod::cli
