#include "orchestration/containerizer/artifact.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "orchestration/containerizer/paths.h"
#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/uri.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

using Use = Artifact::Use;

// By the ending alone, as in Mesos, which does not know .tar.zst yet.
Use archive_kind(const std::string& name) {
  const std::string small = text::to_lower(name);
  for (const char* ending :
       {".tar", ".tgz", ".tar.gz", ".tbz2", ".tar.bz2", ".txz", ".tar.xz", ".tzst", ".tar.zst"}) {
    if (small.ends_with(ending)) {
      return Use::tar;
    }
  }
  return small.ends_with(".zip") ? Use::zip : small.ends_with(".gz") ? Use::gzip : Use::keep;
}

// The file's name where the framework gives none: all behind the last slash, a query included.
// Frameworks' commands count on it.
std::string name_in(const std::string& uri) {
  const std::size_t scheme = uri.find("://");
  const std::size_t begin = scheme == std::string::npos ? 0 : scheme + 3;
  const std::size_t slash = uri.rfind('/');
  if (slash == std::string::npos) {
    return begin == 0 ? uri : "";
  }
  return slash < begin ? "" : uri.substr(slash + 1);
}

std::optional<std::string> name_error(const std::string& name) {
  if (name.empty()) {
    return "it names no file";
  }
  std::size_t begin = 0;
  while (begin <= name.size()) {
    const std::size_t end = std::min(name.find('/', begin), name.size());
    const std::string part = name.substr(begin, end - begin);
    if (part == "." || part == ".." || (begin == 0 && (part.empty() || part == ".synod"))) {
      return "its output_file must be a file in the sandbox, not " + name;
    }
    if (part.size() > limits::file_name.value) {
      return limits::past(limits::file_name) + "; give it another one by output_file";
    }
    begin = end + 1;
  }
  return name.back() == '/' ? std::optional<std::string>("it names no file") : std::nullopt;
}

// A signature in the query is as good as a password.
std::string uri_for_people(const std::string& uri) {
  const std::string shown = translate::without_userinfo(uri);
  const std::size_t query = shown.find_first_of("?#");
  return query == std::string::npos ? shown : shown.substr(0, query) + "?...";
}

Status set_source(const std::string& uri, const std::string& frameworks_home, Artifact& artifact) {
  const std::size_t scheme = uri.find("://");
  const std::string kind = scheme == std::string::npos ? "" : text::to_lower(uri.substr(0, scheme));
  if (kind == "http" || kind == "https") {
    artifact.uri = uri;
    return {};
  }
  if (!kind.empty() && kind != "file") {
    return Error{ErrorCode::unsupported, "only file, http and https are fetched"};
  }
  std::string path = kind.empty() ? uri : uri.substr(scheme + 3);
  if (const std::string local = "localhost/"; !kind.empty() && path.starts_with(local)) {
    path.erase(0, local.size() - 1);
  }
  if (!path.starts_with('/')) {
    if (!kind.empty() || frameworks_home.empty()) {
      return Error{ErrorCode::invalid_argument,
                   kind.empty() ? "a relative path needs the agent's --frameworks_home"
                                : "a file's path must be absolute, file:///PATH"};
    }
    path = frameworks_home + "/" + path;
  }
  artifact.path = path;
  return {};
}

// $1 the file. A pipe or a device has no end.
constexpr char copy_script[] =
    "umask 022; [ ! -e \"$1\" ] || [ -f \"$1\" ] || { echo \"not a regular file\" >&2; exit 1; }; "
    "exec cp -- \"$1\" data";

