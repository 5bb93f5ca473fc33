#include "orchestration/agent/images/content_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/agent/images/evict_trees.sh.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/paths.h"
#include "platform/base/text/strings.h"
#include "platform/ports/submit.h"

namespace synod::agent {
namespace {

constexpr Duration content_look_interval = Duration::millis(100);
// The scheduler offers a rejected object again for each new task, and there may be room by now.
constexpr Duration content_offer_patience = Duration::seconds(2);
constexpr Duration content_sweep_delay = Duration::seconds(600);
constexpr std::size_t seed_checks_max = 8;
// Twice the disk's reserve, so the cache is gone before images go or a namespace is charged for it.
constexpr std::uint64_t cache_free_parts = 5;

http::Response content_response(Result<Bytes> result) {
  if (result) {
    return {200, {{"Content-Type", "application/octet-stream"}}, *std::move(result)};
  }
  const ErrorCode code = result.error().code;
  return http::text_response(code == ErrorCode::too_large   ? 413
                             : code == ErrorCode::full      ? 507
                             : code == ErrorCode::malformed ? 400
                                                            : 500,
                             result.error().message);
}

Result<Bytes> serve_content(ContentFiles& files, const std::string& method,
                            std::map<std::string, std::string> query, ByteView body, Instant now,
                            ContentFiles::Spare* spare) {
  if (method == "GET" && query.empty()) {
    Bytes lines;
    for (const content::Reference& one : files.list()) {
      lines += one.text() + "\n";
    }
    return lines;
  }
  const auto object = content::parse_reference(query["object"]);
  const std::string& chunk = query["chunk"];
  if (!object || (!chunk.empty() && !content::is_digest(chunk))) {
    return Error{ErrorCode::malformed, "the object or the chunk is not valid"};
  }
  if (method != "PUT" && method != "DELETE") {
    return files.read(*object, chunk);
  }
  std::uint64_t quota = UINT64_MAX;
  const std::string& limit = query["quota"];
  std::from_chars(limit.data(), limit.data() + limit.size(), quota);
  const bool is_awaited = query["awaited"] == "true";
  if (method == "PUT" && chunk.empty()) {
    SYNOD_TRY_ASSIGN(const auto missing,
                     files.put_index(*object, body, quota, now, is_awaited,
                                     text::to_strings(text::fields(query["beside"], ",")), spare));
    return fmt::format("{}", fmt::join(missing, "\n"));
  }
  SYNOD_TRY(method == "PUT" ? files.put_chunk(object->name_space, body, quota, now, is_awaited)
                            : files.remove(*object));
  return Bytes();
}

// A database must start without the files that it was once filled from.
bool is_filled_already(ports::Disk& disk, const std::string& work_dir,
                       const containerizer::ContentNeed& need) {
  if (need.volume.empty()) {
    return false;
  }
  auto entries = disk.list(containerizer::volume_directory(work_dir, need.volume)).value_or({});
  std::erase(entries, "lost+found");
  return !entries.empty();
}

}  // namespace

ContentStore::ContentStore(const LauncherPorts& ports, Options options, Removal& removal)
    : ports_(ports),
      options_(std::move(options)),
      removal_(removal),
      files_(std::make_shared<ContentFiles>(ports.disk,
                                            containerizer::content_directory(options_.work_dir))) {}

void ContentStore::handle(http::Request request, http::Responder responder) {
  const bool writes = request.method == "PUT";
  std::map<std::string, std::string> query(request.query.begin(), request.query.end());
  const Reply reply = scope_.wrap(
      [this, writes, name = writes ? query["object"] : "",
       to = std::make_shared<http::Responder>(std::move(responder))](Result<Bytes> result) {
        if (writes && result) {
          arrived_at_ = ports_.lane.now();
          rejected_.erase(name);
        } else if (writes && result.error().code == ErrorCode::full) {
          note_rejection(name, result.error().message);
        }
        to->respond(content_response(std::move(result)));
      });
  if (query.contains("volume")) {
    return tell_of_seed(query["volume"], writes ? query["sum"] : "", reply);
  }
  if (const auto object =
          request.method == "DELETE" ? content::parse_reference(query["object"]) : std::nullopt) {
    remove_trees(*object);
  }
  if (!std::exchange(will_sweep_, true)) {
    sweep_later();
  }
  const bool is_index = writes && query["chunk"].empty();
  serve(request.method, query, request.body, is_index && may_have_unused_trees_, reply);
}

// `evicts`: the cache goes before any spare object does.
void ContentStore::serve(const std::string& method, const std::map<std::string, std::string>& query,
                         const Bytes& body, bool evicts, const Reply& reply) {
  const auto value = [&query](const char* name) {
    return query.contains(name) ? query.at(name) : "";
  };
  const auto spare = std::make_shared<ContentFiles::Spare>(
      ContentFiles::Spare{text::to_strings(text::fields(value("spare"), ","))});
  const auto again = [this, method, query, index = evicts ? body : "", reply] {
    serve(method, query, index, false, reply);
  };
  const auto served = [this, evicts, spare, again, reply,
                       object = content::parse_reference(value("object"))](Result<Bytes> result) {
    if (evicts && !result &&
        (result.error().code == ErrorCode::full || result.error().code == ErrorCode::too_large)) {
      return evict_trees(again);
    }
    for (const std::string& digest : spare->removed) {
      remove_trees({object.value_or({}).name_space, digest});
      if (result) {
        result->append("\n-" + digest);
      }
    }
    reply(std::move(result));
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [files = files_, method, query, body, evicts, spare, now = ports_.lane.now()] {
        return serve_content(*files, method, query, body, now, evicts ? nullptr : spare.get());
      },
      scope_.wrap(served));
}

void ContentStore::remove_trees(const content::Reference& object) {
  removal_.remove({containerizer::content_directory(options_.work_dir) + "/" + object.name_space +
                   "/trees/" + object.digest});
}

void ContentStore::make_room(const ports::Space& space) {
  if (may_have_unused_trees_ && eviction_ == nullptr &&
      (space.available_bytes < space.total_bytes / cache_free_parts ||
       space.available_files < space.total_files / cache_free_parts)) {
    evict_trees([] {});
  }
}

void ContentStore::evict_trees(std::function<void()> then) {
  after_eviction_.push_back(std::move(then));
  if (eviction_ != nullptr) {
    return;
  }
  may_have_unused_trees_ = removal_.busy();  // perhaps with the directory of a container
  const std::string store = containerizer::provisioner_directory(options_.work_dir);
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", evict_trees_sh, "evict_trees", store};
  spec.env = options_.environment;
  spec.directory = store + "/eviction";
  eviction_ = std::make_unique<Program>(ports_, std::move(spec), [this](const ProgramEnd& end) {
    const auto over = std::move(eviction_);
    may_have_unused_trees_ |= !end.well();
    for (const auto& waiting : std::exchange(after_eviction_, {})) {
      waiting();
    }
  });
}

void ContentStore::sweep_later() {
  ports_.lane.after(content_sweep_delay, scope_.wrap([this] {
    ports_.journal_lane.post([files = files_, now = ports_.lane.now()] { files->sweep(now); });
    rejected_.clear();
    sweep_later();
  }));
}

void ContentStore::tell_of_seed(const std::string& volume, const std::string& new_sum,
                                const Reply& reply) {
  containerizer::Mount mount;
  mount.source = volume;
  mount.is_named = true;
  if (!containerizer::check_name(mount)) {
    return reply(Error{ErrorCode::malformed, "the name of the volume is not valid"});
  }
  if (new_sum.find_first_not_of("0123456789abcdef-") != std::string::npos) {
    return reply(Error{ErrorCode::malformed, "the fingerprint is not valid"});
  }
  if (checks_.size() >= seed_checks_max || !checks_.try_emplace(volume).second) {
    return reply(Error{ErrorCode::busy, "other volumes are being compared"});
  }
  ports::ProcessSpec spec;
  spec.argv = {"timeout",
               "100",
               "/bin/sh",
               "-c",
               containerizer::seed_state_script(),
               "seed",
               containerizer::volume_directory(options_.work_dir, volume),
               containerizer::seed_record(options_.work_dir, volume),
               new_sum};
  spec.env = options_.environment;
  spec.directory = containerizer::program_directory(options_.work_dir, "seeds/" + volume);
  const auto ended = [this, volume, reply](const ProgramEnd& end) {
    const auto over = checks_.extract(volume);
    reply(end.well() ? Result<Bytes>(end.output)
                     : Error{ErrorCode::io, "the volume could not be compared"});
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = spec.directory] {
        static_cast<void>(disk->make_passing_directories(directory));  // or the program fails
      },
      scope_.wrap([this, volume, spec, ended] {
        checks_[volume] = std::make_unique<Program>(ports_, spec, ended);
      }));
}

