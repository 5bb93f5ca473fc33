#include "cli/duties/content_backup.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/content/upload.h"
#include "cli/data/tar_stream.h"
#include "platform/access/digest.h"
#include "server/calls/services_client.h"
#include "server/duties/node_backups.h"

namespace synod::cli {
namespace {

constexpr std::string_view object_marker = "copy-content-";
// The backups of volumes wait for this. No further object is begun after it.
constexpr Duration content_backup_time = Duration::seconds(1200);
constexpr std::uint64_t saved_index_size_max = 8 << 20;

std::string digest_of_bytes(ByteView data) { return access::to_hex(access::sha256(data)); }

// With its namespace, so that naming a digest does not restore another team's object.
std::string marker_prefix(const content::Reference& object) {
  return fmt::format("{}{}-", object_marker, digest_of_bytes(object.text()));
}

// The newest; empty if there is none.
std::string find_marker(const std::vector<Repository::Snapshot>& snapshots,
                        const content::Reference& object) {
  const std::string prefix = marker_prefix(object);
  for (const Repository::Snapshot& one : snapshots) {
    if (const std::string rest = one.member_after(prefix); !rest.empty()) {
      return prefix + rest;
    }
  }
  return "";
}

std::string stream_of_marker(const std::string& marker) {
  return marker.substr(std::string_view(copy_prefix).size()) + ".0";
}

Result<Bytes> get_content(Session& session, const Target& target, const std::string& rest) {
  http::Request request;
  request.target = "/synod/v1/content/objects" + rest;
  SYNOD_TRY_ASSIGN(http::Response answer,
                   call_services(session, target, request, Duration::seconds(60)));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  return std::move(answer.body);
}

// Whether a node has each.
using NamedObjects = std::map<content::Reference, bool>;
Result<NamedObjects> list_named_objects(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value listed, parse_own_json(get_content(session, target, "")));
  NamedObjects objects;
  for (const auto& [name, copies] : listed["copies"].members()) {
    if (const auto object = content::parse_reference(name)) {
      objects[*object] = copies.as_int() != 0;
    }
  }
  return objects;
}

Status save_object(Session& session, const Target& target, Repository& repository,
                   const content::Reference& object, const std::string& marker) {
  const std::string path = fmt::format("/{}?group={}&chunk=", object.digest, object.name_space);
  SYNOD_TRY_ASSIGN(const Bytes text, get_content(session, target, path));
  SYNOD_TRY_ASSIGN(const content::Index index, content::parse_index(text));
  ByteWriter size;
  size.u64(text.size());
  Bytes head = size.take() + text;
  auto next = index.begin();
  return repository.save_stream(stream_of_marker(marker), [&]() -> Result<Bytes> {
    if (!head.empty() || next == index.end()) {
      return std::exchange(head, {});
    }
    return get_content(session, target, path + (next++)->digest);
  });
}

// Gives `take` each chunk, and last the index, with an empty name.
Status read_saved_object(Repository& repository, const Repository::Snapshot& snapshot,
                         const std::string& marker,
                         const std::function<Status(const std::string&, ByteView)>& take) {
  PieceReader stream(repository.read(snapshot, stream_of_marker(marker)));
  SYNOD_TRY_ASSIGN(const ByteView size, stream.take(sizeof(std::uint64_t)));
  SYNOD_TRY_ASSIGN(const ByteView text,
                   stream.take(std::min(ByteReader(size).u64(), saved_index_size_max)));
  SYNOD_TRY_ASSIGN(const content::Index index, content::parse_index(text));
  for (const content::Chunk& chunk : index) {
    SYNOD_TRY_ASSIGN(const ByteView data, stream.take(chunk.size));
    if (digest_of_bytes(data) != chunk.digest) {
      return Error{ErrorCode::corrupt, "an object of the content store is damaged"};
    }
    SYNOD_TRY(take(chunk.digest, data));
  }
  SYNOD_TRY(stream.drain());
  return take("", content::to_text(index));
}

Status restore_object(Session& session, const Target& target, const OpenRepository& source,
                      const content::Reference& object, const std::string& marker) {
  const auto put = [&](const std::string& chunk, ByteView data) -> Status {
    SYNOD_TRY_ASSIGN(const json::Value answer,
                     put_content(session, target, "/" + object.name_space,
                                 object.digest + (chunk.empty() ? "" : "/chunks/" + chunk), data));
    return answer["missing"].items().empty()
               ? Status()
               : Error{ErrorCode::busy, "its nodes have changed; repeat the command"};
  };
  return read_saved_object(*source.repository, source.snapshots.front(), marker, put);
}

}  // namespace

SavedContent save_content(Session& session, const Target& target, Repository& repository,
                          const std::vector<Repository::Snapshot>& snapshots) {
  SavedContent saved;
  const auto objects = list_named_objects(session, target);
  if (!objects) {
    saved.problems["/"] = "the content store: " + problem_line(objects.error());
    return saved;
  }
  const Instant end = session.lane().now() + content_backup_time;
  for (const auto& [object, is_stored] : *objects) {
    std::string marker = find_marker(snapshots, object);
    if (marker.empty() && !is_stored) {  // it may never have existed
      continue;
    }
    Status done;
    if (marker.empty()) {
      marker = marker_prefix(object) + std::to_string(session.lane().wall().millis);
      done = session.lane().now() < end
                 ? save_object(session, target, repository, object, marker)
                 : Error{ErrorCode::timed_out, "it waits for the next backup"};
    }
    if (done) {
      saved.marks.push_back(marker);
    } else {
      saved.problems["/" + object.name_space] = "an upload: " + problem_line(done);
    }
  }
  return saved;
}

Status restore_content(Session& session, const Target& target, const OpenRepository& source,
                       const RestoreChoice& choice,
                       const std::function<void(const std::string&)>& say) {
  const auto objects = list_named_objects(session, target);
  if (!objects) {  // a team's user may still restore its volumes
    return objects.error().code == ErrorCode::permission_denied ? Status() : objects.error();
  }
  Status outcome;
  for (const auto& [object, is_stored] : *objects) {
    if (is_stored || (!choice.apps.empty() && !std::ranges::contains(choice.apps, object.name_space,
                                                                     content::namespace_of))) {
      continue;
    }
    const std::string marker = find_marker(source.snapshots, object);
    if (marker.empty()) {
      say("warning: no node and no backup has " + object.text());
    } else if (const Status done = restore_object(session, target, source, object, marker); done) {
      say("restored " + object.text());
    } else {
      outcome = with_context(object.text(), done.error());
      SYNOD_TRY(session.interrupted() ? outcome : Status());
    }
  }
  return outcome;
}

Status verify_content(Repository& repository, const Repository::Snapshot& of_cluster) {
  for (const std::string& member : of_cluster.members) {
    if (member.starts_with(object_marker)) {
      SYNOD_TRY(read_saved_object(repository, of_cluster, member,
                                  [](const std::string&, ByteView) { return Status(); }));
    }
  }
  return {};
}

}  // namespace synod::cli
