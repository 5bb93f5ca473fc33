#include "orchestration/compose/builds/dockerfile.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "orchestration/compose/scalars.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// Is given the lines of a Dockerfile in their order.
class DockerfileRewriter {
 public:
  explicit DockerfileRewriter(const MountDigest& digest_of) : digest_of_(digest_of) {}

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
        instruction_ = text::to_upper(word);
        is_instruction = instruction_ == "ONBUILD";
        arguments_.clear();
      } else if (arguments_.empty() && word.starts_with("--")) {
        const auto at = static_cast<std::size_t>(word.data() - line.data());
        kept.append(line.substr(copied, at - copied)).append(rewritten_flag(word));
        copied = at + word.size();
      } else {
        arguments_.emplace_back(word);
        note_heredoc(word);
      }
    }
    if (!continues_ && !arguments_.empty()) {
      note_directory();
    }
    return kept.append(line.substr(copied));
  }

 private:
  std::string rewritten_flag(std::string_view flag) const {
    if (instruction_ == "COPY" || instruction_ == "ADD") {
      return flag == "--link" || flag.starts_with("--link=") ? "" : std::string(flag);
    }
    constexpr std::string_view prefix = "--mount=";
    // An odd quote is closed in a later word.
    if (instruction_ != "RUN" || !flag.starts_with(prefix) ||
        std::ranges::count(flag, '"') % 2 != 0) {
      return std::string(flag);
    }
    std::string list(flag.substr(prefix.size()));
    std::erase_if(list, [](char c) { return c == '"' || c == '\''; });
    BindMount mount;
    std::string options;
    for (const std::string_view option : text::fields(list, ",")) {
      const std::string_view name = option.substr(0, option.find('='));
      const std::string value(text::trim(option.substr(name.size()), "="));
      if (name == "type" && value != "bind") {
        return std::string(flag);
      }
      mount.from = name == "from" ? value : mount.from;
      mount.source = name == "source" || name == "src" ? value : mount.source;
      mount.is_writable = mount.is_writable || name == "rw" || name == "readwrite";
      if ((name == "target" || name == "dst" || name == "destination") && !directory_.empty() &&
          !value.starts_with('/') && !value.starts_with('$')) {
        options += ",target=" + absolute_in(directory_, value);
      } else if (name != "type") {
        options.append(",").append(option);
      }
    }
    mount.may_be_stage =
        !mount.from.empty() && (directories_.contains(text::to_lower(mount.from)) ||
                                mount.from.contains('$') || read_integer(mount.from).has_value());
    return fmt::format("--mount=type=bind,consistency={}{}", digest_of_(mount), options);
  }

  void note_heredoc(std::string_view word) {
    if (word.starts_with("<<") && !word.starts_with("<<<")) {
      if (const std::string_view end = text::trim(word.substr(2), "-'\""); !end.empty()) {
        heredoc_ends_.emplace_back(end);
      }
    }
  }

  void note_directory() {
    if (instruction_ == "FROM") {
      const auto base = directories_.find(text::to_lower(arguments_.front()));
      directory_ = base == directories_.end() ? "" : base->second;
      stage_ = arguments_.size() == 3 ? text::to_lower(arguments_.back()) : "";
    } else if (instruction_ == "WORKDIR") {
      const std::string path(text::trim(arguments_.front(), "\"'"));
      const bool is_known = arguments_.size() == 1 && !path.contains('$') &&
                            (path.starts_with('/') || !directory_.empty());
      directory_ = is_known ? absolute_in(directory_, path) : "";
    }
    directories_[stage_] = directory_;
  }

  const MountDigest& digest_of_;
  bool continues_ = false;
  std::string instruction_;
  std::vector<std::string> arguments_;  // so far, without its flags
  std::deque<std::string> heredoc_ends_;
  std::string stage_;
  std::string directory_;  // the working directory; "": an image or a variable decides it
  std::map<std::string, std::string> directories_;  // by stage
};

}  // namespace

std::string dockerfile_for_buildah(std::string_view dockerfile, const MountDigest& digest_of) {
  DockerfileRewriter rewriter(digest_of);
  std::string result;
  while (!dockerfile.empty()) {
    const std::size_t size = std::min(dockerfile.find('\n'), dockerfile.size() - 1) + 1;
    result += rewriter.rewritten(dockerfile.substr(0, size));
    dockerfile.remove_prefix(size);
  }
  return result;
}

}  // namespace synod::compose
