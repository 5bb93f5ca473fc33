#include "cli/cluster/doctor_checks.h"

#include <gtest/gtest.h>

#include <functional>

namespace synod::cli {
namespace {

DoctorFacts sound_cluster() {
  DoctorFacts facts;
  facts.view = json::parse(R"({"now_at_ms": 100000000,
      "masters": [{"address": "10.0.0.1:5050"}, {"address": "10.0.0.2:5050"}], "coordinators": [
      {"address": "10.0.0.1:2181"}, {"address": "10.0.0.2:2181"}, {"address": "10.0.0.3:2181"}]})")
                   .value();
  facts.masters_use_tls = facts.coordinators_use_tls = true;
  facts.rights = json::Value::object({{"state", "on"}});
  facts.tls = json::Value::object({{"automatic", true}});
  facts.backup = json::Value::object({{"last_at_ms", 99'000'000}});
  facts.agents = {{"a1", "1.0", 65'536, 0, 10, 100, 10}, {"a2", "1.0", 65'536, 2020, 10, 100, 10}};
  return facts;
}

std::string failed_checks(const std::function<void(DoctorFacts&)>& change) {
  DoctorFacts facts = sound_cluster();
  change(facts);
  std::string failed;
  for (const Finding& one : diagnose(facts)) {
    failed += one.fix.empty() ? "" : one.check + ";";
  }
  return failed;
}

TEST(Doctor, EachFlawFailsItsOwnCheck) {
  EXPECT_EQ(failed_checks([](auto&) {}), "");
  EXPECT_EQ(failed_checks([](auto& f) { f.coordinators_use_tls = false; }), "tls;");
  EXPECT_EQ(
      failed_checks([](auto& f) { f.coordinators_unseen = !(f.coordinators_use_tls = false); }),
      "");
  EXPECT_EQ(failed_checks([](auto& f) { f.tls.set("automatic", false); }), "certificates;");
  EXPECT_EQ(failed_checks([](auto& f) { f.rights.set("state", "open"); }), "access;");
  EXPECT_EQ(failed_checks([](auto& f) { f.backup.set("last_at_ms", 9'000'000); }), "backup;");
  EXPECT_EQ(failed_checks([](auto& f) { f.agents[1].clock_offset_ms = 2021; }), "clocks;");
  EXPECT_EQ(failed_checks([](auto& f) { f.agents[1].disk_available_bytes = 9; }), "disk;");
  EXPECT_EQ(failed_checks([](auto& f) { f.agents[1].descriptors_max = 1024; }), "descriptors;");
  EXPECT_EQ(failed_checks([](auto& f) { f.agents[1].version = "1.1"; }), "versions;");
  EXPECT_EQ(failed_checks([](auto& f) { f.unanswered = {"agent a1"}; }), "unchecked;");
}

TEST(Doctor, WhatWasNotReadDoesNotPass) {
  DoctorFacts facts = sound_cluster();
  facts.unanswered = {"agent a3"};
  for (const Finding& one : diagnose(facts)) {
    EXPECT_TRUE(one.check != "disk" && one.check != "descriptors" && one.check != "versions");
  }
}

TEST(Doctor, TwoOfThreeCoordinatorsOnOneMachineAreNoQuorum) {
  const auto coordinators = json::parse(
      R"([{"address": "10.0.0.1:2181"}, {"address": "10.0.0.1:2182"}, {"address": "10.0.0.3:2181"}])");
  EXPECT_EQ(failed_checks([&](auto& f) { f.view.set("coordinators", *coordinators); }), "quorum;");
}

TEST(Doctor, OneMasterBesideThreeVotersIsNamed) {
  const auto masters = json::parse(R"([{"address": "10.0.0.1:5050"}])");
  EXPECT_EQ(failed_checks([&](auto& f) { f.view.set("masters", *masters); }), "masters;");
}

TEST(Doctor, WithoutAccessControlRootTasksAreNamed) {
  EXPECT_EQ(failed_checks([](auto& f) {
              f.rights.set("state", "open");
              f.frameworks =
                  json::parse(R"({"frameworks": [{"user": "root", "tasks": [{"name": "web.1"}]}]})")
                      .value();
            }),
            "access;root;");
}

}  // namespace
}  // namespace synod::cli
