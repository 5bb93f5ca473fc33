// `synod keys ls|get|set|rm|compact`: etcd's keys on a secure cluster, through the JSON gateway.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "cli/zk/keys_gateway.h"
#include "cli/zk/zk_words.h"
#include "coordination/keyspace/types.h"
#include "platform/base/text/base64.h"
#include "platform/http/printable.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

struct KeysFlags {
  TargetOptions target;
  bool is_prefix = false;
  std::vector<std::string> words;
};

Bytes bytes_in(const json::Value& field) {
  return text::from_base64(field.as_string()).value_or("");
}

// The gateway writes 64-bit numbers as strings.
std::int64_t integer_in(const json::Value& field) {
  return std::strtoll(std::string(field.as_string()).c_str(), nullptr, 10);
}

class KeysCommand {
 public:
  KeysCommand(Session& session, const Target& cluster, const KeysFlags& flags)
      : flags_(flags),
        key_(flags.words.size() > 1 ? flags.words[1] : ""),
        gateway_(session, cluster, key_) {}

  Status run(const std::string& verb) {
    SYNOD_TRY(gateway_.connect());
    return verb == "ls"    ? list()
           : verb == "get" ? get()
           : verb == "set" ? set()
           : verb == "rm"  ? remove()
                           : compact();
  }

 private:
  bool as_json() const { return flags_.target.output == "json"; }

  json::Value range(bool is_prefix) const {
    // "/shop" means the namespace, and not "/shopping" too.
    const bool is_namespace = key_.size() > 1 && key_.rfind('/') == 0;
    const keyspace::KeyRange keys =
        is_prefix ? keyspace::KeyRange::prefix(is_namespace ? key_ + "/" : key_)
                  : keyspace::KeyRange{key_, {}};
    return json::Value::object(
        {{"key", text::to_base64(keys.key.empty() ? Bytes(1, '\0') : keys.key)},
         {"range_end", text::to_base64(keys.end)}});
  }

  Status list() {
    constexpr int page_size = 1000;
    json::Value request = range(true);
    request.set("keys_only", true).set("limit", page_size);
    json::Value names = json::Value::array();
    for (bool has_more = true; has_more;) {
      SYNOD_TRY_ASSIGN(const json::Value page, gateway_.call("kv/range", request));
      for (const json::Value& one : page["kvs"].items()) {
        const Bytes key = bytes_in(one["key"]);
        request.set("key", text::to_base64(key + '\0'));
        if (as_json()) {
          names.push(key);
        } else {
          stdio::println("{}", http::printable(key));
        }
      }
      has_more = page["more"].as_bool();
    }
    return tell(names, "");
  }

  Status get() {
    SYNOD_TRY_ASSIGN(const json::Value answer, gateway_.call("kv/range", range(false)));
    if (answer["kvs"].items().empty()) {
      return Error{ErrorCode::not_found, "no key " + key_};
    }
    const Bytes value = bytes_in(answer["kvs"].items().front()["value"]);
    json::Value found = json::Value::object({{"key", key_}});
    add_data(found, value);
    if (!as_json()) {
      print_verbatim(stdout, value);
    }
    return tell(found, !value.ends_with('\n') && ::isatty(STDOUT_FILENO) != 0 ? "\n" : "");
  }

  Status set() {
    const std::string& typed = flags_.words[2];
    SYNOD_TRY_ASSIGN(const Bytes value,
                     typed == "-" ? read_content("-", stored_value_limit) : Result<Bytes>(typed));
    const auto put =
        json::Value::object({{"key", text::to_base64(key_)}, {"value", text::to_base64(value)}});
    SYNOD_TRY_ASSIGN(const json::Value answer, gateway_.call("kv/put", put));
    return tell(json::Value::object({{"revision", integer_in(answer["header"]["revision"])}}), "");
  }

  Status remove() {
    SYNOD_TRY_ASSIGN(const json::Value answer,
                     gateway_.call("kv/deleterange", range(flags_.is_prefix)));
    const std::int64_t count = integer_in(answer["deleted"]);
    if (count == 0 && !flags_.is_prefix) {
      return Error{ErrorCode::not_found, "no key " + key_};
    }
    return tell(json::Value::object({{"deleted", count}}),
                fmt::format("deleted {} key{}\n", count, count == 1 ? "" : "s"));
  }

  Status compact() {
    SYNOD_TRY_ASSIGN(const json::Value now, gateway_.call("kv/range", range(false)));
    const std::int64_t revision = integer_in(now["header"]["revision"]);
    const auto through = json::Value::object({{"revision", revision}});
    if (const auto done = gateway_.call("kv/compaction", through);
        !done && done.error().code != ErrorCode::not_found) {
      return done.error();
    }
    return tell(through, fmt::format("compacted the history before revision {}\n", revision));
  }

  Status tell(const json::Value& document, const std::string& words) const {
    if (as_json()) {
      print_json(document);
    } else {
      stdio::print("{}", words);
    }
    return {};
  }

  const KeysFlags& flags_;
  const Bytes key_;
  KeysGateway gateway_;
};

}  // namespace

int keys_main(const std::vector<std::string>& arguments) {
  KeysFlags keys;
  Flags flags("keys");
  add_target_flags(flags, &keys.target);
  flags.toggle("prefix", &keys.is_prefix, "rm: delete all keys that begin with KEY");
  flags.rest("VERB", &keys.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& verb = keys.words.front();
  const std::size_t count = keys.words.size();
  const std::size_t wanted = verb == "set" ? 3 : verb == "compact" ? 1 : 2;
  if ((count != wanted && (verb != "ls" || count != 1)) || (count > 1 && keys.words[1].empty())) {
    return fail("keys", Error{ErrorCode::invalid_argument, "wrong arguments for " + verb},
                "synod keys " + verb + " --help");
  }
  Session session;
  const auto target = find_target(session, keys.target);
  const Status done =
      target ? KeysCommand(session, *target, keys).run(verb) : Status(target.error());
  return done ? exit_success : fail("keys", done.error());
}

}  // namespace synod::cli
