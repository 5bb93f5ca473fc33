// Rows of JSON that change, for whoever wants to know what did since it asked last.
//
// Every change raises the number; a row keeps the number of its last one. So any number of readers,
// each as far as it is, are served from one table, and nothing is kept for them. Of rows that are
// gone their keys are remembered for a while; who has been away for longer gets everything anew.
//
// What one answer costs depends on what changed, not on what there is, and it may be had in pieces.
//
// Format   docs/formats/console.md, /synod/v1/changes.
// Threads  plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "platform/json/value.h"

namespace synod::json {

class Rows {
 public:
  using Texts = std::map<std::string, std::string>;  // key -> JSON

  // `life` names this table: numbers of another one mean nothing here.
  explicit Rows(std::string life) : life_(std::move(life)) {}

  // What there is of a kind by now. True if anything changed.
  bool replace(const std::string& kind, Texts rows);
  // One row as it is now.
  void put(const std::string& kind, const std::string& key, std::string text);
  // It is gone. True if it was there.
  bool remove(const std::string& kind, const std::string& key);
  // nullptr if there is none; until the next change.
  const std::string* find(const std::string& kind, const std::string& key) const;
  // Calls back with key, text and number of the last change of each row of a kind.
  template <typename Look>
  void each(const std::string& kind, const Look& look) const {
    if (const auto of_kind = kinds_.find(kind); of_kind != kinds_.end()) {
      for (const auto& [key, row] : of_kind->second) {
        look(key, row.text, row.number);
      }
    }
  }
  // What another table says has changed: its since() or piece_since(), read. False if it is no such
  // document. Of a whole that comes in pieces the rows that it does not have go with the last one.
  bool merge(const Value& changes);

  std::string number() const { return life_ + "-" + std::to_string(number_); }
  bool is_newest(std::string_view number) const { return number == this->number(); }
  // Everything that changed after that number, on one line.
  std::string since(std::string_view number, std::int64_t now_ms) const {
    return piece_since(number, now_ms, SIZE_MAX, false).text;
  }
  struct Piece {
    std::string text;
    std::string number;  // up to which it tells
    bool more = false;   // ask on with it
  };
  // The same up to about so many bytes. `unfinished`: more rows are being made.
  Piece piece_since(std::string_view number, std::int64_t now_ms, std::size_t size_max,
                    bool unfinished) const;

 private:
  struct Row {
    std::string text;
    std::uint64_t number = 0;
    std::uint64_t merged = 0;  // the whole of another table in which it stood last
  };
  // Of a row in kinds_, which has a place of its own until it is gone.
  struct Told {
    const std::string* kind;
    const std::string* key;
    const Row* row;
  };

  void forget(const std::string& kind, const std::string& key);
  std::optional<std::uint64_t> read(std::string_view number) const;

  std::string life_;
  std::uint64_t number_ = 0;
  std::map<std::string, std::map<std::string, Row>> kinds_;
  std::map<std::uint64_t, Told> by_number_;  // of their last changes
  std::uint64_t wholes_ = 0;                 // of other tables, merged so far
  std::set<std::string> merging_;            // kinds of which a whole is coming
  std::map<std::uint64_t, std::pair<std::string, std::string>> gone_;  // kind and key, by number
  std::uint64_t forgotten_ = 0;  // newest number of which `gone_` does not know any more
};

}  // namespace synod::json
