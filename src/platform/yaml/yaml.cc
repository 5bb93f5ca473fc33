#include "platform/yaml/yaml.h"

#include <yaml.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"
#include "platform/yaml/tree.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::size_t depth_max = limits::document_depth.value;
// A value without text counts as so many bytes: no document comes to more than its size times that
// and one more by itself. What aliases may add is bounded.
constexpr std::size_t value_bytes = 16;
constexpr std::size_t alias_bytes_max = limits::document_aliases.value;

struct Mark {
  std::size_t line = 0;  // from 0, both
  std::size_t column = 0;
};

Error wrong_at(const Mark& mark, const std::string& what) {
  return Error{ErrorCode::malformed, "line " + std::to_string(mark.line + 1) + ", column " +
                                         std::to_string(mark.column + 1) + ": " + what};
}

// --- the syntax: a tree in which what is named once and used often exists once

struct Node;
using NodePtr = std::shared_ptr<const Node>;

struct Node {
  enum class Kind { scalar, list, map };
  Kind kind = Kind::scalar;
  Mark mark;
  std::size_t height = 0;  // of the tree below it, what aliases stand for included
  std::string tag;         // empty: none
  std::string text;        // of a scalar
  bool plain = false;      // without quotes
  std::vector<NodePtr> items;
  std::vector<std::pair<NodePtr, NodePtr>> members;
};

class Event {
 public:
  Event() = default;
  ~Event() { yaml_event_delete(&event_); }
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  yaml_event_t* get() { return &event_; }
  yaml_event_type_t type() const { return event_.type; }
  Mark mark() const { return {event_.start_mark.line, event_.start_mark.column}; }

 private:
  yaml_event_t event_{};
};