void ContentStore::await(const std::string& container,
                         std::vector<containerizer::ContentNeed> needs, Done done) {
  waits_[container] = {std::move(needs), std::move(done), ports_.lane.now()};
  look(container);
}

void ContentStore::look(const std::string& container) {
  if (!waits_.contains(container)) {
    return;
  }
  const auto first_missing = [files = files_, disk = &ports_.disk, work_dir = options_.work_dir,
                              needs = waits_.at(container).needs] {
    const auto missing = std::ranges::find_if(needs, [&](const auto& need) {
      return !files->has(need.object) && !is_filled_already(*disk, work_dir, need);
    });
    return missing == needs.end() ? "" : missing->object.text();
  };
  const auto decide = [this, container](const std::string& missing) {
    const auto wait = waits_.find(container);
    if (wait == waits_.end()) {
      return;
    }
    const Instant now = ports_.lane.now();
    const auto rejection = rejected_.find(missing);
    if (missing.empty()) {
      waits_.extract(wait).mapped().done({});
    } else if (rejection != rejected_.end() && now - wait->second.since >= content_offer_patience) {
      waits_.extract(wait).mapped().done(
          Error{ErrorCode::full, missing + " cannot be stored on this node: " + rejection->second});
    } else if (now - std::max(arrived_at_, wait->second.since) < options_.stall_timeout) {
      ports_.lane.after(content_look_interval, scope_.wrap([this, container] { look(container); }));
    } else {
      waits_.extract(wait).mapped().done(
          Error{ErrorCode::not_found,
                missing + " has not reached this node: if its nodes are lost, deploy it again"});
    }
  };
  ports::submit(ports_.lane, ports_.journal_lane, first_missing, scope_.wrap(decide));
}

}  // namespace synod::agent
