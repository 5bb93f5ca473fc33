#include "network/names/table_cache.h"

#include "network/names/table_json.h"

namespace synod::names {
namespace {

constexpr std::size_t cached_bytes_in_a_turn = 256 << 10;

Bytes cache_header(const Directory& directory) {
  const core::Table& table = directory.table();
  json::Value head =
      json::Value::object({{"version", to_string(table.version())},
                           {"cluster", directory.cluster()},
                           {"apps", static_cast<std::int64_t>(table.rows().size())}});
  if (directory.only()) {
    head.set("only", names_json(*directory.only()));
  }
  return json::to_string(head) + "\n";
}

}  // namespace

TableCache::TableCache(ports::Lane& lane, ports::Lane& files_lane, ports::Disk& disk,
                       Directory& directory, std::string path, Duration delay)
    : lane_(lane),
      files_lane_(files_lane),
      disk_(disk),
      directory_(directory),
      path_(std::move(path)),
      delay_(delay) {
  for (const auto& [name, row] : directory_.table().rows()) {
    stale_.insert(stale_.end(), name);
  }
  directory_.add(*this);
}

TableCache::~TableCache() {
  directory_.remove(*this);
  lane_.cancel(timer_);
}

void TableCache::on_change(const core::Change& change) {
  for (const core::AppChange& one : change.apps) {
    stale_.insert(one.name);
  }
  write_later();
}

void TableCache::on_replaced() {
  files_lane_.post([lines = lines_] { lines->clear(); });
  stale_.clear();
  for (const auto& [name, row] : directory_.table().rows()) {
    stale_.insert(stale_.end(), name);
  }
  write_later();
}

void TableCache::write_later() {
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(delay_, [this] { write(); });
  }
}

void TableCache::write() {
  timer_ = {};
  Lines changed;  // an empty line: the row is gone
  for (std::size_t size = 0; !stale_.empty() && size < cached_bytes_in_a_turn;) {
    const auto name = stale_.extract(stale_.begin());
    Bytes& line = changed[name.value()];
    if (const core::Row* row = directory_.table().find(name.value())) {
      json::Writer out;
      append_row(out, *row);
      line = out.take() + "\n";
    }
    size += line.size();
  }
  files_lane_.post([lines = lines_, changed = std::move(changed)]() mutable {
    for (auto& [name, line] : changed) {
      if (line.empty()) {
        lines->erase(name);
      } else {
        (*lines)[name] = std::move(line);
      }
    }
  });
  if (!stale_.empty()) {
    timer_ = lane_.after(Duration(), [this] { write(); });
    return;
  }
  files_lane_.post([disk = &disk_, log = &lane_.log(), path = path_, lines = lines_,
                    text = cache_header(directory_)]() mutable {
    for (const auto& [name, line] : *lines) {
      text += line;
    }
    if (const Status written = ports::write_file_atomically(*disk, path, text); !written) {
      log->warning("names", "{}: {}", path, to_string(written.error()));
    }
  });
}

bool take_kept(const Bytes& text, Directory* directory) {
  core::Table table;
  json::Value head;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    if (end == Bytes::npos) {
      return false;
    }
    auto line = json::parse(ByteView(text).substr(at, end - at));
    if (!line) {
      return false;
    }
    if (at == 0) {
      head = std::move(*line);
    } else if (auto row = row_of(*line)) {
      table.take(std::move(*row));
    }
    at = end + 1;
  }
  const core::Version version = core::version_of(head["version"].as_string());
  if (version == core::Version() ||
      head["apps"].as_int(-1) != static_cast<std::int64_t>(table.rows().size())) {
    return false;
  }
  table.complete(version);
  return directory->replace(
      std::move(table), std::string(head["cluster"].as_string()),
      head["only"].is_array() ? std::optional(names_of(head["only"])) : std::nullopt);
}

}  // namespace synod::names
