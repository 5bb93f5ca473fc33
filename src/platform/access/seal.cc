#include "platform/access/seal.h"

#include "platform/access/cluster_key.h"
#include "platform/access/digest.h"
#include "platform/access/records.h"
#include "platform/json/value.h"

namespace synod::access {

Who of_the_cluster() {
  Who who;
  who.owns_all = true;
  who.proof = "the registry's key";
  return who;
}

std::string sealed(const Who& who, std::int64_t until_ms, ByteView key) {
  SYNOD_CHECK(!key.empty());
  json::Value groups = json::Value::array();
  for (const std::string& group : who.groups) {
    groups.push(group);
  }
  auto json = json::Value::object({{"name", who.name},
                                   {"groups", std::move(groups)},
                                   {"task_of", who.task_of},
                                   {"proof", who.proof},
                                   {"unix_user", who.unix_user},
                                   {"owns_all", who.owns_all},
                                   {"until", until_ms}});
  if (who.only) {
    json.set("only", to_json(*who.only));
  }
  if (who.authentication != Authentication()) {
    json.set("authentication", to_json(who.authentication));
  }
  const std::string told = to_base64url(json::to_string(json));
  return told + "." + to_base64url(hmac_sha256(key, told));
}

std::string executor_token(ByteView key, std::string_view framework, std::string_view executor) {
  // Ids hold no line feeds.
  const std::string named = std::string(framework) + "\n" + std::string(executor);
  return key.empty() ? "" : to_base64url(hmac_sha256(key, named));
}

std::optional<Who> unsealed(std::string_view text, std::int64_t now_ms, ByteView key) {
  const std::size_t dot = text.find('.');
  const auto is_sealed_by = [&](ByteView one) {
    return !one.empty() && is_same_secret(text.substr(dot + 1),
                                          to_base64url(hmac_sha256(one, text.substr(0, dot))));
  };
  if (dot == std::string_view::npos ||
      (!is_sealed_by(key) && !is_sealed_by(former_key(key, now_ms)))) {
    return std::nullopt;
  }
  const auto bytes = from_base64url(text.substr(0, dot));
  const auto json = bytes ? json::parse(*bytes) : Result<json::Value>(Error{});
  if (!json || (*json)["until"].as_int() <= now_ms) {
    return std::nullopt;
  }
  Who who;
  who.name = (*json)["name"].as_string();
  for (const json::Value& group : (*json)["groups"].items()) {
    who.groups.emplace_back(group.as_string());
  }
  who.task_of = (*json)["task_of"].as_string();
  who.unix_user = (*json)["unix_user"].as_string();
  who.proof = (*json)["proof"].as_string();
  who.owns_all = (*json)["owns_all"].as_bool();
  who.authentication = authentication_from((*json)["authentication"]);
  if (const json::Value* only = json->find("only")) {
    auto grant = grant_from_json(*only, "/");
    if (!grant) {
      return std::nullopt;
    }
    who.only = *std::move(grant);
  }
  return who;
}

}  // namespace synod::access
