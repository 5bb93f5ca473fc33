#include "orchestration/compose/build.h"

#include <algorithm>
#include <deque>

#include "orchestration/compose/service.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// Is given the lines of a Dockerfile in their order.
class LinkRemover {
 public:
  std::string rewritten(std::string_view line) {
    const std::string_view content = text::trim(line);
    if (!continues_ && !heredoc_ends_.empty()) {
      if (content == heredoc_ends_.front()) {
        heredoc_ends_.pop_front();
      }
      return std::string(line);
    }
    if (content.empty() || content.starts_with('#')) {
      return std::string(line);
    }
    std::string kept;
    std::size_t copied = 0;
    bool is_instruction = !continues_;
    continues_ = content.ends_with('\\');
    for (const std::string_view word :
         text::fields(content.substr(0, content.size() - (continues_ ? 1 : 0)), " \t")) {
      if (is_instruction) {
        const std::string name = text::to_upper(word);
        is_instruction = name == "ONBUILD";
        is_among_flags_ = name == "COPY" || name == "ADD";
        continue;
      }
      is_among_flags_ = is_among_flags_ && word.starts_with("--");
      if (is_among_flags_ && (word == "--link" || word.starts_with("--link="))) {
        const auto at = static_cast<std::size_t>(word.data() - line.data());
        kept += line.substr(copied, at - copied);
        copied = at + word.size();
      }
      note_heredoc(word);
    }
    return kept.append(line.substr(copied));
  }

 private:
  void note_heredoc(std::string_view word) {
    if (word.starts_with("<<") && !word.starts_with("<<<")) {
      if (const std::string_view end = text::trim(word.substr(2), "-'\""); !end.empty()) {
        heredoc_ends_.emplace_back(end);
      }
    }
  }

  bool continues_ = false;
  bool is_among_flags_ = false;
  std::deque<std::string> heredoc_ends_;
};

}  // namespace

std::string without_link_flags(std::string_view dockerfile) {
  LinkRemover remover;
  std::string result;
  while (!dockerfile.empty()) {
    const std::size_t size = std::min(dockerfile.find('\n'), dockerfile.size() - 1) + 1;
    result += remover.rewritten(dockerfile.substr(0, size));
    dockerfile.remove_prefix(size);
  }
  return result;
}

std::vector<std::string> build_flags(const Project& project, const Node& build) {
  // Only Docker's format keeps HEALTHCHECK and SHELL.
  std::vector<std::string> flags = {"--format=docker", "--layers"};
  const std::string& network = build["network"].text;
  flags.push_back("--network=" + (network.empty() || network == "default" ? "host" : network));
  for (const auto& [key, flag] :
       {std::pair("args", "--build-arg="), std::pair("labels", "--label="),
        std::pair("additional_contexts", "--build-context=")}) {
    for (const Node& entry : build[key].children) {
      if (entry.is_scalar()) {
        flags.push_back(flag + entry.key + "=" + entry.text);
      }
    }
  }
  for (const Node& key : build["ssh"].children) {
    flags.push_back("--ssh=" + key.key + (key.text.empty() ? "" : "=" + key.text));
  }
  for (std::string host : texts_of(build["extra_hosts"])) {
    if (const std::size_t equals = host.find('='); equals != std::string::npos) {
      host[equals] = ':';
    }
    flags.push_back("--add-host=" + host);
  }
  for (const Node& secret : build["secrets"].children) {
    const Node& source = project.model["secrets"][secret["source"].text];
    flags.push_back("--secret=id=" + either(secret["target"], secret["source"]).text +
                    (source["file"].is_null() ? ",env=" + source["environment"].text
                                              : ",src=" + source["file"].text));
  }
  if (!build["target"].text.empty()) {
    flags.push_back("--target=" + build["target"].text);
  }
  if (!build["shm_size"].is_null()) {
    flags.push_back("--shm-size=" + build["shm_size"].text);
  }
  if (is_true(build["no_cache"])) {
    flags.emplace_back("--no-cache");
  }
  if (is_true(build["pull"])) {
    flags.emplace_back("--pull-always");
  }
  return flags;
}

}  // namespace synod::compose
