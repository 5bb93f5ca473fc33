#include "orchestration/rights/secrets.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "orchestration/rights/idempotency.h"
#include "platform/access/digest.h"
#include "platform/access/records.h"
#include "platform/base/input_limits.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::rights {
namespace {

using access::Book;
using access::Right;
using access::Secret;
using access::SecretVersion;
using json::Value;

// A value that was wrong gives way to the one before.
constexpr std::size_t versions_kept = 2;

std::optional<Error> missing_for_secret(const Asker& asker, const Book& book,
                                        const std::string& place) {
  // The secret /shop is not of the namespace /shop: others use it.
  const std::string judged = access::folder_of_secret(place) == "/" ? "/" : place;
  const auto refusal =
      asker.is_open ? std::nullopt : book.judge(asker.who, Right::change, judged, asker.now_ms);
  return refusal ? std::optional(Error{ErrorCode::permission_denied, refusal->text}) : std::nullopt;
}

Status check_secret(const std::string& place) {
  SYNOD_TRY(check_place(place));
  return place == "/" ? Error{ErrorCode::invalid_argument, "a secret needs a name"} : Status();
}

std::size_t secrets_in(const Book& book, std::string_view folder) {
  return static_cast<std::size_t>(std::count_if(
      book.secrets.begin(), book.secrets.end(),
      [&](const auto& secret) { return access::folder_of_secret(secret.first) == folder; }));
}

std::uint64_t stored_bytes(const Secret& secret) {
  std::uint64_t bytes = 0;
  for (const SecretVersion& version : secret.versions) {
    bytes += version.size_bytes;
  }
  return bytes;
}

// Only growth is rejected, so a namespace above its limit can still change its secrets.
Status check_room(const Book& book, const std::string& place, const Secret& changed) {
  const std::string top = access::top_of(place);
  constexpr std::uint64_t default_bytes = std::uint64_t{32} << 20U;
  auto limit = access::secret_bytes_max(book.limits, place);
  if (!limit && book.state == access::State::on) {
    limit = default_bytes;
  }
  std::uint64_t others = 0;
  std::uint64_t before = 0;
  for (const auto& [its, secret] : book.secrets) {
    (its == place ? before : others) += access::top_of(its) == top ? stored_bytes(secret) : 0;
  }
  const std::uint64_t after = stored_bytes(changed);
  if (!limit || top == place || after <= before || others + after <= *limit) {
    return {};
  }
  return Error{
      ErrorCode::busy,
      "The secrets of " + top + " would exceed its " + std::to_string(*limit >> 20) +
          " MiB, previous values included. An owner of / can raise that: synod acl limit " + top +
          " secrets_mib=N"};
}

std::int64_t last_number(const Secret& secret) {
  std::int64_t last = 0;
  for (const SecretVersion& version : secret.versions) {
    last = std::max(last, version.number);
  }
  return last;
}

// No two versions have the same, whichever of them counts.
std::int64_t next_moment(const Secret& secret, std::int64_t now_ms) {
  for (const SecretVersion& version : secret.versions) {
    now_ms = std::max(now_ms, version.at_ms + 1);
  }
  return now_ms;
}

std::string node_of(const std::string& place) {
  return std::string(access::secrets_folder) + access::node_of_place(place);
}

int status_of_secret(ErrorCode code) {
  switch (code) {
    case ErrorCode::permission_denied: return 403;
    case ErrorCode::not_found: return 404;
    case ErrorCode::busy: return 409;
    case ErrorCode::too_large: return 413;
    case ErrorCode::invalid_argument: return 400;
    default: return 503;
  }
}

}  // namespace