std::string string_of(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

class Composer {
 public:
  explicit Composer(std::string_view text) : text_(text) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()),
                                 text.size());
  }
  ~Composer() { yaml_parser_delete(&parser_); }
  Composer(const Composer&) = delete;
  Composer& operator=(const Composer&) = delete;

  Result<std::vector<NodePtr>> documents() {
    std::vector<NodePtr> found;
    while (true) {
      Event event;
      SYNOD_TRY(next(&event));
      if (event.type() == YAML_STREAM_END_EVENT) {
        return found;
      }
      if (event.type() == YAML_DOCUMENT_START_EVENT) {
        anchors_.clear();
        Event first;
        SYNOD_TRY(next(&first));
        SYNOD_TRY_ASSIGN(NodePtr root, compose(first, 0));
        found.push_back(std::move(root));
      }
    }
  }

 private:
  Status next(Event* event) {
    return yaml_parser_parse(&parser_, event->get()) != 0 ? Status() : Status(trouble());
  }

  Error trouble() const {
    const std::string problem = parser_.problem == nullptr ? "cannot be read" : parser_.problem;
    if (parser_.error == YAML_READER_ERROR) {
      const std::string_view before = text_.substr(0, parser_.problem_offset);
      const auto lines = static_cast<std::size_t>(std::count(before.begin(), before.end(), '\n'));
      return wrong_at({lines, before.size() - (before.rfind('\n') + 1)}, problem);
    }
    const Mark mark{parser_.problem_mark.line, parser_.problem_mark.column};
    const std::vector<std::string_view> lines = text::split(text_, '\n');
    const std::string_view line = mark.line < lines.size() ? lines[mark.line] : "";
    if (mark.column < line.size() && line[mark.column] == '\t') {
      return wrong_at(mark, "a tab; YAML is indented by spaces");
    }
    // It comes with text that is copied from a web page. The parser may notice a line later.
    for (std::size_t at = mark.line == 0 ? 0 : mark.line - 1; at <= mark.line && at < lines.size();
         ++at) {
      if (const std::size_t column = lines[at].find("\xc2\xa0"); column != std::string::npos) {
        return wrong_at({at, column}, "a no-break space (U+00A0); replace it by a normal space");
      }
    }
    const bool may_be_text =
        problem.contains("cannot start any token") || problem.contains("values are not allowed");
    return wrong_at(mark,
                    problem + (may_be_text ? "; text with such characters needs quotes" : ""));
  }

  Result<NodePtr> compose(Event& event, std::size_t depth) {
    if (depth > depth_max) {
      return wrong_at(event.mark(), limits::past(limits::document_depth));
    }
    if (event.type() == YAML_ALIAS_EVENT) {
      const std::string name = string_of(event.get()->data.alias.anchor);
      const auto it = anchors_.find(name);
      if (it == anchors_.end()) {
        return wrong_at(event.mark(), "*" + name + " is not defined before it is used");
      }
      return it->second;
    }
    auto node = std::make_shared<Node>();
    node->mark = event.mark();
    std::string anchor;
    if (event.type() == YAML_SCALAR_EVENT) {
      const auto& scalar = event.get()->data.scalar;
      node->text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
      node->plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
      node->tag = string_of(scalar.tag);
      anchor = string_of(scalar.anchor);
    } else if (event.type() == YAML_SEQUENCE_START_EVENT) {
      node->kind = Node::Kind::list;
      node->tag = string_of(event.get()->data.sequence_start.tag);
      anchor = string_of(event.get()->data.sequence_start.anchor);
      SYNOD_TRY(compose_list(node.get(), depth));
    } else {
      node->kind = Node::Kind::map;
      node->tag = string_of(event.get()->data.mapping_start.tag);
      anchor = string_of(event.get()->data.mapping_start.anchor);
      SYNOD_TRY(compose_map(node.get(), depth));
    }
    if (!anchor.empty()) {
      anchors_[anchor] = node;  // now, so that nothing holds itself
    }
    return NodePtr(std::move(node));
  }

  static Status grow(Node* node, const Node& child) {
    node->height = std::max(node->height, child.height + 1);
    return node->height > depth_max
               ? Status(wrong_at(child.mark, limits::past(limits::document_depth)))
               : Status();
  }

  Status compose_list(Node* node, std::size_t depth) {
    while (true) {
      Event event;
      SYNOD_TRY(next(&event));
      if (event.type() == YAML_SEQUENCE_END_EVENT) {
        return {};
      }
      SYNOD_TRY_ASSIGN(NodePtr item, compose(event, depth + 1));
      SYNOD_TRY(grow(node, *item));
      node->items.push_back(std::move(item));
    }
  }

  Status compose_map(Node* node, std::size_t depth) {
    while (true) {
      Event first;
      SYNOD_TRY(next(&first));
      if (first.type() == YAML_MAPPING_END_EVENT) {
        return {};
      }
      SYNOD_TRY_ASSIGN(NodePtr key, compose(first, depth + 1));
      Event second;
      SYNOD_TRY(next(&second));
      SYNOD_TRY_ASSIGN(NodePtr value, compose(second, depth + 1));
      SYNOD_TRY(grow(node, *key));
      SYNOD_TRY(grow(node, *value));
      node->members.emplace_back(std::move(key), std::move(value));
    }
  }

  std::string_view text_;
  yaml_parser_t parser_{};
  std::map<std::string, NodePtr> anchors_;
};

// --- what plain words mean

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

// 12:30 and 1:02:03 are numbers to the base of 60 in YAML 1.1.
bool is_sexagesimal(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos || !consists_of(text.substr(0, colon), "0123456789_")) {
    return false;
  }
  std::string_view rest = text.substr(colon);
  while (!rest.empty() && rest[0] == ':') {
    rest.remove_prefix(1);
    const std::size_t digits = std::min(rest.find_first_not_of("0123456789"), rest.size());
    if (digits == 0 || digits > 2 || (digits == 2 && rest[0] > '5')) {
      return false;
    }
    rest.remove_prefix(digits);
  }
  return rest.empty() ||
         (rest[0] == '.' && rest.find_first_not_of("0123456789_", 1) == std::string_view::npos);
}

