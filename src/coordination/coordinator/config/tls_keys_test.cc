#include "coordination/coordinator/config/tls_keys.h"

#include <gtest/gtest.h>

#include "coordination/coordinator/config/zoo_config.h"

namespace synod::coordinator {
namespace {

Result<ZooConfig> configure(const std::string& lines) {
  SYNOD_TRY_ASSIGN(ZooConfig config, parse_zoo_config("dataDir=/d\n" + lines));
  SYNOD_TRY(complete_zoo_config(config, std::nullopt));
  return config;
}

std::string why_not(const std::string& lines) {
  const auto config = configure(lines);
  return config ? "" : config.error().message;
}

const std::string client_files =
    "ssl.keyStore.location=/k.p12\nssl.keyStore.password=a\nssl.keyStore.type=PKCS12\n"
    "ssl.trustStore.location=/t.pem\nssl.trustStore.passwordPath=/w\n";

TEST(TlsKeys, a_port_for_clients_by_tls) {
  const auto config = configure("secureClientPort=2281\n" + client_files);
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_FALSE(config->client_port.has_value());  // none in clear text
  const ports::Tls tls = client_tls_of(*config);
  EXPECT_EQ(tls.certificate_path, "/k.p12");
  EXPECT_EQ(tls.certificate_password.text, "a");
  EXPECT_EQ(tls.authority_path, "/t.pem");
  EXPECT_EQ(tls.authority_password.path, "/w");
  EXPECT_TRUE(tls.require_peer_certificate);
  EXPECT_TRUE(tls.reload);
  EXPECT_FALSE(tls.takes_plain);
  EXPECT_FALSE(tls.peer_hosts);
  EXPECT_EQ(config->warning, "");
}

TEST(TlsKeys, how_much_clients_must_show) {
  const std::string port = "clientPort=2181\nclient.portUnification=true\n" + client_files;
  const auto tls_with = [&](const std::string& line) {
    return client_tls_of(configure(port + line).value());
  };
  EXPECT_FALSE(tls_with("ssl.clientAuth=want\n").require_peer_certificate);
  EXPECT_EQ(tls_with("ssl.clientAuth=want\n").authority_path, "/t.pem");
  EXPECT_EQ(tls_with("ssl.clientAuth=NONE\n").authority_path, "");
  EXPECT_TRUE(tls_with("ssl.clientHostnameVerification=true\n").peer_hosts);
  EXPECT_FALSE(tls_with("client.certReload=false\n").reload);
}

TEST(TlsKeys, versions_and_ciphers) {
  const auto tls_with = [&](const std::string& lines) {
    return client_tls_of(configure("secureClientPort=1\n" + client_files + lines).value());
  };
  EXPECT_FALSE(tls_with("ssl.protocol=TLSv1.2\n").version_1_3);
  EXPECT_TRUE(tls_with("ssl.protocol=TLSv1.3\n").version_1_2);
  EXPECT_TRUE(
      tls_with("ssl.enabledProtocols=TLSv1.2, TLSv1.3\nssl.protocol=TLSv1.2\n").version_1_3);
  EXPECT_FALSE(tls_with("ssl.enabledProtocols=TLSv1.3\n").version_1_2);
  EXPECT_EQ(tls_with("ssl.ciphersuites=A,B\n").ciphers, (std::vector<std::string>{"A", "B"}));
  EXPECT_EQ(why_not("clientPort=1\nssl.enabledProtocols=TLSv1.1\n"),
            "line 3: ssl.enabledProtocols: expected TLSv1.2, TLSv1.3 or both; older versions are "
            "not supported, found \"TLSv1.1\"");
}

TEST(TlsKeys, servers_among_themselves) {
  const std::string files =
      "clientPort=1\nserver.1=a:1:2\nserver.2=b:1:2\nmyid=1\n"
      "ssl.quorum.keyStore.location=/k\nssl.quorum.trustStore.location=/t\n";
  const auto peers = [&](const std::string& lines) {
    return peer_tls_of(configure(files + lines).value());
  };
  // An ensemble changes over in three rounds.
  EXPECT_FALSE(peers("").listen.enabled());
  const peer::PeerTls first = peers("portUnification=true\n");
  EXPECT_TRUE(first.listen.takes_plain);
  EXPECT_FALSE(first.dial.enabled());
  const peer::PeerTls second = peers("portUnification=true\nsslQuorum=true\n");
  EXPECT_TRUE(second.listen.takes_plain);
  EXPECT_TRUE(second.dial.enabled());
  const peer::PeerTls third = peers("sslQuorum=true\n");
  EXPECT_FALSE(third.listen.takes_plain);
  EXPECT_TRUE(third.listen.require_peer_certificate);
  EXPECT_TRUE(third.checks_dialled && third.checks_diallers);
  EXPECT_FALSE(peers("ssl.quorum.hostnameVerification=false\n").checks_diallers);
}

TEST(TlsKeys, what_is_missing_is_named) {
  const auto says = [&](const std::string& lines, const char* what) {
    EXPECT_NE(why_not(lines).find(what), std::string::npos) << lines << why_not(lines);
  };
  says("secureClientPort=1\n", "ssl.keyStore.location is missing");
  says("secureClientPort=1\nssl.keyStore.location=/k\n", "ssl.trustStore.location is missing");
  says("secureClientPort=1\nclient.portUnification=true\n" + client_files, "clientPort");
  says("clientPort=1\nsslQuorum=true\n", "ssl.quorum.keyStore.location");
  says("clientPort=1\nadmin.forceHttps=true\n", "ssl.quorum.keyStore.location");
  says("clientPort=1\nadmin.needClientAuth=true\n", "admin.forceHttps=true");
  EXPECT_EQ(configure("clientPort=1\nssl.clientAuth=need\n")->warning,
            "clients are served in plaintext: ssl.* has no effect without secureClientPort or "
            "client.portUnification");
}

TEST(ClientAuthKeys, logins_and_who_must_have_one) {
  const std::string port = "clientPort=1\n";
  EXPECT_EQ(why_not(port + "enforce.auth.enabled=true\n"),
            "enforce.auth.schemes is missing: list the accepted schemes, such as x509,digest");
  EXPECT_NE(why_not(port + "sessionRequireClientSASLAuth=true\n").find("JAAS"), std::string::npos);
  EXPECT_NE(why_not(port + "enforce.auth.enabled=true\nenforce.auth.schemes=x509\n")
                .find("secureClientPort"),
            std::string::npos);
  EXPECT_EQ(configure(port + "enforce.auth.schemes=digest\n")->auth.required.size(), 0U);

  const std::string jaas = "java.security.auth.login.config=/jaas.conf\n";
  const std::string logins =
      "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann=\"p w\"; };";
  ZooConfig config =
      parse_zoo_config("dataDir=/d\n" + port + jaas + "sessionRequireClientSASLAuth=true\n")
          .value();
  ASSERT_TRUE(take_logins(config, logins));
  ASSERT_TRUE(complete_zoo_config(config, std::nullopt));
  EXPECT_EQ(config.auth.logins, (Logins{{"ann", "p w"}}));
  EXPECT_EQ(config.auth.required, std::set<std::string>{"sasl"});
  config = parse_zoo_config("dataDir=/d\n" + port + jaas + "fips-mode=true\n").value();
  ASSERT_TRUE(take_logins(config, logins));
  EXPECT_FALSE(complete_zoo_config(config, std::nullopt));
  EXPECT_EQ(take_logins(config, "Client {};").error().message,
            "/jaas.conf: section Server is missing");
}

TEST(WithoutPasswords, hides_values_and_nothing_else) {
  EXPECT_EQ(without_passwords("dataDir=/d\n ssl.keyStore.password = geheim\n"
                              "ssl.trustStore.password geheim\\\n  geheim\n"
                              "ssl.keyStore.passwordPath=/w\n# a password\nclientPort=1"),
            "dataDir=/d\nssl.keyStore.password=...\nssl.trustStore.password=...\n"
            "ssl.keyStore.passwordPath=/w\n# a password\nclientPort=1");
}

}  // namespace
}  // namespace synod::coordinator
