#include "orchestration/master/zkbrowser/recipes.h"

#include <algorithm>
#include <charconv>

namespace synod::master {

namespace {

constexpr std::size_t sequence_digits = 10;
constexpr std::size_t waits_max = 100;

struct Sign {
  const char* part;  // of the name, before its number
  const char* kind;
};
// The first that all names have: a read-write lock has names of two signs.
constexpr Sign signs[] = {{"__READ__", "read_write_lock"},
                          {"__WRIT__", "read_write_lock"},
                          {"rlock", "read_write_lock"},
                          {"latch-", "election"},
                          {"json.info_", "election"},
                          {"election", "election"},
                          {"leader", "election"},
                          {"lock", "lock"},
                          {"lease-", "lock"},
                          {"queue", "queue"},
                          {"entry-", "queue"},
                          {"qn-", "queue"}};

std::string kind_of(const std::string& name) {
  if (!sequence_of(name)) {
    return "";
  }
  const std::string before = name.substr(0, name.size() - sequence_digits);
  for (const Sign& sign : signs) {
    if (before.contains(sign.part)) {
      return sign.kind;
    }
  }
  return "";
}

const char* text_of_kind(const std::string& kind) {
  return kind == "lock"              ? "a lock: the first holds it, the others wait in their order"
         : kind == "read_write_lock" ? "a lock for many readers or one writer"
         : kind == "election" ? "an election: the first is the leader, the others are standbys"
         : kind == "queue"    ? "a queue: the first is taken next"
                              : "group membership: each znode lasts as long as its session";
}

}  // namespace

std::optional<std::int64_t> sequence_of(const std::string& name) {
  if (name.size() < sequence_digits) {
    return std::nullopt;
  }
  const char* begin = name.data() + name.size() - sequence_digits;
  std::int64_t number = 0;
  const auto read = std::from_chars(begin, name.data() + name.size(), number);
  // Numbers above 2^31 wrap to a minus and ten digits.
  const bool is_whole = read.ec == std::errc() && read.ptr == name.data() + name.size();
  return is_whole && *begin != '-' ? std::optional(number) : std::nullopt;
}

bool stands_before(const std::string& a, const std::string& b) {
  const auto first = sequence_of(a);
  const auto second = sequence_of(b);
  return first != second ? first < second : a < b;
}

std::optional<Recipe> recipe_of(const std::vector<ZnodeChild>& children, bool all) {
  if (children.empty()) {
    return std::nullopt;
  }
  Recipe recipe;
  recipe.kind = kind_of(children.front().name);
  for (const ZnodeChild& child : children) {
    const std::string kind = kind_of(child.name);
    if (kind == "read_write_lock" && recipe.kind == "lock") {
      recipe.kind = kind;  // kazoo's writers have the name of plain locks
    } else if (kind != recipe.kind && !(kind == "lock" && recipe.kind == "read_write_lock")) {
      return std::nullopt;
    }
  }
  if (recipe.kind.empty()) {
    const bool ephemeral = std::all_of(children.begin(), children.end(),
                                       [](const ZnodeChild& child) { return child.owner != 0; });
    if (!ephemeral || !all) {
      return std::nullopt;
    }
    return Recipe{"members", text_of_kind("members")};
  }
  recipe.text = text_of_kind(recipe.kind);
  if (recipe.kind != "queue") {
    recipe.holder = children.front().name;
  }
  // Readers at the front hold it together.
  const auto reads = [](const ZnodeChild& child) {
    return child.name.contains("__READ__") || child.name.contains("rlock");
  };
  bool held = recipe.kind == "read_write_lock" && reads(children.front());
  for (std::size_t i = 1; i < children.size() && recipe.waits.size() < waits_max; ++i) {
    held = held && reads(children[i]);
    if (!held && recipe.kind != "queue") {
      recipe.waits.push_back(children[i].name);
    }
  }
  return recipe;
}

}  // namespace synod::master
