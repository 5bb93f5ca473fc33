#include "server/node/issuer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>
#include <random>

#include "platform/access/digest.h"
#include "server/config/expiry.h"

namespace synod::cli {
namespace {

class IssuerTest : public testing::Test {
 protected:
  IssuerTest() {
    const auto ca = machine::make_intermediate(root, std::string(cluster_ca_prefix) + "1").value();
    change(json::Value::object(
        {{"intermediate", ca.certificate + root.certificate}, {"key", ca.key}}));
  }

  static machine::CertificateFacts leaf(const Result<std::string>& pem) {
    return machine::certificates_in(pem.value()).front();
  }
  CaContext context() const { return {"login", root.certificate, {}, now}; }
  Issuer issuer() const { return {record, "login", now}; }
  void store(const CaRecord& next) { record = decode_ca_record(encode_ca_record(next)).value(); }
  void change(const json::Value& what) {
    store(changed_ca_record(record, what, context()).value());
  }
  void remove(const std::string& name) {
    store(with_node_removed(record, name, context()).value());
  }
  machine::CertificateFacts join(const std::string& name) {
    return leaf(issuer().for_node(name, address_in_common_name(name), key.public_key));
  }

  const machine::Identity root = machine::make_authority({.name = "root"}).value();
  const machine::KeyPair key = machine::make_key().value();
  WallTime now{std::int64_t{std::time(nullptr)} * 1000};
  CaRecord record;
};

// The model knows only the order of events, most of which share their second.
TEST_F(IssuerTest, OnlyLaterEventsEndACertificateAndNoNameHasTwoHolders) {
  struct Issued {
    machine::CertificateFacts facts;
    bool is_revoked = false;
    bool is_removed = false;
  };
  std::vector<Issued> all;
  std::minstd_rand random(79);  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
  for (int step = 0; step < 200; ++step) {
    const std::string name = "node-10.0.0." + std::to_string(random() % 3);
    const auto event = random() % 4;
    now.millis += random() % 8 == 0 ? 3000 : 0;
    if (event < 2) {
      event == 0 ? remove(name) : change(json::Value::object({{"revoke", name}}));
      for (Issued& one : all) {
        one.is_revoked |= one.facts.name == name;
        one.is_removed |= one.facts.name == name && event == 0;
      }
    } else {
      record.names.claim(address_in_common_name(name), {random() % 2 == 0 ? "h1" : "H1"});
      all.push_back({join(name)});
    }
    std::map<std::string, std::string> holders;
    for (const Issued& one : all) {
      ASSERT_EQ(machine::is_revoked(record.trust.revoked, one.facts), one.is_revoked) << step;
      ASSERT_EQ(is_removed(record, one.facts), one.is_removed) << step;
      for (const std::string& host : one.facts.hosts) {
        ASSERT_TRUE(one.is_revoked ||
                    holders.try_emplace(host, one.facts.name).first->second == one.facts.name);
      }
    }
  }
}

TEST_F(IssuerTest, NoRenewalEscapesARevocation) {
  const auto own = join("control-10.0.0.1");
  const CaRecord stale = record;
  remove(own.name);
  now.millis += 60'000;
  EXPECT_FALSE(issuer().renew(own, key.public_key));
  EXPECT_FALSE(issuer().extend(own, key.public_key));
  EXPECT_TRUE(is_removed(record, leaf(Issuer{stale, "login", now}.extend(own, key.public_key))));
}

TEST_F(IssuerTest, ACertificateFromTheFutureIsReplacedButEscapesNoRemoval) {
  now.millis += 15 * day_millis;
  const auto own = join("control-10.0.0.1");
  now.millis -= 15 * day_millis;
  EXPECT_TRUE(is_out_of_date(own, now));
  EXPECT_FALSE(is_out_of_date(leaf(issuer().renew(own, key.public_key)), now));
  const CaRecord stale = record;
  now.millis += 60'000;
  remove(own.name);
  now.millis += 60'000;
  EXPECT_FALSE(issuer().renew(own, key.public_key));
  const auto extended = leaf(Issuer{stale, "login", now}.extend(own, key.public_key));
  EXPECT_FALSE(is_out_of_date(extended, now));
  EXPECT_TRUE(is_removed(record, extended));
}

TEST_F(IssuerTest, RenewalAddsNamesToJoinedNodesOnly) {
  change(json::Value::object({{"add_name", "LB.example.com"}}));
  change(json::Value::object({{"add_name", "FD00:0::1"}}));
  for (const std::string name : {"control-10.0.0.1", "node-10.0.0.1", "own"}) {
    const auto made = machine::make_certificate(root, {.name = name, .hosts = {"10.0.0.1"}});
    const auto renewed = leaf(issuer().renew(leaf(made.value().certificate), key.public_key));
    for (const char* host : {"lb.example.com", "fd00::1", control_plane_name}) {
      EXPECT_EQ(std::ranges::count(renewed.hosts, host), name.starts_with("control") ? 1 : 0);
    }
    EXPECT_EQ(renewed.hosts.size() == 1, name == "own");
    EXPECT_FALSE(is_renewal_due(record, renewed, now));
  }
}

TEST_F(IssuerTest, ReservedAndTakenNamesAreRefused) {
  change(json::Value::object({{"add_name", "lb"}}));
  EXPECT_TRUE(record.names.claim("10.0.0.1", {"h1"}));
  EXPECT_FALSE(record.names.add_to_cluster("H1"));
  for (const char* name : {"", "H1", "h1.", "lb", "*.example.com", "10.0.0.1", "::1", "localhost",
                           "a,b", "Leader.Master.Synod", "h1.agent.synod", "leader.mesos"}) {
    EXPECT_FALSE(record.names.claim("10.0.0.2", {name})) << name;
  }
}

TEST_F(IssuerTest, AUserIsNoNode) {
  EXPECT_FALSE(issuer().for_user("control-10.0.0.1", key.public_key, 1));
  const auto user = leaf(issuer().for_user("node-exporter", key.public_key, 1));
  EXPECT_TRUE(machine::is_client_only(user.pem));
  EXPECT_FALSE(is_automatic(user));
}

TEST_F(IssuerTest, AnExpiredCertificateStillNeedsItsKeyAndItsCa) {
  record.lifetime_s = -10;
  const std::string chain = join("node-10.0.0.1").pem + record.intermediate;
  const auto proves = [&](const std::string& signer, const std::string& ca,
                          machine::Expiry expiry) {
    const std::string signature = access::to_base64url(machine::sign_text(signer, "new").value());
    return proven_certificate(
               json::Value::object(
                   {{"certificates", chain}, {"public_key", "new"}, {"signature", signature}}),
               ca, expiry)
        .has_value();
  };
  const auto other = machine::make_authority({.name = "root"}).value();
  EXPECT_TRUE(proves(key.key, root.certificate, machine::Expiry::ignored));
  EXPECT_FALSE(proves(key.key, root.certificate, machine::Expiry::checked));
  EXPECT_FALSE(proves(other.key, root.certificate, machine::Expiry::ignored));
  EXPECT_FALSE(proves(key.key, other.certificate, machine::Expiry::ignored));
}

}  // namespace
}  // namespace synod::cli
