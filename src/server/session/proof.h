// How a command shows who asks: one token, sent with every HTTP request that it makes.
//
// SYNOD_TOKEN counts first, then a task's own identity, then what `synod login` kept for this
// cluster: one file for each cluster, for its owner alone, below $XDG_CONFIG_HOME/synod/logins
// (~/.config). A cluster is known again by any server that it had at the log-in, however it is
// named now.
//
// No token is ever printed, or stands in a command line or an error.
//
// Threads  The main thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/http/message.h"

namespace synod::cli {

struct Proof {
  std::string token;            // empty: nothing to show
  std::string source;           // "SYNOD_TOKEN": for people
  bool by_certificate = false;  // without a token one is shown that names somebody
};

// Of SYNOD_TOKEN, or of the task that this command runs in.
Proof proof_of_environment();

// `servers`: host:port of any that a command knows of. An empty proof if nobody logged in there.
Proof kept_proof(const std::vector<std::string>& servers);
// In place of what was kept for a cluster with one of these servers.
Status keep_proof(const std::vector<std::string>& servers, const std::string& token);
// False if there was none.
Result<bool> forget_proof(const std::vector<std::string>& servers);

// Whether a request to that host in clear text stays on this machine.
bool stays_here(const std::string& host);

// 401 and 403 mean the same at every server: an error in its own sentence, with what to do if it
// does not know who asks. nullopt for all other answers.
std::optional<Error> denial_of(const http::Response& response, const Proof& shown);
// What an answer that is no success says: {"error"} or {"message"}, else the text itself.
std::string sentence_of(const http::Response& response);

}  // namespace synod::cli
