// The table as JSON: lists for people and programs, and the lines of those who follow it.
//
// Format   docs/formats/names.md
#pragma once

#include <optional>
#include <set>
#include <string>

#include "network/names/core/table.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::names {

// One app with its instances.
void append_row(json::Writer& out, const core::Row& row);
// nullopt: it is none.
std::optional<core::Row> row_of(const json::Value& json);

std::string change_text(const core::Change& change);
std::optional<core::Change> change_of(const json::Value& json);

json::Value names_json(const std::set<std::string, std::less<>>& names);
std::set<std::string, std::less<>> names_of(const json::Value& json);
// Of a request's body: {"only": ["web.shop"]}.
Result<std::set<std::string, std::less<>>> names_to_follow(ByteView body);

}  // namespace synod::names