Plan to_set_secret(std::string place, Bytes value, access::SecretKeys keys, access::Nonce nonce,
                   Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing_for_secret(asker, book, place)) {
      return *error;
    }
    SYNOD_TRY(check_secret(place));
    if (value.size() > limits::secret_size.value) {
      return Error{ErrorCode::too_large, limits::past(limits::secret_size)};
    }
    // With a wrong key it would add one that is lost as soon as the right key is back.
    const auto unreadable = access::unreadable_secrets(book, keys);
    if (!unreadable.empty() && !std::binary_search(unreadable.begin(), unreadable.end(), place)) {
      return Error{ErrorCode::busy,
                   "This master's key file cannot decrypt some secrets (`synod status`). Restore "
                   "the file or, if the key is lost, set those again or remove them first"};
    }
    const auto there = book.secrets.find(place);
    if (there == book.secrets.end() &&
        secrets_in(book, access::folder_of_secret(place)) >= limits::folder_secrets.value) {
      return Error{ErrorCode::busy, limits::past(limits::folder_secrets)};
    }
    Secret secret = there == book.secrets.end() ? Secret() : there->second;
    SecretVersion version;
    version.number = last_number(secret) + 1;
    version.size_bytes = value.size();
    version.at_ms = next_moment(secret, asker.now_ms);
    version.by = to_string(asker.who);
    version.key = access::id_of_secret_key(keys.front());
    Writes writes;
    writes[access::sealed_node(place, version)] =
        access::sealed_secret(keys.front(), nonce, place, version.number, value);
    secret.versions.insert(secret.versions.begin(), std::move(version));
    while (secret.versions.size() > versions_kept) {
      writes[access::sealed_node(place, secret.versions.back())] = std::nullopt;
      secret.versions.pop_back();
    }
    SYNOD_TRY(check_room(book, place, secret));
    writes[node_of(place)] = access::record_of(secret);
    return writes;
  };
}

Plan to_former_secret(std::string place, Asker asker) {
  // A plan is made again after a lost reply, and must not undo itself.
  const auto wanted = std::make_shared<std::int64_t>(0);
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing_for_secret(asker, book, place)) {
      return *error;
    }
    const auto there = book.secrets.find(place);
    if (there == book.secrets.end() || there->second.versions.size() < 2) {
      return Error{ErrorCode::not_found, "There is no previous version of " + place};
    }
    Secret secret = there->second;
    if (secret.versions[0].number == *wanted) {
      return Writes();
    }
    *wanted = secret.versions[1].number;
    std::swap(secret.versions[0], secret.versions[1]);
    return Writes{{node_of(place), access::record_of(secret)}};
  };
}

Plan to_remove_secret(std::string place, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing_for_secret(asker, book, place)) {
      return *error;
    }
    const auto there = book.secrets.find(place);
    if (there == book.secrets.end()) {
      return Error{ErrorCode::not_found, "There is no secret " + place};
    }
    Writes writes{{node_of(place), std::nullopt}};
    for (const SecretVersion& version : there->second.versions) {
      writes[access::sealed_node(place, version)] = std::nullopt;
    }
    return writes;
  };
}

Plan to_seal_again(std::string place, SecretVersion was, Bytes value, Bytes key,
                   access::Nonce nonce) {
  return [=](const Book& book) -> Result<Writes> {
    const auto there = book.secrets.find(place);
    if (there == book.secrets.end()) {
      return Writes();
    }
    Secret secret = there->second;
    const auto version = std::find(secret.versions.begin(), secret.versions.end(), was);
    if (version == secret.versions.end()) {
      return Writes();  // replaced meanwhile, with the new key
    }
    Writes writes{{access::sealed_node(place, was), std::nullopt}};
    version->key = access::id_of_secret_key(key);
    writes[access::sealed_node(place, *version)] =
        access::sealed_secret(key, nonce, place, version->number, value);
    writes[node_of(place)] = access::record_of(secret);
    return writes;
  };
}

Secrets::Secrets(ports::Lane& lane, const Doors& doors, Api::Change change, Read read, Keys keys)
    : lane_(lane),
      doors_(doors),
      change_(std::move(change)),
      read_(std::move(read)),
      keys_(std::move(keys)) {}

void Secrets::serve(http::Router& router) {
  using access::Where;
  const auto on = [&](const char* method, const char* path, access::Need need,
                      void (Secrets::*work)(const http::Request&, http::Responder)) {
    router.add(method, path, need,
               [this, work](const http::Request& request, http::Responder responder) {
                 (this->*work)(request, std::move(responder));
               });
  };
  on("GET", "/synod/v1/secrets", {Right::see, Where::behind}, &Secrets::list);
  on("POST", "/synod/v1/secrets", {Right::own, Where::root}, &Secrets::seal_all_again);
  on("PUT", "/synod/v1/secrets/{id...}", {Right::change, Where::app}, &Secrets::set);
  on("POST", "/synod/v1/secrets/{id...}", {Right::change, Where::app}, &Secrets::go_back);
  on("DELETE", "/synod/v1/secrets/{id...}", {Right::change, Where::app}, &Secrets::remove);
  on("POST", "/synod/v1/secrets-compare/{id...}", {Right::change, Where::app}, &Secrets::compare);
}

