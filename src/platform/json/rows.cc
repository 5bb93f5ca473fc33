#include "platform/json/rows.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "platform/json/writer.h"

namespace synod::json {
namespace {

constexpr std::size_t gone_max = 10'000;

}  // namespace

void Rows::put(const std::string& kind, const std::string& key, std::string text) {
  const auto of_kind = kinds_.try_emplace(kind).first;
  const auto [at, added] = of_kind->second.try_emplace(key);
  Row& row = at->second;
  row.merged = wholes_;
  if (!added) {
    if (row.text == text) {
      return;
    }
    by_number_.erase(row.number);
  }
  row.text = std::move(text);
  row.number = ++number_;
  by_number_.emplace(number_, Told{&of_kind->first, &at->first, &row});
}

bool Rows::remove(const std::string& kind, const std::string& key) {
  const auto of_kind = kinds_.find(kind);
  if (of_kind == kinds_.end()) {
    return false;
  }
  const auto at = of_kind->second.find(key);
  if (at == of_kind->second.end()) {
    return false;
  }
  forget(kind, key);
  by_number_.erase(at->second.number);
  of_kind->second.erase(at);
  return true;
}

const std::string* Rows::find(const std::string& kind, const std::string& key) const {
  const auto of_kind = kinds_.find(kind);
  if (of_kind == kinds_.end()) {
    return nullptr;
  }
  const auto at = of_kind->second.find(key);
  return at == of_kind->second.end() ? nullptr : &at->second.text;
}

void Rows::forget(const std::string& kind, const std::string& key) {
  gone_.emplace(++number_, std::pair(kind, key));
  if (gone_.size() > std::max(gone_max, by_number_.size())) {
    forgotten_ = gone_.begin()->first;
    gone_.erase(gone_.begin());
  }
}

bool Rows::replace(const std::string& kind, Texts rows) {
  const std::uint64_t before = number_;
  std::vector<std::string> gone;
  for (const auto& [key, row] : kinds_[kind]) {
    if (!rows.contains(key)) {
      gone.push_back(key);
    }
  }
  for (const std::string& key : gone) {
    remove(kind, key);
  }
  for (auto& [key, text] : rows) {
    put(kind, key, std::move(text));
  }
  return number_ != before;
}

bool Rows::merge(const Value& changes) {
  const Value* set = changes.find("set");
  if (set == nullptr || !set->is_object()) {
    return false;
  }
  if (changes["whole"].as_bool()) {
    ++wholes_;
    merging_.clear();
    for (const auto& [kind, rows] : set->members()) {
      merging_.insert(kind);
      kinds_[kind];
    }
  }
  for (const auto& [kind, rows] : set->members()) {
    for (const auto& [key, row] : rows.members()) {
      put(kind, key, to_string(row));
    }
  }
  for (const auto& [kind, keys] : changes["gone"].members()) {
    for (const Value& key : keys.items()) {
      remove(kind, std::string(key.as_string()));
    }
  }
  if (changes["more"].as_bool()) {
    return true;
  }
  for (const std::string& kind : std::exchange(merging_, {})) {
    std::vector<std::string> gone;
    for (const auto& [key, row] : kinds_[kind]) {
      if (row.merged != wholes_) {
        gone.push_back(key);
      }
    }
    for (const std::string& key : gone) {
      remove(kind, key);
    }
  }
  return true;
}

// nullopt: of another table, or of a time of which not all is known any more.
std::optional<std::uint64_t> Rows::read(std::string_view number) const {
  if (number.size() <= life_.size() || !number.starts_with(life_) || number[life_.size()] != '-') {
    return std::nullopt;
  }
  const std::string_view digits = number.substr(life_.size() + 1);
  std::uint64_t read = 0;
  const auto end = std::from_chars(digits.data(), digits.data() + digits.size(), read);
  const bool good = end.ec == std::errc() && end.ptr == digits.data() + digits.size() &&
                    read <= number_ && read >= forgotten_;
  return good ? std::optional(read) : std::nullopt;
}

Rows::Piece Rows::piece_since(std::string_view number, std::int64_t now_ms, std::size_t size_max,
                              bool unfinished) const {
  const std::optional<std::uint64_t> from = read(number);
  std::map<std::string_view, std::vector<const Told*>> set;
  if (!from) {  // of the whole each kind is told, the empty ones too
    for (const auto& [kind, rows] : kinds_) {
      set[kind];
    }
  }
  std::uint64_t last = number_;
  std::size_t size = 0;
  bool cut = false;
  for (auto it = by_number_.upper_bound(from.value_or(0)); it != by_number_.end(); ++it) {
    if (size >= size_max) {
      cut = true;
      break;
    }
    size += it->second.key->size() + it->second.row->text.size();
    set[*it->second.kind].push_back(&it->second);
    last = it->first;
  }
  last = cut ? last : number_;
  Piece piece{"", life_ + "-" + std::to_string(last), cut || unfinished};
  Writer out;
  out.begin_object().field("number", piece.number).field("whole", !from.has_value());
  if (piece.more) {
    out.field("more", true);
  }
  out.field("now_at_ms", now_ms).key("set").begin_object();
  for (auto& [kind, rows] : set) {
    std::sort(rows.begin(), rows.end(),
              [](const Told* a, const Told* b) { return *a->key < *b->key; });
    out.key(kind).begin_object();
    for (const Told* told : rows) {
      out.key(*told->key).raw(told->row->text);
    }
    out.end_object();
  }
  out.end_object().key("gone").begin_object();
  std::map<std::string_view, std::set<std::string_view>> gone;
  for (auto it = gone_.upper_bound(from.value_or(number_)); it != gone_.end() && it->first <= last;
       ++it) {
    const auto& [kind, key] = it->second;
    const auto rows = kinds_.find(kind);
    if (rows == kinds_.end() || !rows->second.contains(key)) {  // else it is back
      gone[kind].insert(key);
    }
  }
  for (const auto& [kind, keys] : gone) {
    out.key(kind).begin_array();
    for (const std::string_view key : keys) {
      out.string(key);
    }
    out.end_array();
  }
  piece.text = out.end_object().end_object().take();
  return piece;
}

}  // namespace synod::json