// Why the word is not understood; empty: all readers agree about it.
std::string unclear(const std::string& text) {
  const std::string lower = text::to_lower(text);
  if (lower == "no" || lower == "off" || lower == "yes" || lower == "on") {
    const std::string truth = lower == "no" || lower == "off" ? "false" : "true";
    return text + " is " + truth + " to some readers of YAML and text to others: write " + truth +
           ", or \"" + text + "\"";
  }
  std::string_view digits = text;
  if (digits.starts_with('-') || digits.starts_with('+')) {
    digits.remove_prefix(1);
  }
  const bool octal =
      (digits.size() > 1 && digits[0] == '0' && consists_of(digits, "0123456789_")) ||
      (digits.starts_with("0o") && consists_of(digits.substr(2), "01234567"));
  const bool other = (digits.starts_with("0b") && consists_of(digits.substr(2), "01_")) ||
                     (digits.contains('_') && digits[0] >= '0' && digits[0] <= '9' &&
                      consists_of(digits, "0123456789_.")) ||
                     is_sexagesimal(digits);
  if (octal || other) {
    return text +
           (octal ? " is octal to some readers of YAML and not to others"
                  : " is a number to some readers of YAML and text to others") +
           ": write the number in decimal, or \"" + text + "\"";
  }
  return "";
}

// The core schema's numbers but for octal ones; null if it is none.
Json number_from(std::string_view text) {
  if (text.starts_with("0x") && consists_of(text.substr(2), "0123456789abcdefABCDEF")) {
    std::uint64_t value = 0;
    const auto read = std::from_chars(text.data() + 2, text.data() + text.size(), value, 16);
    return read.ec == std::errc() ? Json(value) : Json();
  }
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) {
      return {};
    }
  }
  const char* end = text.data() + text.size();
  std::int64_t whole = 0;
  const auto integer = std::from_chars(text.data(), end, whole);
  if (integer.ec == std::errc() && integer.ptr == end) {
    return whole;
  }
  double real = 0;
  // Not "inf" or "nan", which from_chars takes.
  const bool digits = consists_of(text, "0123456789+-.eE") &&
                      text.find_first_of("0123456789") != std::string_view::npos;
  const auto fraction = std::from_chars(text.data(), end, real);
  return digits && fraction.ec == std::errc() && fraction.ptr == end ? Json(real) : Json();
}

bool is_null_word(std::string_view text) {
  return text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
}

// --- into JSON

constexpr std::string_view standard_tags = "tag:yaml.org,2002:";

class Unfolder {
 public:
  explicit Unfolder(std::size_t text_size)
      : bytes_left_(alias_bytes_max + text_size * (value_bytes + 1)) {}

  // `as_written`: plain words are text, whatever they look like.
  Result<Json> unfold(const Node& node, bool as_written) {
    const std::size_t bytes = value_bytes + node.text.size();
    if (bytes > bytes_left_) {
      return wrong_at(node.mark, "its aliases expand to too much data (limit document_aliases)");
    }
    bytes_left_ -= bytes;
    switch (node.kind) {
      case Node::Kind::scalar: return scalar(node, as_written);
      case Node::Kind::list: return list(node, as_written);
      case Node::Kind::map: return map(node, as_written);
    }
    return Json();
  }

 private:
  static Error strange(const Node& node) {
    return wrong_at(node.mark, "the tag " + node.tag + " is not supported");
  }

  static Result<Json> scalar(const Node& node, bool as_written) {
    const bool standard = node.tag.starts_with(standard_tags);
    const std::string tag = standard ? node.tag.substr(standard_tags.size()) : node.tag;
    if (tag == "str" || tag == "!" || (tag.empty() && !node.plain)) {
      return Json(node.text);
    }
    if (!tag.empty() && tag != "int" && tag != "float" && tag != "bool" && tag != "null") {
      return strange(node);
    }
    if (is_null_word(node.text)) {
      return Json();
    }
    if (as_written && tag.empty()) {
      return Json(node.text);
    }
    const std::string doubt = unclear(node.text);
    if (!doubt.empty()) {
      return wrong_at(node.mark, doubt);
    }
    constexpr std::array<std::string_view, 6> truths = {"true",  "True",  "TRUE",
                                                        "false", "False", "FALSE"};
    const auto truth = std::find(truths.begin(), truths.end(), node.text);
    if (truth != truths.end()) {
      return Json(truth - truths.begin() < 3);
    }
    Json number = number_from(node.text);
    if (number.is_null() && !tag.empty()) {
      return wrong_at(node.mark, node.text + " is no " + tag);
    }
    return number.is_null() ? Json(node.text) : number;
  }

