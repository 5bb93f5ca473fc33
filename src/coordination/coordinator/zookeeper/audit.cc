#include "coordination/coordinator/zookeeper/audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <type_traits>
#include <variant>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/znode/command.h"

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

// Tabs and line ends would forge lines.
std::string safe(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; }, '?');
  return text;
}

const char* operation_of(OpCode op) {
  switch (op) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl: return "create";
    case OpCode::remove: return "delete";
    case OpCode::set_data: return "setData";
    case OpCode::set_acl: return "setAcl";
    case OpCode::multi: return "multiOperation";
    case OpCode::reconfig: return "reconfig";
    default: return nullptr;  // checks change nothing
  }
}

std::string type_of(std::int32_t flags) {
  constexpr std::array<const char*, 7> names = {
      "persistent", "ephemeral",           "persistent_sequential",         "ephemeral_sequential",
      "container",  "persistent_with_ttl", "persistent_sequential_with_ttl"};
  const bool known = flags >= 0 && static_cast<std::size_t>(flags) < names.size();
  return known ? names[static_cast<std::size_t>(flags)] : "";
}

std::string text_of(const zkwire::AclList& acl) {
  constexpr std::array<std::pair<std::int32_t, char>, 5> letters = {{{zkwire::perm::create, 'c'},
                                                                     {zkwire::perm::remove, 'd'},
                                                                     {zkwire::perm::read, 'r'},
                                                                     {zkwire::perm::write, 'w'},
                                                                     {zkwire::perm::admin, 'a'}}};
  std::string text;
  for (const zkwire::Acl& entry : acl) {
    text += (text.empty() ? "" : ",") + entry.id.scheme + ":" + user_of(entry.id) + ":";
    for (const auto& [bit, letter] : letters) {
      text += (entry.perms & bit) != 0 ? std::string(1, letter) : "";
    }
  }
  return text;
}

class AuditWriter {
 public:
  AuditWriter(const znode::Command& command, bool done) : done_(done) {
    std::string users;
    std::string address;
    for (const zkwire::Id& id : command.identities) {
      address = id.scheme == "ip" ? id.id : address;
      users += id.scheme == "super" ? "" : (users.empty() ? "" : ",") + user_of(id);
    }
    who_ = fmt::format("session=0x{:x}\tuser={}\tip={}",
                       static_cast<std::uint64_t>(command.session.value()), safe(users), address);
  }

  void add(OpCode op, const std::string& path, const std::string& more = "") {
    if (const char* operation = operation_of(op)) {
      lines_.push_back(fmt::format("{}\toperation={}{}{}\tresult={}", who_, operation,
                                   path.empty() ? "" : "\tznode=" + safe(path), more,
                                   done_ ? "success" : "failure"));
    }
  }

  // `made`: the path that a create answered with, with its number behind it.
  template <typename Request>
  void add_request(OpCode op, const Request& request, const std::string& made) {
    if constexpr (std::is_same_v<Request, zkwire::CreateRequest>) {
      const std::string type = type_of(request.flags);
      add(op, made.empty() ? request.path : made, type.empty() ? "" : "\tznode_type=" + type);
    } else if constexpr (std::is_same_v<Request, zkwire::SetAclRequest>) {
      add(op, request.path, "\tacl=" + safe(text_of(request.acl)));
    } else if constexpr (requires { std::string(request.path); }) {
      add(op, request.path);
    } else {
      add(op, "");
    }
  }

  void add_parts(const zkwire::MultiRequest& multi, const zkwire::Reply& reply) {
    const auto* answer = std::get_if<zkwire::MultiReply>(&reply);
    for (std::size_t i = 0; i < multi.parts.size(); ++i) {
      const bool told = answer != nullptr && i < answer->results.size();
      const std::string made = told ? answer->results[i].path : "";
      std::visit([&](const auto& r) { add_request(multi.parts[i].type, r, made); },
                 multi.parts[i].request);
    }
  }

  std::vector<std::string> take() { return std::move(lines_); }

 private:
  const bool done_;
  std::string who_;
  std::vector<std::string> lines_;
};

// A multi that failed is answered as a whole that went well, with a code in each part.
bool took_effect(const znode::Outcome& outcome) {
  const auto* multi = std::get_if<zkwire::MultiReply>(&outcome.reply);
  return outcome.code == zkwire::Code::ok &&
         (multi == nullptr ||
          !std::ranges::contains(multi->results, OpCode::error, &zkwire::MultiResult::type));
}

std::string path_made(const zkwire::Reply& reply) {
  if (const auto* path = std::get_if<zkwire::PathReply>(&reply)) {
    return path->path;
  }
  const auto* both = std::get_if<zkwire::PathStatReply>(&reply);
  return both == nullptr ? "" : both->path;
}

}  // namespace

std::vector<std::string> audit_lines(OpCode op, ByteView command, const znode::Outcome& outcome) {
  const Result<znode::Command> decoded = znode::decode_command(command);
  if (!decoded) {
    return {};
  }
  const bool done = took_effect(outcome);
  AuditWriter writer(*decoded, done);
  const auto* write = std::get_if<znode::ClientWrite>(&decoded->request);
  if (write == nullptr) {
    writer.add(op, "");
  } else if (const auto* multi = std::get_if<zkwire::MultiRequest>(&write->request);
             multi != nullptr && done) {
    writer.add_parts(*multi, outcome.reply);
  } else {
    std::visit([&](const auto& r) { writer.add_request(op, r, path_made(outcome.reply)); },
               write->request);
  }
  return writer.take();
}

}  // namespace synod::coordinator
