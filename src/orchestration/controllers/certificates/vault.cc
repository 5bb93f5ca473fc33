#include "orchestration/controllers/certificates/vault.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "platform/ports/entropy.h"

namespace synod::certificates {
namespace {

constexpr std::size_t certificate_size_max = 32 << 10;

}  // namespace

Vault::Vault(ports::Lane& lane, const Tools& tools, Access access)
    : lane_(lane),
      tools_(tools),
      access_(std::move(access)),
      secrets_(lane, access_.rules, access_.change, access_.read,
               [&tools] { return tools.secret_keys(); }) {}

void Vault::refresh(ports::Scope& scope, const Done& done) {
  const auto book = access_.rules.book();
  if (book == nullptr) {
    return done(Error{ErrorCode::unreachable, "the secrets are not loaded yet"});
  }
  if (book == seen_) {
    return done({});
  }
  version_ +=
      std::erase_if(items_, [&](const auto& one) { return !book->secrets.contains(one.first); });
  read_next(book, "", scope, done);
}

// NOLINTNEXTLINE(misc-no-recursion): each secret is read on a turn of its own
void Vault::read_next(std::shared_ptr<const access::Book> book, const std::string& after,
                      ports::Scope& scope, const Done& done) {
  const auto next =
      std::find_if(book->secrets.upper_bound(after), book->secrets.end(), [this](const auto& one) {
        const auto known = items_.find(one.first);
        return (scope_of(one.first) || one.first.starts_with(acme_folder)) &&
               (known == items_.end() || known->second.at_ms != one.second.newest().at_ms);
      });
  if (next == book->secrets.end()) {
    seen_ = std::move(book);
    return done({});
  }
  const std::string secret = next->first;
  secrets_.give(secret, secret,
                scope.wrap([=, this, &scope](const Result<rights::Secrets::Given>& given) {
                  if (!given) {
                    const auto keys = tools_.secret_keys();
                    return done(keys ? given.error() : keys.error());
                  }
                  (items_[secret] = item_of(secret, given->value)).at_ms = given->at_ms;
                  ++version_;
                  read_next(book, secret, scope, done);
                }));
}

Vault::Item Vault::item_of(const std::string& secret, const Bytes& value) const {
  Item item;
  if (value.size() > certificate_size_max) {
    item.problem = "a certificate with its chain and key may have at most 32 KiB";
  } else if (secret == account_secret) {
    const auto thumbprint = tools_.thumbprint_of(value);
    item.parsed.pem = value;
    (thumbprint ? item.id : item.problem) = thumbprint ? *thumbprint : thumbprint.error().message;
  } else if (auto parsed = tools_.parse(value); parsed) {
    item.parsed = *std::move(parsed);
    item.id = access::to_hex(access::sha256(item.parsed.pem)).substr(0, 32);
  } else {
    item.problem = parsed.error().message;
  }
  return item;
}

rights::Asker Vault::as_cluster() const {
  return {access::of_the_cluster(), true, lane_.wall().millis};
}

void Vault::put(const std::string& secret, Bytes value, Done done) {
  const auto keys = tools_.secret_keys();
  if (!keys) {
    return done(keys.error());
  }
  access::Nonce nonce{};
  std::ranges::generate(nonce, [this] { return static_cast<char>(lane_.entropy().next()); });
  const rights::Plan set =
      rights::to_set_secret(secret, std::move(value), *keys, nonce, as_cluster());
  access_.change(
      [set, secret](const access::Book& book) -> Result<rights::Writes> {
        return secret == account_secret && book.secrets.contains(secret) ? rights::Writes()
                                                                         : set(book);
      },
      std::move(done), {});
}

void Vault::remove(const std::string& secret, Done done) {
  access_.change(rights::to_remove_secret(secret, as_cluster()), std::move(done), {});
}

}  // namespace synod::certificates
