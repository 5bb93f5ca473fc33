// /synod/v1/ensembles: create, show, change, restart and delete managed ensembles.
//
// Source   docs/managed-ensembles.md.
// Threads  Confined to one Lane.
#pragma once

#include <functional>

#include "orchestration/controllers/ensembles/ensemble_controller.h"
#include "orchestration/services/marathon/api.h"
#include "platform/http/server.h"

namespace synod::services {

// A new CA, and one certificate with its key for all members of an ensemble, as PEM.
using MakePeerPem = std::function<Result<std::string>()>;

class EnsembleApi {
 public:
  EnsembleApi(ports::Lane& lane, EnsembleController& controller, const core::Core& apps,
              std::function<Api::LeaderStatus()> leader, MakePeerPem make_peer_pem)
      : lane_(lane),
        controller_(controller),
        apps_(apps),
        leader_(std::move(leader)),
        make_peer_pem_(std::move(make_peer_pem)) {}

  // Called when a request defines or deletes an ensemble, before that is stored.
  using Changed = std::function<void(const std::string& name)>;
  void serve(http::Router& router, Changed changed);

 private:
  using Work = void (EnsembleApi::*)(const std::string& name, const http::Request&,
                                     http::Responder);

  http::Handler at_leader(access::Right right, Work work);
  void list(const std::string& name, const http::Request& request, http::Responder responder);
  void show(const std::string& name, const http::Request& request, http::Responder responder);
  void put(const std::string& name, const http::Request& request, http::Responder responder);
  void post(const std::string& name, const http::Request& request, http::Responder responder);
  void remove(const std::string& name, const http::Request& request, http::Responder responder);
  // nullptr, and 404 was answered.
  const EnsembleController::Kept* find(const std::string& name, http::Responder& responder) const;
  std::string why_taken(const std::string& name) const;
  // Empty if it fits into the quotas.
  std::string quota_excess(const ensembles::Ensemble& changed) const;
  void store(const ensembles::Ensemble& ensemble, int status, http::Responder responder);

  ports::Lane& lane_;
  EnsembleController& controller_;
  const core::Core& apps_;
  std::function<Api::LeaderStatus()> leader_;
  MakePeerPem make_peer_pem_;
  Changed changed_;
};

}  // namespace synod::services
