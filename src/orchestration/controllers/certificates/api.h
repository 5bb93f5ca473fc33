// /synod/v1/certificates: their state for people, and their keys for ingresses.
#pragma once

#include "orchestration/controllers/certificates/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::certificates {

// Borrows the controller.
void serve_certificates(http::Router& router, const operations::FindLeader& leader,
                        Controller& controller, const rights::Secrets::Read& read);

// What is wrong with the certificates of the hosts that the app routes.
std::vector<std::string> problems_of_app(const Controller& controller, const std::string& app);

}  // namespace synod::certificates