// $1 the seconds after which silence is an end. What answers without a body leaves no file by
// itself. A connection that breaks goes on where it was, if the server says that it is still the
// same file; and is tried some times, later each time, if nothing more arrives.
constexpr char download_script[] = R"sh(
umask 022
request=$(cat)
stall=$1 tries=0 most=0 since=
fetch() {
  printf '%s\n' "$request" | setpriv --pdeathsig=KILL -- curl --disable --config - --silent \
    --show-error --fail --location --globoff --proto =http,https --proto-redir =http,https \
    --max-redirs 20 --connect-timeout "$stall" --speed-limit 1 --speed-time "$stall" \
    --dump-header headers --output data "$@" 2>why
}
: >data
while :; do
  if [ -z "$since" ]; then fetch; else fetch --continue-at "$size" --header "If-Range: $since"; fi
  code=$?
  [ $code != 0 ] || { rm why; exit 0; }
  answer=$(sed -n 's/^HTTP[^ ]* \([0-9]*\).*/\1/p' headers 2>/dev/null | tail -n 1)
  size=$(stat -c %s data)
  [ "$size" -le $most ] || { most=$size tries=0; }
  tries=$((tries + 1))
  case "$code $answer" in
    '22 408' | '22 429' | '22 50'[0234]) why="the server answers $answer" ;;
    '22 '*) why="the server answers $answer" tries=5 ;;
    '6 '*) why="the name of its host is not known" ;;
    '7 '*) why="nobody answers at its address" ;;
    '28 '*) why="the server has sent nothing for $stall seconds" ;;
    '16 '* | '18 '* | '35 '* | '52 '* | '55 '* | '56 '* | '92 '*) why="the connection was lost" ;;
    '33 '*) size=0 why="the connection was lost" ;;  # it knows no parts
    *) why=$(sed 's/^curl: ([0-9]*) //' why) tries=5 ;;
  esac
  if [ $tries = 5 ] || [ "$most $tries" = '0 3' ]; then
    rm why
    printf '%s\n' "$why" >&2
    exit $code
  fi
  sleep $((1 << (tries - 1)))
  # A weak mark does not say that each byte is the same.
  [ $code = 22 ] || since=$(tr -d '\r' <headers | sed -n -e 's/^[Ee][Tt]ag: *\("[^"]*"\)$/\1/p' \
    -e 's/^[Ll]ast-[Mm]odified: *//p' | tail -n 1)
  [ "$size" != 0 ] || since=
  [ -n "$since" ] || : >data
done
)sh";

