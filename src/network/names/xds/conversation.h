// One client of xDS: what it has asked for, what it was told, and so what it must be told next.
//
// The resources themselves are opaque: a Shelf knows which there are, and a text for each that
// changes with its content. Whoever talks to the client puts them into answers.
//
// Invariants  C1 Nothing is told twice with the same content, except where the client forgets it:
//                after a new subscription, and endpoints after their cluster has changed.
//             C2 Clusters are told before their endpoints, listeners before their routes; all of a
//                kind that clients forget by its absence is told together.
// Purity      Same asks, same shelf, same answers.
// Source      envoyproxy.io, "xDS REST and gRPC protocol".
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <ostream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace synod::names::xds {

// In the order in which they are told.
enum class Kind : std::uint8_t { cluster, endpoints, listener, route, secret };
inline constexpr std::array<Kind, 5> kinds{Kind::cluster, Kind::endpoints, Kind::listener,
                                           Kind::route, Kind::secret};
const char* to_string(Kind kind);

class Shelf {
 public:
  virtual ~Shelf() = default;
  // Of the resource as it is now; "": there is none.
  virtual std::string version_of(Kind kind, const std::string& name) const = 0;
  // For clients that want all of them.
  virtual std::vector<std::string> all(Kind kind) const = 0;
};

// State of the world: each time the whole list of names.
struct Ask {
  Kind kind = Kind::cluster;
  std::vector<std::string> names;  // none: all
  std::string nonce;               // of the answer that it speaks of
  bool is_refusal = false;
};

// Incremental: what changes in the list.
struct AskDelta {
  Kind kind = Kind::cluster;
  std::vector<std::string> subscribe;
  std::vector<std::string> unsubscribe;
  std::map<std::string, std::string> known;  // from an earlier stream, with their versions
  std::string nonce;
};

struct Answer {
  Kind kind = Kind::cluster;
  std::string nonce;
  std::vector<std::string> names;    // that are told now
  std::vector<std::string> removed;  // incremental only

  friend bool operator==(const Answer&, const Answer&) = default;
};
std::ostream& operator<<(std::ostream& out, const Answer& answer);

class Conversation {
 public:
  enum class Way : std::uint8_t { whole, delta };
  explicit Conversation(Way way) : way_(way) {}

  std::vector<Answer> hear(const Ask& ask, const Shelf& shelf);
  std::vector<Answer> hear(const AskDelta& ask, const Shelf& shelf);
  // Some resources may be otherwise now.
  std::vector<Answer> look(const Shelf& shelf);

 private:
  struct Topic {
    bool is_asked = false;
    bool wants_all = false;
    std::set<std::string> names;
    std::map<std::string, std::string> told;  // name -> version
    std::string nonce;                        // of the last answer
  };

  Topic& topic(Kind kind) { return topics_[static_cast<std::size_t>(kind)]; }
  // Adds what is to be told of it, if anything. `must`: even if that is nothing.
  void tell(Kind kind, const Shelf& shelf, bool must, std::vector<Answer>* answers);
  // With what follows from it.
  std::vector<Answer> tell_from(Kind kind, const Shelf& shelf, bool must);

  Way way_;
  std::array<Topic, kinds.size()> topics_;
  std::uint64_t answers_ = 0;
};

}  // namespace synod::names::xds
