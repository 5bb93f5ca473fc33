#include "server/node/ca_record.h"

#include <gtest/gtest.h>

#include "platform/machine/crypto/certificate_facts.h"
#include "server/config/expiry.h"

namespace synod::cli {
namespace {

machine::Identity root_named(const char* name) {
  return machine::make_authority({.name = name, .days = 10}).value();
}

json::Value intermediate_of(const machine::Identity& root) {
  const auto made = machine::make_intermediate(root, std::string(cluster_ca_prefix) + "1").value();
  return json::Value::object(
      {{"intermediate", made.certificate + root.certificate}, {"key", made.key}});
}

TEST(CaRecord, RefusesChangesThatWouldLockNodesOut) {
  const machine::Identity root = root_named("root");
  const CaContext context{"login", root.certificate, {}, WallTime{5000}};
  const auto revoke = [](const char* name) { return json::Value::object({{"revoke", name}}); };
  EXPECT_FALSE(changed_ca_record({}, revoke("h1"), context));
  EXPECT_FALSE(changed_ca_record({}, intermediate_of(root_named("other")), context));
  EXPECT_FALSE(changed_ca_record({}, intermediate_of(root).set("key", root.key), context));
  EXPECT_FALSE(changed_ca_record({}, intermediate_of(root).set("lifetime_s", 14), context));

  const CaRecord record = changed_ca_record({}, intermediate_of(root), context).value();
  const std::string id = machine::certificates_in(root.certificate).front().key_id;
  EXPECT_FALSE(changed_ca_record(record, json::Value::object({{"retire", id}}), context));
  EXPECT_FALSE(changed_ca_record(record, revoke("h1\nRevoked: 9 h2"), context));
  EXPECT_EQ(changed_ca_record(record, revoke("h1"), context).value().trust.revoked.at("h1"), 5);

  const std::string stored = encode_ca_record(record);
  EXPECT_EQ(stored.find("PRIVATE"), std::string::npos);
  EXPECT_TRUE(issuer_of(decode_ca_record(stored).value(), "login"));
  EXPECT_FALSE(issuer_of(decode_ca_record(stored).value(), "another"));
}

TEST(CaRecord, ANodeKeepsItsRevocationsAndItsOwnCa) {
  const machine::Identity root = root_named("root");
  const auto node = machine::make_certificate(root, {.name = "h1", .days = 1}).value();
  Trust trust{1, root.certificate, {}, {{"h2", 7}}};
  const std::string file =
      updated_node_file(node.key + node.certificate + root.certificate, trust, {}).value();
  trust.revoked.clear();  // as after a restore
  EXPECT_EQ(updated_node_file(file, trust, {}).value(), file);
  trust.retired = {machine::certificates_in(root.certificate).front().key_id};
  EXPECT_FALSE(updated_node_file(file, trust, {}));
}

}  // namespace
}  // namespace synod::cli
