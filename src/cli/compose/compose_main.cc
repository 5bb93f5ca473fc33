// `synod compose`: finds the verb among the flags, and gives it Compose's exit codes.
#include <algorithm>
#include <array>

#include "cli/compose/verb.h"
#include "server/config/catalog.h"

namespace synod::cli {
namespace {

struct MissingVerb {
  std::string_view name;
  std::string_view instead = {};
};

constexpr MissingVerb missing_verbs[] = {
    {"attach", "synod attach PROJECT/SERVICE"},
    {"bridge"},
    {"commit"},
    {"create"},
    {"events", "synod events PROJECT/SERVICE"},
    {"export"},
    {"images", "synod compose config --images"},
    {"pause"},
    {"publish"},
    {"stats", "synod top"},
    {"top", "synod top PROJECT/SERVICE"},
    {"unpause"},
    {"volumes", "synod volume ls"},
    {"watch"},
};

// Of the flags before the verb and those of `exec` and `run`: whether the next word is its value.
bool is_followed_by_value(const std::string& flag) {
  constexpr std::array<std::string_view, 21> names = {
      "--file",     "--project-name", "--project-directory",
      "--profile",  "--env-file",     "--group",
      "--dir",      "--zk",           "--master",
      "--tls",      "--env",          "--index",
      "--user",     "--workdir",      "--entrypoint",
      "--volume",   "--publish",      "--ansi",
      "--progress", "--overwrite",    "--move-port"};
  return flag.starts_with("--") ? std::ranges::contains(names, flag)
                                : flag.find_first_of("fpeuwv") == flag.size() - 1;
}

// The position of the next word that is neither a flag nor a flag's value, or the size.
std::size_t next_argument(const std::vector<std::string>& words, std::size_t at) {
  while (at < words.size() && words[at].starts_with('-')) {
    at += is_followed_by_value(words[at]) ? 2 : 1;
  }
  return std::min(at, words.size());
}

// Before the verb, -f is --file. After `logs` it is --follow.
std::string with_long_file_flag(const std::string& word) {
  if (!word.starts_with("-f")) {
    return word;
  }
  return "--file" + std::string(word.size() == 2 || word[2] == '=' ? "" : "=") + word.substr(2);
}

std::unique_ptr<ComposeVerb> make_verb(const std::string& typed) {
  const VerbInfo* info = find_verb(*find_command("compose"), typed);
  for (const auto make :
       {make_lifecycle_verb, make_listing_verb, make_container_verb, make_config_verb,
        make_run_verb, make_copy_verb, make_up_verb, make_small_verb}) {
    if (auto verb = info == nullptr ? nullptr : make(first_name(info->names))) {
      return verb;
    }
  }
  return nullptr;
}

void add_call_flags(Flags& flags, const std::string& verb, ComposeCall* call) {
  const bool has_own_f = verb == "logs" || verb == "rm" || verb == "remove" || verb == "version";
  flags.list(has_own_f ? "file=FILE" : "file,-f=FILE", &call->project.files,
             "a Compose file; may be repeated (default: COMPOSE_FILE, or the compose.yaml of this "
             "directory or one above)");
  flags.text("project-directory=DIR", &call->project.directory,
             "where relative paths begin (default: the directory of the first file)");
  add_project_flags(flags, "compose", &call->project);
  flags.text("dir=DIR", &call->cluster.directory,
             "the cluster's directory (default: SYNOD_DIR, then ./.synod)");
  flags.text("zk=URL", &call->cluster.zk, "the cluster's coordinators");
  flags.text("master=ADDRESS", &call->cluster.master, "one of the cluster's masters");
  flags.path("tls=FILE", &call->cluster.tls, "the certificate for a cluster with TLS");
}

}  // namespace

int compose_main(const std::vector<std::string>& arguments) {
  std::vector<std::string> own = arguments;
  const std::size_t at = next_argument(own, 0);
  const std::string name = at < own.size() ? own[at] : "";
  if (const auto* missing = std::ranges::find(missing_verbs, name, &MissingVerb::name);
      missing != std::end(missing_verbs)) {
    return fail("compose", {ErrorCode::unsupported, "`" + name + "` is not supported"},
                std::string(missing->instead));
  }
  for (std::size_t i = 0; i < at; ++i) {
    own[i] = with_long_file_flag(own[i]);
  }
  ComposeCall call;
  const std::unique_ptr<ComposeVerb> verb = make_verb(name);
  const bool has_command = name == "exec" || name == "run";
  if (has_command || verb == nullptr) {
    const std::size_t last = verb == nullptr ? at : next_argument(own, at + 1);
    const auto rest = own.begin() + static_cast<std::ptrdiff_t>(std::min(last + 1, own.size()));
    call.command.assign(rest + (rest != own.end() && *rest == "--" ? 1 : 0), own.end());
    own.erase(rest, own.end());
    if (name == "run") {  // before the verb, -p is --project-name
      std::replace(own.begin() + static_cast<std::ptrdiff_t>(at), own.end(), std::string("-p"),
                   std::string("--publish"));
    }
  }
  std::vector<std::string> words;
  Flags flags("compose");
  add_call_flags(flags, name, &call);
  std::string ansi = "auto";
  std::string progress = "auto";
  flags.text("ansi=auto|never", &ansi, "there are no colors either way");
  flags.text("progress=auto|plain", &progress, "progress is plain text either way");
  if (verb != nullptr) {
    verb->add_flags(flags);
  }
  flags.rest("VERB", &words, "the verb, then services");
  flags.footer(
      "As in Compose, every failure exits with 1. `exec` and `run` exit as their command does.");
  if (const auto exit = flags.parse(own); exit || verb == nullptr) {
    return exit == exit_success ? exit_success : exit_failed;
  }
  if ((ansi != "auto" && ansi != "never") || (progress != "auto" && progress != "plain")) {
    return fail("compose",
                {ErrorCode::unsupported, "--ansi is auto or never, and --progress auto or plain"});
  }
  call.project.services.assign(words.begin() + 1, words.end());
  call.warns_of_other_groups = name != "up";  // which looks for the project before it exists
  const Result<int> exit = verb->run(call);
  if (!exit) {
    static_cast<void>(fail("compose", exit.error()));
    return exit_failed;
  }
  return has_command || verb->passes_exit_code() || *exit == exit_success ||
                 *exit == exit_interrupted
             ? *exit
             : exit_failed;
}

}  // namespace synod::cli
