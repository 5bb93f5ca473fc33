// `synod context`: the saved clusters, and the namespace that short names mean in each.
#include <fmt/format.h>

#include "cli/client/named.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/context_file.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

void print_contexts(bool as_json) {
  json::Value listed = json::Value::array();
  std::vector<std::vector<std::string>> rows = {{"", "NAME", "MASTER", "NAMESPACE"}};
  for (const std::string& name : context_names()) {
    if (const auto one = read_context(name)) {
      const bool is_current = name == current_context();
      const std::string space = "/" + one->default_namespace;
      rows.push_back({is_current ? "*" : "", name, one->masters.front(), space});
      listed.push(json::Value::object(
          {{"name", name},
           {"current", is_current},
           {"namespace", space},
           {"masters", json::Value::Array(one->masters.begin(), one->masters.end())}}));
    }
  }
  if (as_json) {
    print_json(json::Value::object({{"contexts", listed}}));
  } else {
    stdio::print("{}", rows.size() == 1 ? " there are no contexts\n" : table(rows));
  }
}

Status change_context(const std::string& verb, const std::string& word) {
  const std::string name = verb == "use" || verb == "rm" ? word : current_context();
  auto context = read_context(name);
  if (!context) {
    return Error{ErrorCode::not_found, "there is no context \"" + name + "\""};
  }
  if (verb == "namespace") {
    context->default_namespace = plain_name(word);
    return word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-./") == std::string::npos
               ? write_context(*context)
               : Error{ErrorCode::invalid_argument, "\"" + word + "\" is not a namespace"};
  }
  if (verb == "copy") {
    return read_context(word) ? Error{ErrorCode::already_exists, "the context " + word + " exists"}
                              : write_context(*context, word);
  }
  // A removed one stays the current one: no command falls back to another cluster.
  return verb == "use" ? use_context(name) : remove_context(name);
}

}  // namespace

int context_main(const std::vector<std::string>& arguments) {
  std::string output = "text";
  std::vector<std::string> words;
  Flags flags("context");
  flags.text("output=text|json", &output, "the output format");
  flags.rest("VERB", &words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (output != "text" && output != "json") {
    return fail("context", {ErrorCode::invalid_argument, "--output is text or json"});
  }
  if (const Status changed = words.empty() ? Status() : change_context(words[0], words[1]);
      !changed) {
    return fail("context", changed.error(), "synod context ls");
  }
  print_contexts(output == "json");
  return exit_success;
}

}  // namespace synod::cli
