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

TEST(Authority, WhatIsNoKeyOrNoNameIsNotSigned) {
  const Identity authority = app_authority("secret").value();
  EXPECT_FALSE(sign_app(authority, "no key", "spiffe://synod/app/web").ok());
  EXPECT_FALSE(sign_app(authority, make_key()->public_key, "spiffe://a,DNS:b").ok());
}

}  // namespace
}  // namespace synod::machine