  Result<Json> list(const Node& node, bool as_written) {
    if (!node.tag.empty() && node.tag != std::string(standard_tags) + "seq") {
      return strange(node);
    }
    Json items = Json::array();
    for (const NodePtr& item : node.items) {
      SYNOD_TRY_ASSIGN(Json value, unfold(*item, as_written));
      items.push(std::move(value));
    }
    return items;
  }

  static bool is_merge(const Node& key) {
    return key.kind == Node::Kind::scalar && key.plain && key.text == "<<";
  }

  Result<Json> map(const Node& node, bool as_written) {
    if (!node.tag.empty() && node.tag != std::string(standard_tags) + "map") {
      return strange(node);
    }
    Json object = Json::object();
    std::set<std::string> names;
    for (const auto& [key, value] : node.members) {
      if (key->kind != Node::Kind::scalar) {
        return wrong_at(key->mark, "a name must be text");
      }
      if (is_merge(*key)) {
        continue;
      }
      if (!names.insert(key->text).second) {
        return wrong_at(key->mark, key->text + " is defined twice");
      }
      const bool holds_text = key->text == "env" || key->text == "labels" || key->text == "args";
      SYNOD_TRY_ASSIGN(Json member, unfold(*value, as_written || holds_text));
      object.append_member(key->text, std::move(member));
    }
    for (const auto& [key, value] : node.members) {
      if (is_merge(*key)) {
        SYNOD_TRY(merge(*value, as_written, &names, &object));
      }
    }
    return object;
  }

  // What is written in the map itself counts more, then what comes first.
  Status merge(const Node& from, bool as_written, std::set<std::string>* names, Json* object) {
    const std::vector<NodePtr> self = {NodePtr(NodePtr(), &from)};
    for (const NodePtr& one : from.kind == Node::Kind::list ? from.items : self) {
      if (one->kind != Node::Kind::map) {
        return wrong_at(one->mark, "<< can only merge maps");
      }
      SYNOD_TRY_ASSIGN(const Json others, unfold(*one, as_written));
      for (const auto& [name, value] : others.members()) {
        if (names->insert(name).second) {
          object->append_member(name, value);
        }
      }
    }
    return {};
  }

  std::size_t bytes_left_;
};

// --- into a tree as it is written

class TreeUnfolder {
 public:
  TreeUnfolder(std::size_t text_size, std::string name)
      : bytes_left_(alias_bytes_max + text_size * (value_bytes + 1)), name_(std::move(name)) {}

  Result<YamlNode> unfold(const Node& node) {
    SYNOD_TRY(count(node));
    YamlNode tree;
    tree.where = where(node);
    tree.tag = node.tag.starts_with(standard_tags) || node.tag == "!" ? "" : node.tag;
    if (node.kind == Node::Kind::scalar) {
      tree.is_plain = node.plain && node.tag != "!" && !node.tag.ends_with(":str");
      if (!tree.is_plain || !is_null_word(node.text)) {
        tree.kind = YamlNode::Kind::scalar;
        tree.text = node.text;
      }
      return tree;
    }
    tree.kind = node.kind == Node::Kind::list ? YamlNode::Kind::list : YamlNode::Kind::map;
    for (const NodePtr& item : node.items) {
      SYNOD_TRY_ASSIGN(YamlNode child, unfold(*item));
      tree.children.push_back(std::move(child));
    }
    SYNOD_TRY(add_members(node, &tree));
    return tree;
  }

 private:
  std::string where(const Node& node) const {
    return name_ + ":" + std::to_string(node.mark.line + 1);
  }

  Status count(const Node& node) {
    const std::size_t bytes = value_bytes + node.text.size();
    if (bytes > bytes_left_) {
      return wrong_at(node.mark, "its aliases expand to too much data (limit document_aliases)");
    }
    bytes_left_ -= bytes;
    return ++values_ > limits::document_values.value
               ? Status(wrong_at(node.mark, limits::past(limits::document_values)))
               : Status();
  }

