#include "network/routing/issuer.h"

#include <gtest/gtest.h>

namespace synod::routing {
namespace {

// The path of the first problem.
std::string rejected_in_issuer(const std::string& acme, Issuer* issuer = nullptr) {
  auto object = json::parse(
      R"({"apiVersion":"cert-manager.io/v1","kind":"ClusterIssuer","metadata":{"name":"a"},)"
      R"("spec":{"acme":{)" +
      acme + "}}}");
  Problems problems;
  const Issuer read = read_issuer(std::move(object).value_or({}), &problems);
  if (issuer != nullptr) {
    *issuer = read;
  }
  return problems.empty() ? "" : problems.front().path;
}

TEST(Issuer, what_is_not_honoured_is_rejected_by_name) {
  const std::string head = R"("server":"https://ca.test/dir","email":"a@b.test",)";
  const std::string solver = R"("solvers":[{"http01":{}}])";
  const std::pair<std::string, std::string> cases[] = {
      {head + solver, ""},
      {head + R"("solvers":[])", "/spec/acme/solvers"},
      {head + R"("solvers":[{"dns01":{}}])", "/spec/acme/solvers(0)/dns01"},
      {head + R"("solvers":[{"http01":{},"selector":{"dnsNames":[]}}])",
       "/spec/acme/solvers(0)/selector/dnsNames"},
      {head + solver + R"(,"skipTLSVerify":true)", "/spec/acme/skipTLSVerify"},
      {head + solver + R"(,"caBundle":"bm8=")", "/spec/acme/caBundle"},
      {R"("server":"http://ca.test","email":"a@b.test",)" + solver, "/spec/acme/server"},
      {R"("server":"https://ca.test","email":"../a@b.test",)" + solver, "/spec/acme/email"}};
  for (const auto& [acme, path] : cases) {
    EXPECT_EQ(rejected_in_issuer(acme), path) << acme;
  }
  Issuer issuer;
  rejected_in_issuer(
      head + R"("solvers":[{"http01":{},"selector":{"dnsZones":["a.test"]}},{"http01":{}}])",
      &issuer);
  EXPECT_TRUE(issuer.zones.empty());
}

TEST(Issuer, a_challenge_is_answered_for_tokens_in_its_zones) {
  const std::string path = "/.well-known/acme-challenge/";
  names::core::Table table;
  table.begin_epoch(1);
  EXPECT_FALSE(challenge_response(table, "a.test", path + "T-1"));
  table.put({certificates_row, {}, labels_of({"", "PRINT", {"a.test", "b.test"}})}, {});
  EXPECT_EQ(challenge_response(table, "X.b.test:80", path + "T-1"), "T-1.PRINT");
  EXPECT_FALSE(challenge_response(table, "xb.test", path + "T-1"));
  EXPECT_FALSE(challenge_response(table, "a.test", path + "<b>"));
  EXPECT_FALSE(challenge_response(table, "a.test", path));
}

}  // namespace
}  // namespace synod::routing
