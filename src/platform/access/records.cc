#include "platform/access/records.h"

#include <algorithm>
#include <utility>

#include "platform/access/network_limits.h"

namespace synod::access {
namespace {

constexpr int format = 1;
constexpr std::string_view names_folder = "names/";
constexpr std::string_view tokens_folder = "tokens/";
constexpr std::string_view places_folder = "places/";

constexpr std::pair<const char*, std::string Authentication::*> authentication_texts[] = {
    {"token", &Authentication::token},
    {"account", &Authentication::account},
    {"fingerprint", &Authentication::fingerprint},
    {"certificate", &Authentication::certificate},
    {"framework", &Authentication::framework},
    {"task", &Authentication::task}};
constexpr std::pair<const char*, std::int64_t Authentication::*> authentication_numbers[] = {
    {"generation", &Authentication::generation},
    {"since", &Authentication::since_ms},
    {"until", &Authentication::until_ms}};

json::Value document() { return json::Value::object({{"format", format}}); }

// The document, if this release can read it.
Result<json::Value> read(std::string_view node, ByteView data) {
  SYNOD_TRY_ASSIGN(json::Value json, json::parse(data));
  if (!json.is_object() || json["format"].as_int() != format) {
    return Error{ErrorCode::unsupported, std::string(node) + " has an unknown format"};
  }
  return json;
}

std::string place_of_node(std::string_view node) {
  std::string place(node);
  std::replace(place.begin(), place.end(), ':', '/');
  return place;
}

Result<State> state_from(const json::Value& json) {
  for (const State state : {State::open, State::rehearse, State::on}) {
    if (json["state"].as_string() == to_string(state)) {
      return state;
    }
  }
  return Error{ErrorCode::malformed,
               "unknown access control state \"" + std::string(json["state"].as_string()) + "\""};
}

Name name_from(const json::Value& json) {
  Name name;
  for (const json::Value& group : json["groups"].items()) {
    name.groups.emplace_back(group.as_string());
  }
  name.password = json["password"].as_string();
  name.subject = json["subject"].as_string();
  name.seen_ms = json["seen"].as_int();
  for (const auto& [id, until] : json["logouts"].members()) {
    name.logouts[std::string(id)] = until.as_int();
  }
  name.generation = json["generation"].as_int();
  return name;
}

Result<Token> token_from(const json::Value& json) {
  Token token;
  token.name = json["name"].as_string();
  token.until_ms = json["until"].as_int();
  token.made_ms = json["made"].as_int();
  token.by = json["by"].as_string();
  token.parent = authentication_from(json["parent"]);
  if (token.name.empty() || token.until_ms <= 0) {
    return Error{ErrorCode::malformed, "a token requires a name and an expiry time"};
  }
  if (const json::Value* only = json.find("only")) {
    SYNOD_TRY_ASSIGN(token.only, grant_from_json(*only, "/"));
  }
  return token;
}

Result<std::vector<Grant>> grants_from(const json::Value& json, const std::string& place) {
  std::vector<Grant> grants;
  for (const json::Value& item : json["grants"].items()) {
    SYNOD_TRY_ASSIGN(Grant grant, grant_from_json(item, place));
    grant.place = place;
    grants.push_back(std::move(grant));
  }
  return grants;
}

}  // namespace

std::string node_of_place(std::string_view place) {
  std::string node(place);
  std::replace(node.begin(), node.end(), '/', ':');
  return node;
}

json::Value to_json(const Authentication& shown) {
  json::Value json = json::Value::object({});
  for (const auto& [key, member] : authentication_texts) {
    if (!(shown.*member).empty()) {
      json.set(key, shown.*member);
    }
  }
  for (const auto& [key, member] : authentication_numbers) {
    if (shown.*member != 0) {
      json.set(key, shown.*member);
    }
  }
  if (!shown.sessions.empty()) {
    json::Value sessions = json::Value::array();
    for (const std::string& id : shown.sessions) {
      sessions.push(id);
    }
    json.set("sessions", std::move(sessions));
  }
  return json;
}

Authentication authentication_from(const json::Value& json) {
  Authentication shown;
  for (const auto& [key, member] : authentication_texts) {
    shown.*member = json[key].as_string();
  }
  for (const auto& [key, member] : authentication_numbers) {
    shown.*member = json[key].as_int();
  }
  for (const json::Value& id : json["sessions"].items()) {
    shown.sessions.emplace_back(id.as_string());
  }
  return shown;
}

json::Value to_json(const Grant& grant) {
  auto json = json::Value::object(
      {{"who", grant.who}, {"right", to_string(grant.right)}, {"place", grant.place}});
  if (grant.until_ms != 0) {
    json.set("until", grant.until_ms);
  }
  if (!grant.why.empty()) {
    json.set("why", grant.why);
  }
  if (!grant.by.empty()) {
    json.set("by", grant.by);
  }
  return json;
}

Result<Grant> grant_from_json(const json::Value& json, std::string_view place) {
  const auto right = right_of(json["right"].as_string());
  if (!right) {
    return Error{ErrorCode::invalid_argument,
                 "\"" + std::string(json["right"].as_string()) +
                     "\" is not a permission: valid ones are see, read, change, enter and own"};
  }
  Grant grant;
  grant.who = json["who"].as_string();
  grant.right = *right;
  grant.place = json["place"].is_string() ? place_of_app(json["place"].as_string()) : place;
  grant.until_ms = json["until"].as_int();
  grant.why = json["why"].as_string();
  grant.by = json["by"].as_string();
  return grant;
}

std::string record_of_state(State state, const std::string& local) {
  return json::to_string(document().set("state", to_string(state)).set("local", local));
}

std::string record_of(const Name& name) {
  json::Value groups = json::Value::array();
  for (const std::string& group : name.groups) {
    groups.push(group);
  }
  json::Value json = document();
  json.set("groups", std::move(groups));
  if (!name.password.empty()) {
    json.set("password", name.password);
  }
  if (!name.subject.empty()) {
    json.set("subject", name.subject).set("seen", name.seen_ms);
  }
  if (!name.logouts.empty()) {
    json::Value logouts = json::Value::object({});
    for (const auto& [id, until_ms] : name.logouts) {
      logouts.set(id, until_ms);
    }
    json.set("logouts", std::move(logouts));
  }
  if (name.generation != 0) {
    json.set("generation", name.generation);
  }
  return json::to_string(json);
}

std::string record_of(const Token& token) {
  json::Value json = document();
  json.set("name", token.name).set("until", token.until_ms).set("made", token.made_ms);
  json.set("by", token.by);
  if (token.only) {
    json.set("only", to_json(*token.only));
  }
  if (token.parent != Authentication()) {
    json.set("parent", to_json(token.parent));
  }
  return json::to_string(json);
}

std::string record_of_revoked(const std::map<std::string, std::int64_t>& certificates) {
  json::Value names = json::Value::object({});
  for (const auto& [name, second] : certificates) {
    names.append_member(name, second);
  }
  return json::to_string(document().set("names", std::move(names)));
}

std::string record_of(const std::vector<Grant>& grants) {
  json::Value list = json::Value::array();
  for (const Grant& grant : grants) {
    list.push(to_json(grant));
  }
  return json::to_string(document().set("grants", std::move(list)));
}

void drop_record(Book* book, std::string_view node) {
  if (node == "state") {
    book->state = State::open;
    book->local = for_everyone;
  } else if (node == "key") {
    book->key.clear();
  } else if (node == limits_node) {
    book->limits = network_part(book->limits);
  } else if (node == network_limits_node) {
    book->limits = with_network_part(std::move(book->limits), {});
  } else if (node == "provider") {
    book->provider.reset();
  } else if (node == revoked_certificates_node) {
    book->revoked_certificates.clear();
  } else if (node.starts_with(names_folder)) {
    book->names.erase(std::string(node.substr(names_folder.size())));
  } else if (node.starts_with(tokens_folder)) {
    book->tokens.erase(std::string(node.substr(tokens_folder.size())));
  } else if (node.starts_with(places_folder)) {
    book->places.erase(place_of_node(node.substr(places_folder.size())));
  } else if (node.starts_with(secrets_folder)) {
    book->secrets.erase(place_of_node(node.substr(secrets_folder.size())));
  }
}

Status take_record(Book* book, std::string_view node, ByteView data) {
  if (node == "key") {
    book->key = data;
    return {};
  }
  if (node == limits_node) {
    const LimitsBook network = network_part(book->limits);
    SYNOD_TRY(take_limits(&book->limits, data));
    book->limits = with_network_part(std::move(book->limits), network);
    return {};
  }
  if (node == network_limits_node) {
    LimitsBook network;
    SYNOD_TRY(take_limits(&network, data));
    book->limits = with_network_part(std::move(book->limits), network);
    return {};
  }
  if (node == "state") {
    // One that cannot be read shuts: nobody may open a cluster by a damaged record.
    book->state = State::on;
    SYNOD_TRY_ASSIGN(const json::Value json, read(node, data));
    SYNOD_TRY_ASSIGN(book->state, state_from(json));
    // Releases that knew of none left clusters open to all users of their machines.
    book->local = json["local"].is_string() ? json["local"].as_string() : for_everyone;
    return {};
  }
  drop_record(book, node);
  SYNOD_TRY_ASSIGN(const json::Value json, read(node, data));
  if (node == "provider") {
    SYNOD_TRY_ASSIGN(book->provider, provider_from(json));
  } else if (node == revoked_certificates_node) {
    for (const auto& [name, second] : json["names"].members()) {
      book->revoked_certificates[name] = second.as_int();
    }
  } else if (node.starts_with(names_folder)) {
    book->names[std::string(node.substr(names_folder.size()))] = name_from(json);
  } else if (node.starts_with(tokens_folder)) {
    SYNOD_TRY_ASSIGN(Token token, token_from(json));
    book->tokens[std::string(node.substr(tokens_folder.size()))] = std::move(token);
  } else if (node.starts_with(places_folder)) {
    const std::string place = place_of_node(node.substr(places_folder.size()));
    SYNOD_TRY_ASSIGN(std::vector<Grant> grants, grants_from(json, place));
    if (!grants.empty()) {
      book->places[place] = std::move(grants);
    }
  } else if (node.starts_with(secrets_folder)) {
    SYNOD_TRY_ASSIGN(Secret secret, secret_from_record(json));
    book->secrets[place_of_node(node.substr(secrets_folder.size()))] = std::move(secret);
  }
  return {};
}

}  // namespace synod::access
