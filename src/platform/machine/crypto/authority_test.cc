#include "platform/machine/crypto/authority.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "platform/machine/crypto/key_store.h"

namespace synod::machine {
namespace {

Certificate certificate_from(const std::string& pem) {
  BIO* bio = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  Certificate one(PEM_read_bio_X509(bio, nullptr, nullptr, nullptr));
  BIO_free(bio);
  return one;
}

bool is_signed_by(const std::string& certificate, const Identity& authority) {
  const Certificate one = certificate_from(certificate);
  const Certificate issuer = certificate_from(authority.certificate);
  X509_STORE* store = X509_STORE_new();
  X509_STORE_add_cert(store, issuer.get());
  X509_STORE_CTX* context = X509_STORE_CTX_new();
  X509_STORE_CTX_init(context, store, one.get(), nullptr);
  const bool is_valid = X509_verify_cert(context) == 1;
  X509_STORE_CTX_free(context);
  X509_STORE_free(store);
  return is_valid;
}

TEST(Authority, AllMastersSignForAppsByTheSameKey) {
  const Identity one = app_authority("secret").value();
  const Identity same = app_authority("secret").value();
  const Identity other = app_authority("another secret").value();
  EXPECT_EQ(one.key, same.key);
  const KeyPair key = make_key().value();
  const std::string made = sign_app(one, key.public_key, "spiffe://synod/app/web").value();
  EXPECT_TRUE(is_signed_by(made, one));
  EXPECT_TRUE(is_signed_by(made, same));
  EXPECT_FALSE(is_signed_by(made, other));
}

TEST(Authority, ACertificateOfAnAppHasItsNameAloneAndEndsAfterADay) {
  const Identity authority = app_authority("secret").value();
  const KeyPair key = make_key().value();
  const Certificate one =
      certificate_from(sign_app(authority, key.public_key, "spiffe://synod/app/web").value());
  int is_critical = 0;
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(one.get(), NID_subject_alt_name, &is_critical, nullptr));
  ASSERT_NE(names, nullptr);
  ASSERT_EQ(sk_GENERAL_NAME_num(names), 1);
  const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, 0);
  ASSERT_EQ(name->type, GEN_URI);
  const auto* text = ASN1_STRING_get0_data(name->d.uniformResourceIdentifier);
  EXPECT_EQ(std::string(reinterpret_cast<const char*>(text)), "spiffe://synod/app/web");
  EXPECT_EQ(is_critical, 1);
  EXPECT_EQ(X509_NAME_entry_count(X509_get_subject_name(one.get())), 0);
  GENERAL_NAMES_free(names);
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(one.get()));
  EXPECT_TRUE(days == 1 || (days == 0 && seconds > 86'300)) << days << " " << seconds;
}

template <typename Write>
std::string text_by(const Write& write) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> bio(BIO_new(BIO_s_mem()), &BIO_free);
  write(bio.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// One secret in 256 begins with a zero byte.
TEST(Authority, KeysAndCertificatesAreEncodedAsByOpenSsl) {
  const Identity authority = app_authority("secret").value();
  for (int i = 0; i < 300; ++i) {
    const KeyPair pair = make_key().value();
    BIO* in = BIO_new_mem_buf(pair.key.data(), static_cast<int>(pair.key.size()));
    const Key key(PEM_read_bio_PrivateKey(in, nullptr, nullptr, nullptr));
    BIO_free(in);
    ASSERT_NE(key, nullptr);
    ASSERT_EQ(pair.public_key, text_by([&](BIO* bio) { PEM_write_bio_PUBKEY(bio, key.get()); }));
    ASSERT_EQ(pair.key, text_by([&](BIO* bio) {
                PEM_write_bio_PrivateKey(bio, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
              }));
    const std::string made = sign_app(authority, pair.public_key, "spiffe://a/b").value();
    ASSERT_EQ(X509_check_private_key(certificate_from(made).get(), key.get()), 1);
  }
}

TEST(Authority, OtherCurvesAreSignedAndPointsOffTheCurveAreNot) {
  const Identity authority = app_authority("secret").value();
  const Key key(EVP_EC_gen("P-384"));
  const std::string other = text_by([&](BIO* bio) { PEM_write_bio_PUBKEY(bio, key.get()); });
  const std::string made = sign_app(authority, other, "spiffe://a/b").value();
  EXPECT_EQ(X509_check_private_key(certificate_from(made).get(), key.get()), 1);
  std::string damaged = make_key()->public_key;
  char& in_the_point = damaged[damaged.find('\n') + 50];
  in_the_point = in_the_point == 'A' ? 'B' : 'A';
  EXPECT_FALSE(sign_app(authority, damaged, "spiffe://a/b"));
}

TEST(Authority, WhatIsNoKeyOrNoNameIsNotSigned) {
  const Identity authority = app_authority("secret").value();
  EXPECT_FALSE(sign_app(authority, "no key", "spiffe://synod/app/web"));
  EXPECT_FALSE(sign_app(authority, make_key()->public_key, "spiffe://a,DNS:b"));
}

}  // namespace
}  // namespace synod::machine
