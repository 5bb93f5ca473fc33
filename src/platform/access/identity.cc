#include "platform/access/identity.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <array>
#include <memory>

#include "platform/access/cluster_key.h"
#include "platform/access/digest.h"
#include "platform/base/check.h"
#include "platform/json/value.h"

namespace synod::access {
namespace {

constexpr int number_size = 32;  // of P-256
constexpr std::size_t point_size = 1 + 2 * number_size;
constexpr char us[] = "synod";  // who makes them, and for whom they are

template <auto Free>
struct Freed {
  template <typename T>
  void operator()(T* object) const {
    Free(object);
  }
};
using Number = std::unique_ptr<BIGNUM, Freed<BN_clear_free>>;
using Curve = std::unique_ptr<EC_GROUP, Freed<EC_GROUP_free>>;
using Point = std::unique_ptr<EC_POINT, Freed<EC_POINT_free>>;
using Pair = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Digest = std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX_free>>;
using Signature = std::unique_ptr<ECDSA_SIG, Freed<ECDSA_SIG_free>>;

const unsigned char* octets(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* octets(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

Number number_of(ByteView bytes) {
  return Number(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
}

Bytes bytes_of(const BIGNUM* number) {
  Bytes out(number_size, '\0');
  SYNOD_CHECK(BN_bn2binpad(number, octets(out), number_size) == number_size);
  return out;
}

struct Keys {
  Pair pair;
  Bytes point;  // 4, x and y

  ByteView x() const { return ByteView(point).substr(1, number_size); }
  ByteView y() const { return ByteView(point).substr(1 + number_size); }
  std::string name() const { return to_hex(sha256(point)).substr(0, 16); }
};

// The first digest of a row that is a private key of the curve: nearly always the first of all.
Number private_number(ByteView key, const EC_GROUP* curve) {
  for (std::uint8_t i = 0;; ++i) {
    Number number =
        number_of(hmac_sha256(key, "identities of tasks " + std::to_string(static_cast<int>(i))));
    if (!BN_is_zero(number.get()) && BN_cmp(number.get(), EC_GROUP_get0_order(curve)) < 0) {
      return number;
    }
  }
}

Keys keys_of(ByteView key) {
  SYNOD_CHECK(!key.empty());
  const Curve curve(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
  const Number number = private_number(key, curve.get());
  const Point point(EC_POINT_new(curve.get()));
  Keys keys;
  keys.point.resize(point_size);
  SYNOD_CHECK(EC_POINT_mul(curve.get(), point.get(), number.get(), nullptr, nullptr, nullptr) == 1);
  SYNOD_CHECK(EC_POINT_point2oct(curve.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED,
                                 octets(keys.point), point_size, nullptr) == point_size);
  const std::unique_ptr<OSSL_PARAM_BLD, Freed<OSSL_PARAM_BLD_free>> builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0);
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, number.get());
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, keys.point.data(),
                                   point_size);
  const std::unique_ptr<OSSL_PARAM, Freed<OSSL_PARAM_free>> parameters(
      OSSL_PARAM_BLD_to_param(builder.get()));
  const std::unique_ptr<EVP_PKEY_CTX, Freed<EVP_PKEY_CTX_free>> maker(
      EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  EVP_PKEY* made = nullptr;
  SYNOD_CHECK(EVP_PKEY_fromdata_init(maker.get()) == 1 &&
              EVP_PKEY_fromdata(maker.get(), &made, EVP_PKEY_KEYPAIR, parameters.get()) == 1);
  keys.pair.reset(made);
  return keys;
}

// JWS wants both numbers side by side, OpenSSL writes them as ASN.1.
Bytes sign(ByteView text, const Keys& keys) {
  const Digest digest(EVP_MD_CTX_new());
  Bytes written(256, '\0');
  std::size_t size = written.size();
  SYNOD_CHECK(EVP_DigestSignInit(digest.get(), nullptr, EVP_sha256(), nullptr, keys.pair.get()) ==
                  1 &&
              EVP_DigestSign(digest.get(), octets(written), &size, octets(text), text.size()) == 1);
  const unsigned char* at = octets(ByteView(written));
  const Signature signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size)));
  SYNOD_CHECK(signature != nullptr);
  return bytes_of(ECDSA_SIG_get0_r(signature.get())) + bytes_of(ECDSA_SIG_get0_s(signature.get()));
}

bool is_signed(ByteView text, ByteView numbers, const Keys& keys) {
  if (numbers.size() != 2 * number_size) {
    return false;
  }
  const Signature signature(ECDSA_SIG_new());
  SYNOD_CHECK(ECDSA_SIG_set0(signature.get(), number_of(numbers.substr(0, number_size)).release(),
                             number_of(numbers.substr(number_size)).release()) == 1);
  unsigned char* written = nullptr;
  const int size = i2d_ECDSA_SIG(signature.get(), &written);
  const Digest digest(EVP_MD_CTX_new());
  const bool is_right =
      size > 0 &&
      EVP_DigestVerifyInit(digest.get(), nullptr, EVP_sha256(), nullptr, keys.pair.get()) == 1 &&
      EVP_DigestVerify(digest.get(), written, static_cast<std::size_t>(size), octets(text),
                       text.size()) == 1;
  OPENSSL_free(written);
  return is_right;
}

json::Value document_in(std::string_view part) {
  const auto bytes = from_base64url(part);
  auto json = bytes ? json::parse(*bytes) : Result<json::Value>(Error{});
  return json ? *std::move(json) : json::Value();
}

}  // namespace

