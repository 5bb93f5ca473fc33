// A server that does almost nothing: the limit to come near.
//
// One thread, one epoll, one hash map, the frames of ZooKeeper's protocol; no order between
// sessions, no watches, no access control, no expiry, no recovery. What all ready connections wrote
// in one turn of epoll becomes durable with one write (O_DIRECT and O_DSYNC into a file filled
// ahead), before any of that turn's replies leave.
//
// Three of them measure the floor of a replicated write (quorum.h). Each has a tree of its own, so
// only setData is of use there.
#pragma once

#include <string>

namespace synod::bench {

// Serves on 127.0.0.1:port until SIGTERM; its log lies in `directory`. The exit code.
// `leader`: the port of the first of three servers, or 0 for one alone.
int serve_nothing(int port, const std::string& directory, int leader);

}  // namespace synod::bench
