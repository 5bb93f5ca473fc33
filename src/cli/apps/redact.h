// What is not for everybody who looks over a shoulder or reads the log of a build.
//
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <string_view>

#include "platform/json/value.h"

namespace synod::cli {

// True for env.DB_PASSWORD, env.API_TOKEN and the like.
bool is_secret(std::string_view field);

// "postgres://user:...@db/shop"
std::string without_passwords(std::string text);

// What may be told of a field of an app: "(not shown)" stands for what is secret, at any depth.
json::Value without_secrets(const std::string& field, const json::Value& value);

}  // namespace synod::cli