struct IdentitySigner::Pair {
  Keys keys;
};

IdentitySigner::IdentitySigner(ByteView key)
    : key_(key), pair_(std::make_unique<const Pair>(Pair{keys_of(key)})) {}
IdentitySigner::~IdentitySigner() = default;

std::string signed_identity(const TaskIdentity& identity, ByteView key) {
  return IdentitySigner(key).sign(identity);
}

std::string IdentitySigner::sign(const TaskIdentity& identity) const {
  const Keys& keys = pair_->keys;
  const auto header = json::Value::object({{"alg", "ES256"}, {"typ", "JWT"}, {"kid", keys.name()}});
  const auto claims = json::Value::object({{"sub", identity.place},
                                           {"task", identity.task},
                                           {"framework", identity.framework},
                                           {"agent", identity.agent},
                                           {"iss", us},
                                           {"aud", us},
                                           {"iat", identity.made_ms / 1000},
                                           {"exp", identity.until_ms / 1000}});
  const std::string text =
      to_base64url(json::to_string(header)) + "." + to_base64url(json::to_string(claims));
  return text + "." + to_base64url(access::sign(text, keys));
}

// Log-ins begin like this, too: they are JSON and one signature, without a header (seal.h).
bool looks_like_identity(std::string_view text) {
  return text.starts_with("eyJ") && std::count(text.begin(), text.end(), '.') == 2;
}

std::optional<TaskIdentity> identity_in(std::string_view text, std::int64_t now_ms, ByteView key) {
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  if (key.empty() || first == std::string_view::npos || first == last) {
    return std::nullopt;
  }
  const json::Value header = document_in(text.substr(0, first));
  const auto numbers = from_base64url(text.substr(last + 1));
  const auto has_signature_of = [&](ByteView one) {
    return numbers && !one.empty() && is_signed(text.substr(0, last), *numbers, keys_of(one));
  };
  if (header["alg"].as_string() != "ES256" || header.find("crit") != nullptr ||
      (!has_signature_of(key) && !has_signature_of(former_key(key, now_ms)))) {
    return std::nullopt;
  }
  const json::Value claims = document_in(text.substr(first + 1, last - first - 1));
  TaskIdentity identity{
      std::string(claims["sub"].as_string()),  std::string(claims["framework"].as_string()),
      std::string(claims["task"].as_string()), std::string(claims["agent"].as_string()),
      claims["iat"].as_int() * 1000,           claims["exp"].as_int() * 1000};
  const bool is_ours = claims["iss"].as_string() == us && claims["aud"].as_string() == us;
  return is_ours && identity.until_ms > now_ms && identity.place.starts_with('/')
             ? std::optional(std::move(identity))
             : std::nullopt;
}

Who who_is(const TaskIdentity& identity) {
  Who who;
  who.task_of = identity.place;
  who.proof = "the identity of task " + identity.task;
  who.authentication = {.framework = identity.framework,
                        .task = identity.task,
                        .since_ms = identity.made_ms,
                        .until_ms = identity.until_ms};
  return who;
}

std::string identity_keys(ByteView key, ByteView former) {
  json::Value all = json::Value::array();
  for (const ByteView one : {key, former}) {
    if (one.empty()) {
      continue;
    }
    const Keys keys = keys_of(one);
    all.push(json::Value::object({{"kty", "EC"},
                                  {"crv", "P-256"},
                                  {"use", "sig"},
                                  {"alg", "ES256"},
                                  {"kid", keys.name()},
                                  {"x", to_base64url(keys.x())},
                                  {"y", to_base64url(keys.y())}}));
  }
  return json::to_string(json::Value::object({{"keys", std::move(all)}}));
}

}  // namespace synod::access
