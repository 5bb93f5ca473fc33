#include "server/roles/secure_setup.h"

#include <fmt/format.h>

#include <cstdio>

#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/rights_client.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/node/ca_record.h"
#include "server/roles/root_ca.h"

namespace synod::cli {
namespace {

constexpr char first_administrator[] = "admin";

}  // namespace

SecureSetup::SecureSetup(Session& session, const NodePaths& paths, std::string host)
    : session_(session),
      paths_(paths),
      host_(std::move(host)),
      authority_(paths.authority, root_ca_days) {
  master_.masters = {paths.master_socket};
}

Result<json::Value> SecureSetup::ask(const std::string& path, const json::Value& body) {
  return ask_rights(session_, master_, body.is_null() ? "GET" : "POST", path, body);
}

Status SecureSetup::install_intermediate() {
  SYNOD_TRY_ASSIGN(const json::Value state, ask(ca_route));
  if (state["automatic"].as_bool()) {
    return {};
  }
  SYNOD_TRY(authority_.open(false));
  mark_root_ca_used(session_.machine().disk(), paths_);
  SYNOD_TRY_ASSIGN(const std::string unique, machine::make_password());
  SYNOD_TRY_ASSIGN(
      const machine::Identity made,
      machine::make_intermediate(authority_.authority(),
                                 std::string(cluster_ca_prefix) + unique.substr(0, 8)));
  SYNOD_TRY(ask(
      ca_route,
      json::Value::object({{"intermediate", made.certificate + authority_.authority().certificate},
                           {"key", made.key}})));
  return {};
}

bool SecureSetup::has_authority() {
  return session_.machine().disk().exists(authority_.path("authority.key")).value_or(false);
}

Result<std::string> SecureSetup::enable_access_control() {
  SYNOD_TRY_ASSIGN(const json::Value rights, ask("/synod/v1/rights"));
  if (rights["state"].as_string() == "on" && !has_authority()) {
    return std::string();
  }
  SYNOD_TRY_ASSIGN(const json::Value answer,
                   ask("/synod/v1/rights/state",
                       json::Value::object({{"state", "on"}, {"admin", first_administrator}})));
  return std::string(answer["token"].as_string());
}

void SecureSetup::log_in(const std::string& token) const {
  if (const Status kept = keep_proof({ports::to_string(ports::HostPort{host_, 2181}),
                                      ports::to_string(ports::HostPort{host_, 5050})},
                                     token);
      !kept) {
    stdio::println(stderr, " warning: you are not logged in: {}", kept.error().message);
  }
}

Result<std::string> SecureSetup::command_with_token(bool is_control_plane) {
  SYNOD_TRY_ASSIGN(const json::Value answer,
                   ask(std::string(nodes::nodes_route) + "/tokens",
                       json::Value::object({{"control_plane", is_control_plane}})));
  return fmt::format("synod join {} --token {}", host_, answer["token"].as_string());
}

Status SecureSetup::tell(const std::string& headline, const std::string& administrator) {
  if (!administrator.empty()) {
    log_in(administrator);
  }
  SYNOD_TRY_ASSIGN(const std::string control_plane, command_with_token(true));
  SYNOD_TRY_ASSIGN(const std::string worker, command_with_token(false));
  std::string text = fmt::format(
      " {}\n"
      " console  https://{}\n"
      " others   on two or more machines that may hold the control plane:\n"
      "            {}\n"
      "          on each worker:\n"
      "            {}\n"
      "          These tokens last 24 hours.\n"
      " keep     in a safe place, apart from the backups:\n"
      "            {}, the password that opens them\n",
      headline, ports::to_string(ports::HostPort{host_, 5050}), control_plane, worker,
      paths_.super);
  if (has_authority()) {
    text += fmt::format("            {}, the root CA; then delete its authority.key here\n",
                        paths_.authority);
  }
  if (!administrator.empty()) {
    text += fmt::format(
        "            the token of the user {0}, which lasts 90 days and is shown only once:\n"
        "            {1}\n"
        " next     synod user password {0}\n",
        first_administrator, administrator);
  }
  stdio::print("{}", text);
  std::fflush(stdout);
  return {};
}

}  // namespace synod::cli
