#include "orchestration/rights/provider_client.h"

#include <algorithm>
#include <utility>

#include "platform/access/digest.h"
#include "platform/http/message.h"

namespace synod::rights {
namespace {

constexpr std::size_t answer_size_max = 256 << 10;
constexpr std::size_t keys_max = 100;
constexpr Duration provider_patience = Duration::seconds(10);

bool is_by_tls(const std::string& url) { return url.starts_with("https://"); }

http::ClientOptions options_for(const access::Provider& provider) {
  http::ClientOptions options;
  options.tls.authority_path = provider.ca;
  options.tls.by_system = is_by_tls(provider.issuer);
  return options;
}

std::string form_of(const std::vector<std::pair<std::string, std::string>>& fields) {
  std::string text;
  for (const auto& [name, value] : fields) {
    text += (text.empty() ? "" : "&") + name + "=" + http::percent_encode(value);
  }
  return text;
}

Error said(const std::string& what, const std::string& why) {
  return {ErrorCode::permission_denied, "the identity provider " + what + ": " + why};
}

}  // namespace

ProviderClient::ProviderClient(ports::Lane& lane, ports::Network& network,
                               const ports::Signatures& signatures, access::Provider provider)
    : lane_(lane),
      signatures_(signatures),
      provider_(std::move(provider)),
      client_(lane, network, options_for(provider_)) {}

std::string ProviderClient::way_back() const { return provider_.public_url + "/synod/v1/login"; }

void ProviderClient::ask(const std::string& url, http::Request request, Told done) {
  const auto to = http::parse_url(url);
  if (!to || to->tls != is_by_tls(provider_.issuer)) {
    done(said("has no usable URL", url));
    return;
  }
  request.target = to->target;
  request.headers.set("Accept", "application/json");
  http::CallOptions options;
  options.timeout = provider_patience;
  options.body_size_bytes_max = answer_size_max;
  const std::uint64_t id = ++calls_made_;
  calls_[id] = client_.request(
      to->endpoint, std::move(request), options,
      scope_.wrap([this, id, url, done = std::move(done)](const Result<http::Response>& answer) {
        const auto call = std::move(calls_.at(id));  // ends after this
        calls_.erase(id);
        if (!answer) {
          done(said("does not respond at " + url, answer.error().message));
          return;
        }
        auto json = json::parse(answer->body);
        if (answer->status != 200 || !json || !json->is_object()) {
          const std::string why(json ? (*json)["error_description"].as_string() : "");
          const std::string error(json ? (*json)["error"].as_string() : "");
          done(said("responded with " + std::to_string(answer->status) + " at " + url,
                    error + (why.empty() ? "" : ", " + why)));
          return;
        }
        done(*std::move(json));
      }));
}

void ProviderClient::know_provider(std::function<void(Status)> done) {
  if (!endpoints_.is_null()) {
    done({});
    return;
  }
  std::string url = provider_.issuer;
  url += (url.ends_with('/') ? "" : "/") + std::string(".well-known/openid-configuration");
  ask(url, {}, [this, done = std::move(done)](Result<json::Value> told) {
    if (!told) {
      done(told.error());
    } else if ((*told)["issuer"].as_string() != provider_.issuer) {
      done(said("reports the issuer",
                std::string((*told)["issuer"].as_string()) + ", not " + provider_.issuer));
    } else {
      endpoints_ = *std::move(told);
      done({});
    }
  });
}

void ProviderClient::find_page(const Way& way, std::function<void(Result<std::string>)> done) {
  know_provider([this, way, done = std::move(done)](const Status& known) {
    if (!known) {
      done(known.error());
      return;
    }
    const std::string page(endpoints_["authorization_endpoint"].as_string());
    done(page + (!page.contains('?') ? "?" : "&") +
         form_of({{"response_type", "code"},
                  {"client_id", provider_.client_id},
                  {"redirect_uri", way_back()},
                  {"scope", access::scopes_for(provider_, endpoints_)},
                  {"state", way.state},
                  {"nonce", way.nonce},
                  {"code_challenge", access::to_base64url(access::sha256(way.verifier))},
                  {"code_challenge_method", "S256"}}));
  });
}

void ProviderClient::redeem(const std::string& code, const Way& way, Found done) {
  know_provider([this, code, way, done = std::move(done)](const Status& known) {
    if (!known) {
      done(known.error());
      return;
    }
    http::Request request;
    request.method = "POST";
    request.headers.set("Content-Type", "application/x-www-form-urlencoded");
    std::vector<std::pair<std::string, std::string>> form{{"grant_type", "authorization_code"},
                                                          {"code", code},
                                                          {"redirect_uri", way_back()},
                                                          {"code_verifier", way.verifier}};
    const auto& ways = endpoints_["token_endpoint_auth_methods_supported"].items();
    const bool by_form =
        !ways.empty() && std::none_of(ways.begin(), ways.end(), [](const json::Value& one) {
          return one.as_string() == "client_secret_basic";
        });
    // One way of client authentication only (RFC 6749, section 2.3): Okta rejects two.
    if (by_form || provider_.client_secret.empty()) {
      form.emplace_back("client_id", provider_.client_id);
      if (!provider_.client_secret.empty()) {
        form.emplace_back("client_secret", provider_.client_secret);
      }
    } else {
      // RFC 6749, section 2.3.1: both are written as in a form before they are joined.
      const std::string pair = text::to_base64(http::percent_encode(provider_.client_id) + ":" +
                                               http::percent_encode(provider_.client_secret));
      request.headers.set("Authorization", "Basic " + pair);
    }
    request.body = form_of(form);
    ask(std::string(endpoints_["token_endpoint"].as_string()), std::move(request),
        [this, way, done](const Result<json::Value>& tokens) {
          tokens ? take_tokens(*tokens, way, done) : done(tokens.error());
        });
  });
}

void ProviderClient::take_tokens(const json::Value& tokens, const Way& way, const Found& done) {
  const std::string id_token(tokens["id_token"].as_string());
  const auto head = access::head_of_token(id_token);
  if (!head) {
    done(head.error());
    return;
  }
  const std::string access_token(tokens["access_token"].as_string());
  if (const auto claims = claims_of(id_token, *head); claims) {
    take_claims(claims, way.nonce, access_token, done);
    return;
  }
  // The provider may have rotated its keys (OpenID Connect Core, section 10.1.1).
  fetch_keys([this, id_token, head = *head, way, access_token, done](const Status& fetched) {
    fetched ? take_claims(claims_of(id_token, head), way.nonce, access_token, done)
            : done(fetched.error());
  });
}

Result<json::Value> ProviderClient::claims_of(const std::string& id_token,
                                              const access::TokenHead& head) const {
  Result<Bytes> text = said("signed the ID token", "with a key that it does not publish");
  for (const std::string& key : keys_for(head)) {
    text = signatures_.signed_text(id_token, key);
    if (text) {
      return json::parse(*text);
    }
  }
  return text.error();
}

void ProviderClient::take_claims(const Result<json::Value>& claims, const std::string& nonce,
                                 const std::string& access_token, const Found& done) {
  auto person = claims ? access::person_in(*claims, provider_, {nonce, lane_.wall().millis})
                       : Result<access::Person>(claims.error());
  if (!person) {
    done(person.error());
  } else if ((!person->groups || person->name.empty()) && !access_token.empty()) {
    ask_groups(*std::move(person), access_token, done);
  } else {
    done(*std::move(person));
  }
}

std::vector<std::string> ProviderClient::keys_for(const access::TokenHead& head) const {
  std::vector<std::string> found;
  for (const json::Value& key : keys_) {
    const bool is_named = head.key_id.empty() || key["kid"].as_string() == head.key_id;
    const std::string_view kind = key["kty"].as_string();
    const bool is_kind = head.algorithm == "ES256" ? kind == "EC" : kind == "RSA";
    if (is_named && is_kind && key["use"].as_string() != "enc") {
      found.push_back(json::to_string(key));
    }
  }
  return found;
}

void ProviderClient::fetch_keys(std::function<void(Status)> done) {
  ask(std::string(endpoints_["jwks_uri"].as_string()), {},
      [this, done = std::move(done)](const Result<json::Value>& told) {
        if (!told) {
          done(told.error());
          return;
        }
        const auto& keys = (*told)["keys"].items();
        if (keys.size() > keys_max) {
          done(said("has too many keys", std::to_string(keys.size())));
          return;
        }
        keys_ = keys;
        done({});
      });
}

// Many providers tell groups only there.
void ProviderClient::ask_groups(access::Person person, const std::string& access_token,
                                const Found& done) {
  const std::string url(endpoints_["userinfo_endpoint"].as_string());
  if (url.empty()) {
    done(std::move(person));
    return;
  }
  http::Request request;
  request.headers.set("Authorization", "Bearer " + access_token);
  ask(url, std::move(request),
      [this, person = std::move(person), done](const Result<json::Value>& told) {
        if (!told) {  // the ID token is proof enough; they get the groups that it names
          lane_.log().warning("rights", "a login continues without UserInfo: {}",
                              told.error().message);
          done(person);
          return;
        }
        if (provider_.issuer + " " + std::string((*told)["sub"].as_string()) != person.subject) {
          done(said("returned UserInfo of a different user", "sub"));
          return;
        }
        access::Person whole = person;
        whole.groups = whole.groups ? whole.groups : access::groups_in(*told, provider_.groups);
        if (whole.name.empty()) {
          whole.name = access::name_in(*told, provider_);
        }
        done(std::move(whole));
      });
}

}  // namespace synod::rights
