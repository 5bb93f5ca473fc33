// /synod/v1/volume-operations and /synod/v1/stored-volumes of the leading app scheduler.
//
// Source   docs/formats/volumes.md.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>

#include "orchestration/controllers/volumes/controller.h"
#include "orchestration/controllers/volumes/inventory.h"
#include "orchestration/controllers/volumes/plan.h"
#include "orchestration/services/forecast/snapshot.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services::volume_ops {

class VolumeApi {
 public:
  VolumeApi(const core::Core& core, Agents& agents, Inventory& inventory, Controller& controller,
            forecast::SnapshotSource snapshots, std::function<Api::LeaderStatus()> leader_status,
            IsInProject is_in_project, WhyNoSecrets why_no_secrets)
      : core_(core),
        agents_(agents),
        inventory_(inventory),
        controller_(controller),
        snapshots_(std::move(snapshots)),
        leader_status_(std::move(leader_status)),
        is_in_project_(std::move(is_in_project)),
        why_no_secrets_(std::move(why_no_secrets)) {}

  void serve(http::Router& router);

 private:
  using Reply = std::shared_ptr<http::Responder>;
  using Work = void (VolumeApi::*)(const http::Request&, const Reply&);
  // The request, or one of the further ones of a restore.
  struct Member {
    Request request;
    std::vector<Site> sites = {};
    std::string origins = {};  // where the volumes were when the sites were chosen
  };
  struct Planning {
    std::vector<Member> members;
    std::string by;
    Reply to;
    std::string id;  // from the request's idempotency key; may be empty
    access::Pass pass;
    Facts facts = {};

    const Request& request() const { return members.front().request; }
  };

  void list_volumes(const http::Request& request, const Reply& to);
  void remove_volume(const http::Request& request, const Reply& to);
  void remove_listed(const http::Request& request, const Facts& facts, const Reply& to);
  void list_operations(const http::Request& request, const Reply& to);
  void begin(const http::Request& request, const Reply& to);
  void show(const http::Request& request, const Reply& to);
  void exchange(const http::Request& request, const Reply& to);
  void cancel(const http::Request& request, const Reply& to);

  Result<Situation> situation_of(const Planning& planning, const Request& request) const;
  // Whether an earlier copy of the request has begun an operation, which is then the answer.
  bool answer_repetition(const Planning& planning, const std::string& place);
  bool answer_repeated_restore(const Planning& planning);
  // Adds the volumes of the agents that its scope or its undo depends on.
  void list_origins(const std::shared_ptr<Planning>& planning, const std::function<void()>& then);
  void choose_agents(const std::shared_ptr<Planning>& planning, const forecast::Snapshot* snapshot);
  Result<Operation> plan_members(const Planning& planning, const Situation& first) const;
  void finish_plan(const std::shared_ptr<Planning>& planning);
  // nullptr: the request was answered.
  const Operation* find(const http::Request& request, const Reply& to);

  const core::Core& core_;
  Agents& agents_;
  Inventory& inventory_;
  Controller& controller_;
  const forecast::SnapshotSource snapshots_;
  const std::function<Api::LeaderStatus()> leader_status_;
  const IsInProject is_in_project_;
  const WhyNoSecrets why_no_secrets_;
};

}  // namespace synod::services::volume_ops
