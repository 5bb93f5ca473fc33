// `synod completion SHELL` prints a short script, which asks `synod complete WORD...` at each Tab.
// So the rules exist once, for all shells, and always match the installed binary.
#include <algorithm>
#include <cctype>
#include <cstdio>

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/help.h"

namespace synod::cli {
namespace {

// Bash splits `--flag=value` into three words; `complete` accepts that form too.
constexpr char bash_script[] = R"sh(# bash completion for synod
_synod() {
  local word=${COMP_WORDS[COMP_CWORD]} line
  [ "$word" != = ] || word=
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
      :files | :directories)
        local kind=-f
        [ "$line" = :files ] || kind=-d
        compopt -o filenames 2>/dev/null
        mapfile -t COMPREPLY < <(compgen "$kind" -- "$word") ;;
      *) COMPREPLY+=("${line%%$'\t'*}") ;;
    esac
  done < <("${COMP_WORDS[0]/#\~/$HOME}" complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _synod synod
)sh";

constexpr char zsh_script[] = R"sh(#compdef synod
_synod() {
  local -a lines
  lines=(${(f)"$(${~words[1]} complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  [[ $PREFIX != --*=* ]] || compset -P 1 '*='
  case $lines[1] in
    :files) _files ;;
    :directories) _files -/ ;;
    *) lines=("${(@)lines/$'\t'/:}"); _describe synod lines ;;
  esac
}
if [[ $funcstack[1] == _synod ]]; then _synod "$@"; else compdef _synod synod; fi
)sh";

constexpr char fish_script[] = R"sh(# fish completion for synod
function __synod_complete
    set -l words (commandline -opc)
    set -l word (commandline -ct)
    set -l flag (string match -r -- '^--[^=]*=' "$word")
    set -l value (string replace -r -- '^--[^=]*=' '' "$word")
    set -l lines ($words[1] complete $words[2..] "$word" 2>/dev/null)
    switch "$lines[1]"
        case :files
            set lines (__fish_complete_path "$value")
        case :directories
            set lines (__fish_complete_directories "$value")
    end
    for line in $lines
        printf '%s%s\n' "$flag" $line
    end
end
complete -c synod -f -a '(__synod_complete)'
)sh";

// What may follow: lines of "word\tdescription", or one of ":files" and ":directories".
class Candidates {
 public:
  explicit Candidates(std::string prefix) : prefix_(std::move(prefix)) {}

  void add(const std::string& word, std::string_view description) {
    if (word.starts_with(prefix_)) {
      text_ += word + (description.empty() ? "" : "\t") + std::string(description) + "\n";
    }
  }

  template <typename Info>
  void add_names(std::span<const Info> all) {
    for (const Info& one : all) {
      for (const std::string& name : split_words(one.names)) {
        add(name, one.summary);
      }
    }
  }

  // `type`: that of a flag's value, or the arguments of a command.
  void add_values(std::string type) {
    if (type.contains("FILE") || type == "PATH") {
      text_ = ":files\n";
    } else if (type == "DIR") {
      text_ = ":directories\n";
    } else if (type.contains('|')) {
      std::replace(type.begin(), type.end(), '|', ' ');
      const std::vector<std::string> choices = split_words(type);
      const auto is_lower = [](const std::string& word) {
        return std::islower(static_cast<unsigned char>(word[0])) != 0;
      };
      // Among lowercase choices, one in capitals is a placeholder: owner|everyone|GROUP.
      const bool has_lower = std::any_of(choices.begin(), choices.end(), is_lower);
      for (const std::string& choice : choices) {
        if (!has_lower || is_lower(choice)) {
          add(choice, "");
        }
      }
    }
  }

  const std::string& text() const { return text_; }

 private:
  std::string prefix_;
  std::string text_;
};

const FlagInfo* flag_with_value(const Usage& usage, const std::string& word) {
  for (const FlagInfo& flag : usage.flags) {
    if (!flag.type.empty() && !word.empty() && (word == flag.name || word == flag.short_name)) {
      return &flag;
    }
  }
  return nullptr;
}

std::vector<std::string> positional_words(const Usage& usage,
                                          const std::vector<std::string>& words) {
  std::vector<std::string> found;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!words[i].starts_with('-') && flag_with_value(usage, words[i - 1]) == nullptr) {
      found.push_back(words[i]);
    }
  }
  return found;
}

// `before`: the complete words, the command first. `word`: the one at the cursor.
std::string candidates_for(const std::vector<std::string>& before, const std::string& word) {
  Candidates candidates(word);
  if (before.empty() || (before.size() == 1 && before[0] == "help")) {
    for (const CommandGroup& group : command_groups()) {
      candidates.add_names(group.commands);
    }
    return candidates.text();
  }
  const CommandInfo* command = find_command(before[0]);
  if (command == nullptr || std::ranges::contains(before, "--")) {
    return ":files\n";
  }
  Usage usage = usage_of(find_main(before[0]));
  const std::vector<std::string> positional = positional_words(usage, before);
  if (!positional.empty() && find_verb(*command, positional[0]) != nullptr) {
    usage = usage_of(find_main(before[0]), positional[0]);
  }
  if (const FlagInfo* flag = flag_with_value(usage, before.back())) {
    candidates.add_values(flag->type);
  } else if (word.starts_with('-')) {
    for (const FlagInfo& one : usage.flags) {
      if (!one.ignored) {
        candidates.add(one.name, one.help);
      }
    }
    candidates.add("--help", "show the help");
  } else if (!command->verbs.empty() && positional.empty()) {
    candidates.add_names(command->verbs);
  } else {
    const std::string_view expected =
        usage.verb != nullptr ? usage.verb->arguments : command->arguments;
    // The PATH of an argument is a znode or a namespace, not a file.
    candidates.add_values(expected == "PATH" ? "" : std::string(expected));
  }
  return candidates.text();
}

}  // namespace

int complete_main(const std::vector<std::string>& arguments) {
  std::vector<std::string> words = arguments;
  std::string word = words.empty() ? "" : words.back();
  words.resize(words.empty() ? 0 : words.size() - 1);
  std::erase(words, "=");
  if (const std::size_t equals = word.find('='); word.starts_with("--") && equals < word.size()) {
    words.push_back(word.substr(0, equals));
    word.erase(0, equals + 1);
  }
  stdio::print("{}", candidates_for(words, word == "=" ? "" : word));
  return exit_success;
}

int completion_main(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  Flags flags("completion");
  flags.rest("SHELL", &words, "bash, zsh or fish");
  flags.footer("The Debian package installs all three. In zsh, run compinit first.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string shell = words.size() == 1 ? words.front() : "";
  if (shell != "bash" && shell != "zsh" && shell != "fish") {
    stdio::println(stderr, "synod completion: name one shell: bash, zsh or fish");
    return exit_usage;
  }
  stdio::print("{}", shell == "bash" ? bash_script : shell == "zsh" ? zsh_script : fish_script);
  return exit_success;
}

}  // namespace synod::cli
