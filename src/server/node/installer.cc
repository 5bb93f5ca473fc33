#include "server/node/installer.h"

#include <fmt/format.h>

#include "orchestration/controllers/upgrade/record.h"
#include "platform/access/digest.h"
#include "platform/base/text/strings.h"
#include "server/config/content.h"

namespace synod::cli {
namespace {

constexpr char upgrade_script[] = "/usr/lib/synod/upgrade-node";
constexpr char upgrade_directory[] = "/var/lib/synod/upgrade";
constexpr char previous_directory[] = "/var/lib/synod/previous";

std::string upgrade_path(const char* name) { return fmt::format("{}/{}", upgrade_directory, name); }

std::string upgrade_text(const char* name) {
  return std::string(text::trim(read_content(upgrade_path(name)).value_or("")));
}

}  // namespace

Installer::Installer(machine::Machine& machine, ports::Lane& lane, http::Client& client,
                     bool has_units)
    : machine_(machine),
      lane_(lane),
      client_(client),
      has_package_(has_units && machine.disk().exists(upgrade_script).value_or(false)) {}

// Without `can_roll_back`, a master of 0.8.0 skips the node in a rollback.
json::Value Installer::report() const {
  if (!has_package_ || !failure_.empty()) {
    return json::Value::object(
        {{"id", id_},
         {"can_roll_back", true},
         {"state", has_package_ ? "failed" : "skipped"},
         {"note", has_package_ ? failure_ : "it was not installed from the Debian package"}});
  }
  const std::string line = upgrade_text("state");
  const std::size_t space = line.find(' ');
  return json::Value::object({{"id", upgrade_text("id")},
                              {"can_roll_back", true},
                              {"state", line.substr(0, space)},
                              {"note", space == std::string::npos ? "" : line.substr(space + 1)}});
}

void Installer::follow(const json::Value& order, const ports::HostPort& master) {
  if (order.is_null()) {
    return;
  }
  if (id_ != order["id"].as_string()) {
    id_ = order["id"].as_string();
    failure_.clear();
    Bytes().swap(fetched_);
    call_.reset();
  }
  if (!has_package_ || !failure_.empty()) {
    return;
  }
  if (!upgrade_text("todo").empty()) {
    // As a child of the agent, the test has its restrictions. Its result also tells the script that
    // a master has answered.
    const bool tests = !upgrade_text("test-wanted").empty() && order["registered"].as_bool(true);
    return tests ? run({"/bin/sh", upgrade_script, "self-test"}) : start_unit();
  }
  const std::string state = upgrade_text("state");
  if (upgrade_text("id") != id_ || state.empty()) {
    clean_up();
    if (order["fetch"].as_bool() && call_ == nullptr) {
      fetch(order, master);
    }
  } else if (order["install"].as_bool() && state == "staged") {
    if (const Status begun = hand_over("install"); !begun) {
      failure_ = begun.error().message;
    }
  }
}

// The files of an installed upgrade are kept for a rollback.
void Installer::clean_up() {
  ports::Disk& disk = machine_.disk();
  if (upgrade_text("state").starts_with("upgraded") &&
      disk.exists(upgrade_path("old.deb")).value_or(false)) {
    static_cast<void>(disk.remove_tree(previous_directory).has_value());
    if (upgrade_text("rollback").empty()) {
      static_cast<void>(disk.rename(upgrade_directory, previous_directory).has_value());
    }
  }
  static_cast<void>(disk.remove_tree(upgrade_directory).has_value());
}

// After an error, the next order continues.
void Installer::fetch(const json::Value& order, const ports::HostPort& master) {
  if (std::ssize(fetched_) >= order["size"].as_int()) {
    if (const Status staged = stage(order); !staged) {
      failure_ = staged.error().message;
    }
    return;
  }
  http::Request request;
  request.target = fmt::format("{}/{}/{}", upgrade::package_route, id_, fetched_.size());
  const auto take = [this, order, master](const Result<http::Response>& piece) {
    const auto ended = std::move(call_);
    if (!piece || piece->status != 200 || piece->body.empty()) {
      return;
    }
    fetched_ += piece->body;
    fetch(order, master);
  };
  call_ = client_.request(master, std::move(request), {.timeout = Duration::seconds(60)}, take);
}

Status Installer::stage(const json::Value& order) {
  const Bytes package = std::exchange(fetched_, {});
  if (!package.empty() && access::to_hex(access::sha256(package)) != order["sha256"].as_string()) {
    return Error{ErrorCode::io, "the package has arrived damaged"};
  }
  ports::Disk& disk = machine_.disk();
  SYNOD_TRY(disk.make_directories(upgrade_directory));
  // A copy, so that the way back depends on no file of the new release.
  SYNOD_TRY_ASSIGN(const std::string script, read_content(upgrade_script));
  SYNOD_TRY(ports::write_file_atomically(disk, upgrade_path("run"), script));
  SYNOD_TRY(ports::write_file_atomically(disk, upgrade_path("new.deb"), package));
  if (order["rollback"].as_bool()) {
    SYNOD_TRY(
        ports::write_file_atomically(disk, upgrade_path("rollback"), order["sha256"].as_string()));
  }
  SYNOD_TRY(ports::write_file_atomically(disk, upgrade_path("id"), id_));
  return hand_over("check");
}

Status Installer::hand_over(const char* step) {
  SYNOD_TRY(ports::write_file_atomically(machine_.disk(), upgrade_path("todo"), step));
  start_unit();
  return {};
}

// Does nothing while the unit runs.
void Installer::start_unit() {
  run({"/bin/systemctl", "start", "--no-block", "synod-upgrade.service"});
}

void Installer::run(std::vector<std::string> argv) {
  if (is_child_running_) {
    return;
  }
  ports::ProcessSpec spec;
  spec.argv = std::move(argv);
  spec.env["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  spec.directory = "/";
  if (const auto child = machine_.processes().spawn(lane_, spec); child) {
    is_child_running_ = true;
    child_ = machine_.processes().watch(
        lane_, (*child)->id(), [this](const ports::ExitStatus&) { is_child_running_ = false; });
  }
}

}  // namespace synod::cli
