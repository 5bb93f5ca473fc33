// Tells everybody who follows the table what changes in it: first the whole of it, app by app in
// their order, as fast as each takes it, then each change.
//
// What changes in apps that a reader has not been told of yet is left out: they are told as they
// are when their turn comes. So nobody needs a copy of the table.
//
// Format   docs/formats/names.md: events `table`, `apps`, `complete`, `change`.
// Threads  Confined to its Lane.
// Memory   A name for each reader; one that does not read is cut by the server.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

// By "?others=true": rows that are no apps, too (core::is_other).
bool asks_for_others(const http::Request& request);

class Streams final : public DirectoryListener {
 public:
  Streams(ports::Lane& lane, Directory& directory);
  ~Streams() override;

  // `sees_all`: what its caller may see is not asked for.
  void follow(const http::Request& request, http::Responder responder, bool sees_all);
  // For a machine that follows these names alone, whatever they mean now or later.
  void follow_only(http::Responder responder, NameSet names);
  // The rules are others, or a grant has ended.
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of);

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  using Text = std::shared_ptr<const std::string>;  // an event, shared by its readers
  struct Reader {
    std::unique_ptr<http::ResponseStream> stream;
    std::optional<access::Pass> pass;  // none: they see all
    std::string told_to = {};          // the last app that they were told of
    bool is_complete = false;
    bool sees_others = false;
    std::optional<NameSet> only = {};
    core::Version since = {};       // they have the rows that were not changed after it
    std::vector<Text> unsent = {};  // changes
    bool is_queued = false;
  };

  std::uint64_t open(http::Responder responder);
  void close(std::uint64_t number);
  void follow_backends(std::uint64_t number);
  void begin_only(Reader& reader);
  void complete(Reader& reader);
  void tell_by_name(const core::Change& change);
  void tell_whole(const core::Change& change);

  bool sees(const Reader& reader, const std::string& app) const;
  void begin(std::uint64_t number, core::Version since = {});
  // Goes on with the table while the reader takes it. These return the bytes that they wrote.
  std::size_t go_on(Reader& reader);
  static std::size_t write(Reader& reader, const char* event, const std::string& data);
  static std::size_t flush(Reader& reader);
  void write_change(std::uint64_t number, const Text& event);
  // Writes what the reader lacks: at once if there are few, else in its turn.
  void serve(std::uint64_t number, Duration delay = {});
  void serve_queued();
  void beat();

  ports::Lane& lane_;
  Directory& directory_;
  std::map<std::uint64_t, Reader> readers_;
  std::set<std::uint64_t> of_whole_;                        // those without `only`
  std::map<std::string, std::set<std::uint64_t>> by_name_;  // the others
  std::deque<std::uint64_t> queued_;
  std::uint64_t beaten_to_ = 0;
  std::uint64_t readers_made_ = 0;
  ports::TimerId beat_;
  ports::Scope scope_;
};

}  // namespace synod::names