std::shared_ptr<const Book> Secrets::book() const {
  return doors_.book() != nullptr ? doors_.book() : std::make_shared<const Book>();
}

Asker Secrets::asker_of(const http::Request& request) const {
  const bool is_on = book()->state == access::State::on;
  return {request.pass.who(), !is_on && doors_.is_operator(request), lane_.wall().millis};
}

access::Nonce Secrets::chance() {
  access::Nonce nonce;
  const std::uint64_t words[] = {lane_.entropy().next(), lane_.entropy().next()};
  std::memcpy(nonce.data(), words, nonce.size());
  return nonce;
}

void Secrets::obey(const http::Request& request, Plan plan, http::Responder responder) {
  if (!change_) {
    responder.respond(http::error_response(503, "This server does not store secrets"));
    return;
  }
  change_(
      std::move(plan),
      [responder = std::make_shared<http::Responder>(std::move(responder))](const Status& status) {
        responder->respond(status ? http::json_response(200, "{}")
                                  : http::error_response(status_of_secret(status.error().code),
                                                         status.error().message));
      },
      {id_of_request(request)});
}

void Secrets::set(const http::Request& request, http::Responder responder) {
  const auto keys = keys_ ? keys_() : Error{ErrorCode::not_found, "--secrets_key is not given"};
  if (!keys) {
    responder.respond(
        http::error_response(503, "This master has no key for secrets: " + keys.error().message));
    return;
  }
  const std::string place = access::place_of_app(request.params.at("id"));
  obey(request, to_set_secret(place, request.body, *keys, chance(), asker_of(request)),
       std::move(responder));
}

// Only for those who may set it: they can already make an app print it.
void Secrets::compare(const http::Request& request, http::Responder responder) {
  const std::string place = access::place_of_app(request.params.at("id"));
  if (const auto error = missing_for_secret(asker_of(request), *book(), place)) {
    responder.respond(http::error_response(403, error->message));
    return;
  }
  give(place, place,
       [value = request.body, responder = std::make_shared<http::Responder>(std::move(responder))](
           const Result<Given>& stored) {
         if (!stored && stored.error().code == ErrorCode::unreachable) {
           responder->respond(
               http::error_response(status_of_secret(stored.error().code), stored.error().message));
           return;
         }
         // One that cannot be decrypted differs, so that it is set again.
         Value answer =
             Value::object({{"same", stored && access::is_same_secret(stored->value, value)}});
         // Not 404, which a master without this route answers.
         answer.set("exists", stored || stored.error().code != ErrorCode::not_found);
         if (stored) {
           answer.set("at", stored->at_ms);
         }
         responder->respond(http::json_response(200, json::to_string(answer)));
       });
}

void Secrets::remove(const http::Request& request, http::Responder responder) {
  obey(request, to_remove_secret(access::place_of_app(request.params.at("id")), asker_of(request)),
       std::move(responder));
}

void Secrets::go_back(const http::Request& request, http::Responder responder) {
  obey(request, to_former_secret(access::place_of_app(request.params.at("id")), asker_of(request)),
       std::move(responder));
}

void Secrets::list(const http::Request& request, http::Responder responder) {
  Value secrets = Value::array();
  const auto rules = book();
  for (const auto& [place, secret] : rules->secrets) {
    if (request.pass.may(Right::see, place)) {
      const SecretVersion& newest = secret.newest();
      secrets.push(Value::object({{"secret", place},
                                  {"version", newest.number},
                                  {"size", newest.size_bytes},
                                  {"at", newest.at_ms},
                                  {"by", newest.by},
                                  {"key", newest.key}}));
    }
  }
  Value answer = Value::object({{"secrets", std::move(secrets)}});
  if (const auto keys = keys_ ? keys_() : Error{}; keys) {
    answer.set("key", access::id_of_secret_key(keys->front()));
  }
  responder.respond(http::json_response(200, json::to_string(answer)));
}