  Status add_members(const Node& node, YamlNode* tree) {
    std::set<std::string> names;
    std::vector<NodePtr> merged;
    for (const auto& [key, value] : node.members) {
      if (key->kind != Node::Kind::scalar) {
        return wrong_at(key->mark, "a name must be text");
      }
      if (key->plain && key->text == "<<") {
        const auto maps = value->kind == Node::Kind::list ? value->items : std::vector{value};
        merged.append_range(maps);
        continue;
      }
      if (!names.insert(key->text).second) {
        return wrong_at(key->mark, key->text + " is defined twice");
      }
      SYNOD_TRY(count(*key));
      SYNOD_TRY_ASSIGN(YamlNode child, unfold(*value));
      child.key = key->text;
      child.where = where(*key);
      tree->children.push_back(std::move(child));
    }
    for (const NodePtr& map : merged) {
      if (map->kind != Node::Kind::map) {
        return wrong_at(map->mark, "<< can only merge maps");
      }
      SYNOD_TRY_ASSIGN(YamlNode others, unfold(*map));
      for (YamlNode& child : others.children) {
        if (names.insert(child.key).second) {
          tree->children.push_back(std::move(child));
        }
      }
    }
    return {};
  }

  std::size_t bytes_left_;
  std::size_t values_ = 0;
  std::string name_;
};

// --- lines

struct Child {
  const Node* start = nullptr;  // the key of a member, or the item
  const Node* value = nullptr;
};

// `seen`: maps that were searched already, which aliases may name any number of times.
Child child_of(const Node& node, const std::string& step, std::set<const Node*>* seen) {
  if (node.kind == Node::Kind::list) {
    std::size_t index = node.items.size();
    std::from_chars(step.data(), step.data() + step.size(), index);
    const Node* item = index < node.items.size() ? node.items[index].get() : nullptr;
    return {item, item};
  }
  // In JSON the last of equal names takes effect.
  for (auto member = node.members.rbegin(); member != node.members.rend(); ++member) {
    if (member->first->text == step) {
      return {member->first.get(), member->second.get()};
    }
  }
  for (const auto& [key, value] : node.members) {
    if (key->text != "<<") {
      continue;
    }
    for (const NodePtr& map : value->kind == Node::Kind::list ? value->items : std::vector{value}) {
      const Child child = seen->insert(map.get()).second ? child_of(*map, step, seen) : Child();
      if (child.value != nullptr) {
        return child;
      }
    }
  }
  return {};
}

}  // namespace

Result<std::vector<Json>> parse_yaml(std::string_view text) {
  if (text.size() > limits::document_size.value) {
    return Error{ErrorCode::too_large, limits::past(limits::document_size)};
  }
  SYNOD_TRY_ASSIGN(const std::vector<NodePtr> documents, Composer(text).documents());
  std::vector<Json> values;
  Unfolder unfolder(text.size());
  for (const NodePtr& document : documents) {
    SYNOD_TRY_ASSIGN(Json value, unfolder.unfold(*document, false));
    if (!value.is_null()) {
      values.push_back(std::move(value));
    }
  }
  return values;
}

Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, const std::string& name) {
  if (text.size() > limits::document_size.value) {
    return Error{ErrorCode::too_large, limits::past(limits::document_size)};
  }
  SYNOD_TRY_ASSIGN(const std::vector<NodePtr> documents, Composer(text).documents());
  std::vector<YamlNode> trees;
  TreeUnfolder unfolder(text.size(), name);
  for (const NodePtr& document : documents) {
    SYNOD_TRY_ASSIGN(YamlNode tree, unfolder.unfold(*document));
    if (!tree.is_null()) {
      trees.push_back(std::move(tree));
    }
  }
  return trees;
}

std::size_t yaml_line_of(std::string_view text, std::size_t document,
                         std::span<const std::string> steps) {
  auto documents = Composer(text).documents();
  if (!documents) {
    return 0;
  }
  std::erase_if(*documents, [](const NodePtr& root) {
    return root->kind == Node::Kind::scalar && root->plain && is_null_word(root->text);
  });
  if (document >= documents->size()) {
    return 0;
  }
  Child at{(*documents)[document].get(), (*documents)[document].get()};
  for (const std::string& step : steps) {
    std::set<const Node*> seen;
    const Child next = child_of(*at.value, step, &seen);
    if (next.value == nullptr) {
      break;
    }
    at = next;
  }
  return at.start->mark.line + 1;
}

}  // namespace synod::cli
