#include "orchestration/agent/fetcher/download.h"

#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

constexpr char request_name[] = "/request";
constexpr std::size_t headers_size_max = 256 << 10;
constexpr std::size_t words_size_max = 300;
constexpr std::uint64_t megabyte = 1'000'000;
// curl(1): it could not write. Its words do not say why.
constexpr int write_failed = 23;

}  // namespace

Download::Download(const LauncherPorts& ports, DownloadWish wish, Done done)
    : ports_(ports), wish_(std::move(wish)), done_(std::move(done)) {
  auto back = scope_.wrap([this](const Status& made) { made ? start() : finish(made.error()); });
  ports_.journal_lane.post([disk = &ports_.disk, lane = &ports_.lane,
                            path = wish_.directory + request_name,
                            text = fetch_request(wish_.artifact), back] {
    const Status made = [&]() -> Status {
      SYNOD_TRY_ASSIGN(const auto file, disk->open(path, ports::OpenMode::create));
      return file->write_at(0, text);
    }();
    lane->post([back, made]() mutable { back(made); });
  });
}

void Download::start() {
  ports::ProcessSpec spec = fetch_process(wish_.artifact, wish_.stall_timeout);
  const std::string request = wish_.directory + request_name;
  spec.descriptors = {{0, ports::Descriptor::Kind::read_file, request}};
  spec.env = wish_.environment;
  spec.directory = wish_.directory;
  spec.user = wish_.user;
  // Whoever reads has it open then; nobody else is to find a password there.
  auto remove = [ports = ports_, request] {
    ports.journal_lane.post(
        [disk = &ports.disk, request] { static_cast<void>(disk->remove(request)); });
  };
  program_ = std::make_unique<Program>(
      ports_, std::move(spec), [this](const ProgramEnd& end) { ended(end); }, std::move(remove));
}

void Download::ended(const ProgramEnd& end) {
  if (!end.well()) {
    const bool unwritten = !wish_.artifact.uri.empty() && end.status.code == write_failed;
    return finish(Error{ErrorCode::io, unwritten ? "the file cannot be written; is the disk full?"
                                                 : all_words(end.errors)});
  }
  look([this](const Sizes& sizes) { finish(sizes.here); });
}

Download::Sizes Download::sizes_in(ports::Disk& disk, const std::string& directory) {
  Sizes sizes;
  if (const auto file = disk.open_beneath(directory, "data"); file) {
    sizes.here = (*file)->size().value_or(0);
  }
  if (const auto file = disk.open_beneath(directory, "headers"); file) {
    const auto text = (*file)->read_at(0, headers_size_max);
    sizes.whole = text ? containerizer::content_length(*text) : 0;
  }
  return sizes;
}

void Download::look(std::function<void(const Sizes&)> then) {
  auto back = scope_.wrap(std::move(then));
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = wish_.directory] { return sizes_in(*disk, directory); },
      back);
}

void Download::measure() {
  look([this](const Sizes& sizes) { sizes_ = sizes; });
}

std::string Download::progress() const {
  std::string text = "fetching " + wish_.artifact.shown;
  if (sizes_.here > 0) {
    text += ", " + std::to_string(sizes_.here / megabyte);
    text += sizes_.whole > 0 ? " of " + std::to_string(sizes_.whole / megabyte) : "";
    text += " MB";
  }
  return text;
}

void Download::finish(const Result<std::uint64_t>& result) {
  const Done done = std::move(done_);  // which may destroy us
  done(result);
}

std::string all_words(const std::string& errors) {
  std::string words;
  std::size_t begin = 0;
  while (begin < errors.size() && words.size() < words_size_max) {
    const std::size_t end = std::min(errors.find('\n', begin), errors.size());
    const std::size_t first = errors.find_first_not_of(' ', begin);
    if (first < end) {
      words += (words.empty() ? "" : "; ") + errors.substr(first, end - first);
    }
    begin = end + 1;
  }
  words.resize(std::min(words.size(), words_size_max));
  return words.empty() ? "no reason was given" : words;
}

}  // namespace synod::agent
