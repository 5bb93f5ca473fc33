#include "orchestration/services/marathon/label_selector.h"

#include <algorithm>

#include "platform/base/input_limits.h"

namespace synod::services {
namespace {

// What is left of a selector.
struct Words {
  std::string_view left;

  void skip_spaces() { left.remove_prefix(std::min(left.find_first_not_of(" \t"), left.size())); }
  bool take(std::string_view sign) {
    skip_spaces();
    const bool there = left.starts_with(sign);
    left.remove_prefix(there ? sign.size() : 0);
    return there;
  }
  // Letters, digits, _ . - and whatever a backslash stands before; "" if none comes.
  std::string word() {
    skip_spaces();
    std::string text;
    while (!left.empty()) {
      const bool escaped = left.front() == '\\' && left.size() > 1;
      const char c = escaped ? left[1] : left.front();
      const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                         (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
      if (!plain && !escaped) {
        break;
      }
      text += c;
      left.remove_prefix(escaped ? 2 : 1);
    }
    return text;
  }
};

}  // namespace

Result<LabelSelector> LabelSelector::parse(std::string_view text) {
  if (text.size() > limits::selector_size.value) {
    return Error{ErrorCode::invalid_argument, limits::past(limits::selector_size)};
  }
  const Error wrong{ErrorCode::invalid_argument,
                    "Can't parse the label selector: " + std::string(text)};
  LabelSelector selector;
  Words words{text};
  do {
    Part part;
    part.label = words.word();
    if (part.label.empty()) {
      return wrong;
    }
    if (words.take("==") || words.take("=")) {
      part.values.push_back(words.word());
    } else if (words.take("!=")) {
      part.none = true;
      part.values.push_back(words.word());
    } else {
      const std::string verb = words.word();
      part.any = verb.empty();
      part.none = verb == "notin";
      if (!part.any && ((verb != "in" && verb != "notin") || !words.take("("))) {
        return wrong;
      }
      while (!part.any && !words.take(")")) {
        part.values.push_back(words.word());
        if (part.values.back().empty() || (!words.take(",") && !words.left.starts_with(")"))) {
          return wrong;
        }
      }
    }
    selector.parts_.push_back(std::move(part));
  } while (words.take(","));
  words.skip_spaces();
  return words.left.empty() ? Result<LabelSelector>(std::move(selector)) : wrong;
}

bool LabelSelector::matches(const std::map<std::string, std::string>& labels) const {
  return std::all_of(parts_.begin(), parts_.end(), [&labels](const Part& part) {
    const auto label = labels.find(part.label);
    if (label == labels.end()) {
      return false;
    }
    const bool found = std::ranges::contains(part.values, label->second);
    return part.any || found != part.none;
  });
}

}  // namespace synod::services