// $1 the cached file, or nothing; $2 the name in the sandbox; $3 what to do; $4 of a .gz what it is
// without the ending.
constexpr char settle_script[] = R"sh(
set -e
umask 022
sandbox=$(realpath ../..)
archive=$1
if [ -z "$1" ] || [ "$3" = keep ] || [ "$3" = execute ]; then
  [ -z "$1" ] || cp --reflink=auto -- "$1" data
  folder=$(dirname -- "$sandbox/$2")
  case $(realpath -m -- "$folder")/ in
    "$sandbox"/*) ;;
    *) echo "$2 leads out of the sandbox" >&2; exit 1 ;;
  esac
  mkdir -p -- "$folder"
  mv -fT -- data "$sandbox/$2"
  archive=$sandbox/$2
fi
case $3 in
  keep) exit 0 ;;
  execute) exec chmod 755 -- "$archive" ;;
esac
# First into a folder of its own: no link of an earlier archive is followed. Nor are links when its
# entries join the others, which costs no copies.
rm -rf new archive
mkdir new
ln -s -- "$archive" archive
case $3 in
  tar) tar --no-same-owner --no-same-permissions -xf archive -C new ;;
  zip) unzip -qo archive -d new || [ $? -eq 1 ] ;;  # 1: done, with warnings
  gzip) gzip -dc <archive >"new/$4" ;;
esac
chmod 755 new
find new -mindepth 1 -maxdepth 1 ! -name .synod \
  -exec cp -al --remove-destination -t "$sandbox" -- {} +
find new -type d ! -perm -700 -exec chmod u+rwx {} \;
rm -rf new archive
)sh";

const char* word_of(Use use) {
  switch (use) {
    case Use::keep: return "keep";
    case Use::execute: return "execute";
    case Use::tar: return "tar";
    case Use::zip: return "zip";
    case Use::gzip: return "gzip";
  }
  return "keep";
}

}  // namespace

Result<std::vector<Artifact>> artifacts_from(const ::mesos::v1::CommandInfo& command,
                                             const std::string& frameworks_home) {
  std::vector<Artifact> artifacts;
  for (const auto& uri : command.uris()) {
    if (mesos::is_setup_uri(uri.value())) {
      continue;
    }
    const std::size_t begin = uri.value().find_first_not_of(" \t\r\n");
    const std::string value = begin == std::string::npos ? "" : uri.value().substr(begin);
    Artifact artifact;
    artifact.shown = uri_for_people(value);
    const auto wrong = [&artifact](ErrorCode code, const std::string& why) {
      return Error{code, "cannot fetch " + artifact.shown + ": " + why};
    };
    if (value.find_first_of(std::string("\0\r\n", 3)) != std::string::npos) {
      return wrong(ErrorCode::invalid_argument, "a URI is one line");
    }
    if (Status source = set_source(value, frameworks_home, artifact); !source) {
      return wrong(source.error().code, source.error().message);
    }
    artifact.name = uri.output_file().empty() ? name_in(value) : uri.output_file();
    if (const auto error = name_error(artifact.name)) {
      return wrong(ErrorCode::invalid_argument, *error);
    }
    artifact.use = uri.executable() ? Use::execute
                   : uri.extract()  ? archive_kind(artifact.name)
                                    : Use::keep;
    artifact.cache = uri.cache();
    artifacts.push_back(std::move(artifact));
  }
  return artifacts;
}

std::string fetch_directory(const std::string& sandbox) {
  return state_directory(sandbox) + "/fetch";
}

ports::ProcessSpec fetch_process(const Artifact& artifact, Duration stall_timeout) {
  ports::ProcessSpec spec;
  if (artifact.uri.empty()) {
    spec.argv = {"/bin/sh", "-c", copy_script, "fetch", artifact.path};
    return spec;
  }
  // curl reads no settings of whoever's home this is. A redirect may lead to other servers, but to
  // no file of this machine.
  spec.argv = {"/bin/sh", "-c", download_script, "fetch",
               std::to_string(std::max<std::int64_t>(stall_timeout.seconds(), 1))};
  return spec;
}

std::string fetch_request(const Artifact& artifact) {
  if (artifact.uri.empty()) {
    return "";
  }
  std::string text = "url = \"";
  for (const char c : artifact.uri) {
    text += c == '"' || c == '\\' ? std::string("\\") + c : std::string(1, c);
  }
  return text + "\"\n";
}

ports::ProcessSpec settle_process(const Artifact& artifact, const std::string& cached) {
  ports::ProcessSpec spec;
  std::string plain;
  if (artifact.use == Use::gzip) {
    plain = artifact.name.substr(artifact.name.rfind('/') + 1);
    plain.resize(plain.size() - 3);
    plain = plain.empty() ? "gz" : plain;
  }
  spec.argv = {"/bin/sh", "-c",          settle_script,         "fetch",
               cached,    artifact.name, word_of(artifact.use), plain};
  return spec;
}

std::uint64_t content_length(const std::string& headers) {
  const std::string text = text::to_lower(headers);
  const std::size_t answer = text.rfind("http/");
  if (answer == std::string::npos) {
    return 0;
  }
  // Of a part the whole is said elsewhere: "bytes 10-99/100".
  const std::size_t part = text.find("\ncontent-range:", answer);
  const std::string name = "\ncontent-length:";
  const std::size_t at = part != std::string::npos ? text.find('/', part) : text.find(name, answer);
  if (at == std::string::npos) {
    return 0;
  }
  const std::size_t begin =
      part != std::string::npos ? at + 1 : text.find_first_not_of(' ', at + name.size());
  std::uint64_t length = 0;
  if (begin != std::string::npos) {
    std::from_chars(text.data() + begin, text.data() + text.size(), length);
  }
  return length;
}

}  // namespace synod::containerizer