std::int64_t Secrets::newest(const std::string& source) const {
  const auto rules = book();
  const auto secret = rules->secrets.find(access::place_of_app(source));
  return secret == rules->secrets.end() ? 0 : secret->second.newest().at_ms;
}

void Secrets::give(const std::string& user, const std::string& source,
                   std::function<void(Result<Given>)> done) {
  const auto rules = doors_.book();
  if (rules == nullptr) {
    done(Error{ErrorCode::unreachable,
               "this master is still starting and has not loaded the secrets"});
    return;
  }
  if (const auto why = access::why_no_secret(*rules, user, source, false)) {
    done(Error{ErrorCode::not_found, *why});
    return;
  }
  const std::string place = access::place_of_app(source);
  const SecretVersion version = rules->secrets.at(place).newest();
  const auto keys = keys_ ? keys_() : Error{ErrorCode::not_found, "--secrets_key is not given"};
  if (!keys || !read_) {
    done(Error{ErrorCode::unreachable, "the master has no key for secrets" +
                                           (keys ? std::string() : ": " + keys.error().message)});
    return;
  }
  read_(access::sealed_node(place, version),
        scope_.wrap([place, version, keys = *keys, done](const Result<Bytes>& hidden) {
          if (!hidden) {
            done(Error{ErrorCode::unreachable,
                       "the secret " + place + " cannot be read: " + hidden.error().message});
            return;
          }
          auto value = access::opened_secret(keys, version, place, *hidden);
          done(value ? Result<Given>(Given{version.at_ms, *std::move(value)})
                     : Result<Given>(value.error()));
        }));
}

// ---- another key

struct Secrets::Resealing {
  access::SecretKeys keys;
  std::vector<std::pair<std::string, SecretVersion>> left;
  std::size_t done = 0;
  http::Responder responder;
};

void Secrets::seal_all_again(const http::Request& request, http::Responder responder) {
  const auto keys = keys_ ? keys_() : Error{ErrorCode::not_found, "--secrets_key is not given"};
  if (!keys || !read_ || !change_) {
    responder.respond(http::error_response(503, "This master has no key for secrets"));
    return;
  }
  // The caller is about to drop all keys but the one that it names.
  const std::string newest = access::id_of_secret_key(keys->front());
  const Value asked = json::parse(request.body).value_or(Value());
  if (asked.find("key") != nullptr && asked["key"].as_string() != newest) {
    responder.respond(http::error_response(
        409, "The leading master does not have the new key yet: copy the file to it"));
    return;
  }
  auto work = std::make_shared<Resealing>();  // shared with the answers that it waits for
  work->keys = *keys;
  work->responder = std::move(responder);
  const auto rules = book();
  for (const auto& [place, secret] : rules->secrets) {
    for (const SecretVersion& version : secret.versions) {
      if (version.key != newest) {
        work->left.emplace_back(place, version);
      }
    }
  }
  seal_next(work);
}

void Secrets::seal_next(const std::shared_ptr<Resealing>& work) {
  if (work->left.empty()) {
    work->responder.respond(
        http::json_response(200, json::to_string(Value::object({{"sealed", work->done}}))));
    return;
  }
  const auto place = work->left.back().first;
  const auto version = work->left.back().second;
  work->left.pop_back();
  const auto fail = [work, place](const Error& error) {
    // Not 503, at which clients try again: a missing key stays missing.
    work->responder.respond(http::error_response(409, place + ": " + error.message));
  };
  read_(access::sealed_node(place, version),
        scope_.wrap([this, work, place, version, fail](const Result<Bytes>& hidden) {
          const auto value =
              hidden ? access::opened_secret(work->keys, version, place, *hidden) : hidden;
          if (!value) {
            fail(value.error());
            return;
          }
          change_(to_seal_again(place, version, *value, work->keys.front(), chance()),
                  scope_.wrap([this, work, fail](const Status& status) {
                    if (!status) {
                      fail(status.error());
                      return;
                    }
                    ++work->done;
                    seal_next(work);
                  }),
                  {});
        }));
}

}  // namespace synod::rights
