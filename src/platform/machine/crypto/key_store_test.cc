#include "platform/machine/crypto/key_store.h"

#include <gtest/gtest.h>
#include <openssl/x509.h>

#include <fstream>

#include "platform/base/prng.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/subject.h"
#include "test/real/real.h"

namespace synod::machine {
namespace {

class KeyStoreTest : public testing::Test {
 protected:
  std::string write(const std::string& name, const std::string& bytes) const {
    std::ofstream(directory.path() + "/" + name, std::ios::binary) << bytes;
    return directory.path() + "/" + name;
  }
  std::string why(const std::string& path, const ports::Password& password = {}) const {
    const auto store = read_key_store(path, password);
    return store ? "" : store.error().message.substr(path.size() + 2);
  }

  // As PKCS12, with the authority's certificate.
  std::string pkcs12(const std::string& word) const {
    return pkcs12_of(one, authority.certificate, "one", word).value();
  }

  test::TemporaryDirectory directory;
  Identity authority = make_authority({.name = "authority"}).value();
  Identity one = make_certificate(authority, {.name = "one", .hosts = {"zk1"}}).value();
};

TEST_F(KeyStoreTest, pem_in_any_order_and_as_editors_save_it) {
  std::string text =
      "\xef\xbb\xbf" + authority.certificate + one.key + "a remark\n" + one.certificate;
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 2) {
    text.replace(at, 1, "\r\n");
  }
  auto store = read_key_store(write("all.pem", text), {});
  ASSERT_TRUE(store) << store.error().message;
  ASSERT_EQ(store->certificates.size(), 2U);
  ASSERT_TRUE(order_chain(*store));
  ASSERT_EQ(store->certificates.size(), 2U);
  EXPECT_EQ(subject_text(X509_get_subject_name(store->certificates[0].get())), "CN=one");
  EXPECT_EQ(subject_text(X509_get_subject_name(store->certificates[1].get())), "CN=authority");

  auto strange = read_key_store(write("strange.pem", authority.certificate + one.key), {});
  ASSERT_TRUE(strange);
  EXPECT_EQ(order_chain(*strange).error().message, "no certificate matches the key");
}

TEST_F(KeyStoreTest, a_certificate_is_for_the_hosts_that_it_names) {
  const Identity two =
      make_certificate(authority, {.name = "two", .hosts = {"zk2", "10.0.0.2"}}).value();
  const auto store = read_key_store(write("two.pem", two.certificate + two.key), {});
  ASSERT_TRUE(store);
  const auto names = [&](const char* host) {
    return is_for(store->certificates.front().get(), host);
  };
  EXPECT_TRUE(names("zk2"));
  EXPECT_TRUE(names("10.0.0.2"));
  EXPECT_FALSE(names("10.0.0.3"));
  EXPECT_FALSE(names("two")) << "its own name is no host";
}

TEST_F(KeyStoreTest, pkcs12_by_content_with_its_password) {
  const std::string path = write("store.jks", pkcs12("geheim"));  // whatever its name says
  auto store = read_key_store(path, {.text = "geheim"});
  ASSERT_TRUE(store) << store.error().message;
  EXPECT_NE(store->key, nullptr);
  EXPECT_EQ(store->certificates.size(), 2U);
  EXPECT_TRUE(read_key_store(path, {.path = write("word", "geheim\n")}));
  EXPECT_EQ(why(path, {.text = "other"}), "wrong password");
  EXPECT_EQ(why(path), "wrong password");
  EXPECT_TRUE(read_key_store(write("open.p12", pkcs12("")), {}));
}

// By keytool of OpenJDK 17, with the password changeit: a key "zk1", and its certificate alone.
constexpr std::string_view jks_with_a_key =
    "feedfeed00000002000000010000000100037a6b31000001a29b6f5c8a0000007f307d300e060a2b06010401"
    "2a021101010500046b399c2ecf518e7a1aaf803393b9e1f45988e27d33d78b24fee186aca75ad1e27de9536a"
    "27cbc144be7e51cce900b765dd3aa7b96d5302381a43c7e8d9a140765c7f6cfe1982a4dc6a67da266ab3d736"
    "e817f0c2e817cecebad917763499fc20587e5d7e2b70060ea1fec428000000010005582e3530390000013930"
    "8201353081dca003020102020900d96bf9f87a236a8e300a06082a8648ce3d040302300e310c300a06035504"
    "0313037a6b313020170d3236313232323031343831355a180f32313236313132383031343831355a300e310c"
    "300a060355040313037a6b313059301306072a8648ce3d020106082a8648ce3d0301070342000457457f2ada"
    "08a92e85a710e37a3174754e700d40d479490c181f11985eaf276019703833796d9dc892577ceee880267c43"
    "433907731c94938debe6dbaa26942ca321301f301d0603551d0e04160414815b976d771ca1d90daedfa13261"
    "25cd130bbcd6300a06082a8648ce3d04030203480030450221008adad2b15042b462d206cdae5b53860ad61b"
    "090bd483b45bcc97c7b934d190da022012e510f05cfb5596e80775b7caaea704727d29e5668e3ebc0f54cc91"
    "3d29cb845124e912cb60dffc83308cdf783dba42f931ad06";
constexpr std::string_view jks_of_certificates =
    "feedfeed00000002000000010000000200056f74686572000001a29b6f6dca0005582e353039000001393082"
    "01353081dca003020102020900d96bf9f87a236a8e300a06082a8648ce3d040302300e310c300a0603550403"
    "13037a6b313020170d3236313232323031343831355a180f32313236313132383031343831355a300e310c30"
    "0a060355040313037a6b313059301306072a8648ce3d020106082a8648ce3d0301070342000457457f2ada08"
    "a92e85a710e37a3174754e700d40d479490c181f11985eaf276019703833796d9dc892577ceee880267c4343"
    "3907731c94938debe6dbaa26942ca321301f301d0603551d0e04160414815b976d771ca1d90daedfa1326125"
    "cd130bbcd6300a06082a8648ce3d04030203480030450221008adad2b15042b462d206cdae5b53860ad61b09"
    "0bd483b45bcc97c7b934d190da022012e510f05cfb5596e80775b7caaea704727d29e5668e3ebc0f54cc913d"
    "29cb842172da12b64983314e445678360e1b514b3d4b70";

std::string from_hex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    bytes += static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16));
  }
  return bytes;
}

