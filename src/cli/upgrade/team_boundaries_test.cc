#include "cli/upgrade/team_boundaries.h"

#include <gmock/gmock.h>

namespace synod::cli {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::StartsWith;

auto row(const std::string& start) { return Field(&DefaultChange::text, StartsWith(start)); }

TEST(TeamBoundaries, NameOpenProjectsAndNamespacesWithTwoNetworks) {
  const json::Value apps = *json::parse(R"([
    {"id": "/shop/old/db", "labels": {"compose.project": "old", "discovery.names": "x:db"}},
    {"id": "/shop/host/db", "labels": {"compose.project": "host"}},
    {"id": "/shop/new/db", "labels": {"compose.project": "new", "discovery.names": "x:db",
                                      "discovery.isolated": "true"}},
    {"id": "/shop/a", "networks": [{"mode": "container", "name": "front"}]},
    {"id": "/shop/b/c", "networks": [{"mode": "container", "name": "back"}]},
    {"id": "/pay/a", "networks": [{"mode": "container", "name": "own"}]}])");
  EXPECT_THAT(changes_for_networks(apps),
              ElementsAre(row("project /shop/old:"), row("/shop: the networks back and front")));
}

TEST(TeamBoundaries, NameWhatTheBuiltInQuotasChange) {
  const json::Value quotas = *json::parse(R"({"namespaces": {
    "/": {"admits_tasks": true, "znodes_capacity": 1000, "keys_capacity": 1000},
    "/open": {"znodes_bytes": 900, "znodes_quota": 950, "private": false},
    "/pay": {"znodes_bytes": 0, "keys_bytes": 190},
    "/shop": {"znodes_bytes": 10, "keys_bytes": 10}}})");
  EXPECT_THAT(changes_for_default_quotas(quotas),
              ElementsAre(row("the hard limits"), row("/pay: its keys are near"),
                          row("/shop: its znodes will be private")));
}

TEST(TeamBoundaries, NameVolumesInTemporaryDirectoriesWithoutAnImage) {
  const json::Value apps = *json::parse(R"([
    {"id": "/shop/a", "container": {"volumes": [{"hostPath": "/tmp/s"}, {"hostPath": "/tmpfs"}]}},
    {"id": "/shop/b", "container": {"docker": {"image": "b"}, "volumes": [{"hostPath": "/tmp"}]}}
  ])");
  EXPECT_THAT(changes_for_temporary_paths(apps), ElementsAre(row("/shop/a:")));
}

TEST(TeamBoundaries, NamePrivateNamespacesWithDataAndEtcdPorts) {
  const json::Value quotas = *json::parse(R"({"open_etcd_ports": ["10.0.0.1"], "namespaces": {
    "/": {"admits_tasks": true, "private": true},
    "/kafka": {"private": true, "znodes_bytes": 400, "keys_bytes": 0},
    "/empty": {"private": true, "znodes_bytes": 0, "keys_bytes": 0},
    "/open": {"private": false, "znodes_bytes": 400, "keys_bytes": 0}}})");
  EXPECT_THAT(changes_for_coordinators(quotas), ElementsAre(row("/kafka:"), row("10.0.0.1:")));
}

}  // namespace
}  // namespace synod::cli