TEST_F(KeyStoreTest, javas_own_kind) {
  const std::string path = write("own.jks", from_hex(jks_with_a_key));
  auto store = read_key_store(path, {.text = "changeit"});
  ASSERT_TRUE(store) << store.error().message;
  ASSERT_NE(store->key, nullptr);
  ASSERT_TRUE(order_chain(*store)) << "the certificate belongs to the key";
  EXPECT_EQ(subject_text(X509_get_subject_name(store->certificates[0].get())), "CN=zk1");
  EXPECT_EQ(why(path, {.text = "other"}), "wrong password, or the store is damaged");
  EXPECT_EQ(why(path), "the key's password differs from the store's");

  const std::string trusted = write("trust.jks", from_hex(jks_of_certificates));
  for (const char* word : {"changeit", ""}) {
    store = read_key_store(trusted, {.text = word});
    ASSERT_TRUE(store) << store.error().message;
    EXPECT_EQ(store->key, nullptr);
    EXPECT_EQ(store->certificates.size(), 1U);
  }
}

TEST_F(KeyStoreTest, what_is_no_key_store_is_named) {
  const std::string jks = write("old.jceks", "\xce\xce\xce\xce\x00\x00\x00\x02");
  EXPECT_NE(why(jks).find("keytool -importkeystore -srckeystore " + jks), std::string::npos);
  EXPECT_EQ(why(write("empty", "")), "it is empty");
  EXPECT_EQ(why(write("text", "certificate")), "neither PEM nor PKCS12 nor JKS");
  EXPECT_NE(why(write("der", "0\x82\x01\x01")).find("neither PEM nor PKCS12 nor JKS"),
            std::string::npos);
  EXPECT_NE(why(write("half", one.certificate.substr(0, 200))), "");
  EXPECT_NE(why(directory.path()), "");
  EXPECT_EQ(why(directory.path() + "/none"), "No such file or directory");
}

TEST_F(KeyStoreTest, damaged_files_are_errors_and_nothing_else) {
  const std::vector<std::string> whole{pkcs12("x"), one.certificate + one.key,
                                       from_hex(jks_with_a_key), from_hex(jks_of_certificates)};
  Prng prng(630);
  for (int round = 0; round < 300; ++round) {
    std::string bytes = whole[prng.below(whole.size())];
    for (int i = 0; i < 3; ++i) {
      bytes[prng.below(bytes.size())] = static_cast<char>(prng.below(256));
    }
    bytes.resize(prng.below(2) == 0 ? bytes.size() : prng.below(bytes.size()));
    const std::string path = write("damaged", bytes);
    (void)read_key_store(path, {.text = "x"});
    (void)read_key_store(path, {});
  }
}

// What java.security says of a certificate with this subject (OpenJDK 17).
TEST(SubjectText, is_as_java_writes_it) {
  X509_NAME* name = X509_NAME_new();
  const auto add = [&](const char* field, int type, const std::string& value, int set = 0) {
    ASSERT_EQ(X509_NAME_add_entry_by_txt(name, field, type,
                                         reinterpret_cast<const unsigned char*>(value.data()),
                                         static_cast<int>(value.size()), -1, set),
              1);
  };
  add("C", V_ASN1_PRINTABLESTRING, "DE");
  add("ST", V_ASN1_UTF8STRING, "Bayern");
  add("O", V_ASN1_UTF8STRING, "A+B, \"Inc\" <x>; #1=2");
  add("OU", V_ASN1_UTF8STRING, " lead");
  add("CN", V_ASN1_UTF8STRING, "J\xc3\xb6rg \\ x");
  add("emailAddress", V_ASN1_IA5STRING, "a@b.de");
  add("DC", V_ASN1_IA5STRING, "org");
  add("serialNumber", V_ASN1_PRINTABLESTRING, "42");
  add("UID", V_ASN1_UTF8STRING, "u1", -1);
  EXPECT_EQ(subject_text(name),
            "2.5.4.5=#13023432+UID=u1,DC=org,1.2.840.113549.1.9.1=#16066140622e6465,"
            "CN=J\xc3\xb6rg \\\\ x,OU=\\ lead,O=A\\+B\\, \\\"Inc\\\" \\<x\\>\\; \\#1\\=2,"
            "ST=Bayern,C=DE");
  X509_NAME_free(name);
}

}  // namespace
}  // namespace synod::machine
