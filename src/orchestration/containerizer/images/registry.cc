#include "orchestration/containerizer/images/registry.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "orchestration/containerizer/images/manifest.h"

namespace synod::containerizer {

namespace {

// $0 the URL, $1 the seconds after which silence is an end, then arguments. Who
// may read is asked anew for each try: tokens live for minutes. curl forgets them when it is led to
// another server.
constexpr char curl_prelude[] = R"sh(
url=$0 stall=$1
shift
umask 077
case $url in http:*) schemes='=http,https' ;; *) schemes='=https' ;; esac
ask() {
  setpriv --pdeathsig=KILL -- curl --disable --silent --show-error --globoff --location \
    --proto "$schemes" --proto-redir "$schemes" --max-redirs 9 --connect-timeout "$stall" \
    --speed-limit 1 --speed-time "$stall" "$@"
}
said() { printf '%s' "$challenge" | sed -n "s/^.*[ ,]$1=\"\([^\"]*\)\".*$/\1/p"; }
header() { tr -d '\r' | sed -n "s/^$1: *//Ip" | head -n 1; }
mkdir -p layers download/blobs/sha256 login
[ -e login/curl ] || : >login/curl
log_in() {
  case $challenge in
    [Bb]earer*)
      token=$(ask --config login/curl --get --data-urlencode "service=$(said service)" \
        --data-urlencode "scope=$(said scope)" --url "$(said realm)" | tr -d '\n' |
        sed -n 's/^.*"\(access_\)\{0,1\}token" *: *"\([^"]*\)".*$/\2/p')
      printf 'header = "Authorization: Bearer %s"\n' "$token" ;;
    [Bb]asic*) cat login/curl ;;
  esac >login/allowed
}
)sh";

// The arguments are digests.
constexpr char layers_script[] = R"sh(
for digest; do
  name=${digest#sha256:}
  [ ! -e "download/blobs/sha256/$name" ] || continue
  challenge=$(ask --head "$url$digest" | header www-authenticate)
  log_in
  ask --config login/allowed --fail --continue-at - --output "layers/$name" "$url$digest" || exit
  if [ "$(sha256sum <"layers/$name")" != "$name  -" ]; then
    rm "layers/$name"
    exit 1
  fi
  mv "layers/$name" "download/blobs/sha256/$name"
done
)sh";

// The arguments print the manifest.
constexpr char digest_script[] = R"sh(
oci=application/vnd.oci.image docker=application/vnd.docker.distribution.manifest
accept="Accept: $oci.manifest.v1+json, $oci.index.v1+json, $docker.v2+json, $docker.list.v2+json"
# Only skopeo follows the mirrors and other rules of registries.conf.
if ! grep -Rqs '^[^#]*\[ *registr' /etc/containers/registries.conf* \
    "$HOME"/.config/containers/registries.conf* "${CONTAINERS_REGISTRIES_CONF:-/dev/null}"; then
  answer=$(ask --head --header "$accept" "$url")
  challenge=$(printf %s "$answer" | header www-authenticate)
  if [ -n "$challenge" ]; then
    log_in
    answer=$(ask --config login/allowed --head --header "$accept" "$url")
  fi
  printf %s "$answer" | header docker-content-digest | grep '^sha256:' && exit
fi 2>/dev/null
setpriv --pdeathsig=KILL -- "$@" >manifest && echo "sha256:$(sha256sum <manifest | head -c 64)"
)sh";

// `route`: below the image's repository.
std::vector<std::string> curl_program(const char* script, const ImageReference& image,
                                      const std::string& route, Duration stall_timeout) {
  const std::string host = image.host == "docker.io" ? "registry-1.docker.io" : image.host;
  // "docker://HOST/PATH"
  const std::string path = image.repository.substr(
      image.repository.find(image.host) + std::min(image.host.size(), image.repository.size()));
  return {"/bin/sh", "-c", std::string(curl_prelude) + script,
          std::string(image.plain_http ? "http" : "https") + "://" + host + "/v2" + path + route,
          std::to_string(std::max<std::int64_t>(stall_timeout.seconds(), 1))};
}

struct KnownFailure {
  const char* said;
  const char* why;  // nullptr: what was said
  bool passes;
  bool needs_login = false;
};

constexpr std::array known_failures = {
    KnownFailure{"no space left on device", "the disk of the agent is full", false},
    KnownFailure{"disk quota exceeded", "the disk of the agent is full", false},
    KnownFailure{"manifest unknown",
                 "the registry has no image of that name and tag (manifest unknown)", false},
    KnownFailure{"name unknown", "the registry has no image of that name (name unknown)", false},
    KnownFailure{
        "toomanyrequests",
        "the registry's rate limit was reached; credentials may raise it (toomanyrequests)", false,
        true},
    KnownFailure{"unauthorized",
                 "the registry requires valid credentials, or has no such image (unauthorized)",
                 false, true},
    KnownFailure{"access to the resource is denied",
                 "the registry denies access with these credentials, or has no such image (denied)",
                 false, true},
    KnownFailure{"server gave HTTP response to HTTPS client",
                 "the registry has no certificate (it uses plain HTTP); "
                 "/etc/containers/registries.conf of the agent can allow that with insecure = true",
                 false},
    KnownFailure{"certificate signed by unknown authority",
                 "the registry's certificate is signed by an unknown CA; put the CA's certificate "
                 "in /etc/docker/certs.d/HOST/ca.crt",
                 false},
    KnownFailure{"Source image rejected", nullptr, false},
    KnownFailure{"no image found in", "it has no variant for this machine's processor", false},
    KnownFailure{"no such host", "the name of the registry's host is not known (no such host)",
                 false},
    KnownFailure{"connection refused",
                 "nothing listens at the registry's address (connection refused)", true},
    KnownFailure{"deadline exceeded", "the registry does not answer", true},
    KnownFailure{"i/o timeout", "the registry does not answer", true},
    KnownFailure{"handshake timeout", "the registry does not answer", true},
    KnownFailure{"EOF", "the connection to the registry was lost", true},
    KnownFailure{"connection reset", "the connection to the registry was lost", true},
    KnownFailure{"broken pipe", "the connection to the registry was lost", true},
    KnownFailure{"stream error", "the connection to the registry was lost", true},
};

}  // namespace

std::vector<std::string> layers_program(const ImageReference& image,
                                        const std::vector<std::string>& digests,
                                        Duration stall_timeout) {
  std::vector<std::string> argv = curl_program(layers_script, image, "/blobs/", stall_timeout);
  std::ranges::copy_if(digests, std::back_inserter(argv), is_sha256_digest);  // they name files
  return argv;
}

std::vector<std::string> digest_program(const ImageReference& image,
                                        const std::vector<std::string>& print_manifest) {
  const std::size_t at = image.name.find('@');
  const std::string version =
      image.name.substr((at == std::string::npos ? image.name.rfind(':') : at) + 1);
  std::vector<std::string> argv =
      curl_program(digest_script, image, "/manifests/" + version, Duration::seconds(5));
  argv.append_range(print_manifest);
  return argv;
}

bool passes(int curl_code) {
  // No connection, a part of the file, no answer in time, and what ends a connection. Not a name
  // that does not resolve: skopeo may know a mirror.
  constexpr std::array codes = {7, 16, 18, 28, 35, 52, 55, 56, 92};
  return std::ranges::contains(codes, curl_code);
}

PullFailure pull_failure(const std::string& said) {
  for (const KnownFailure& known : known_failures) {
    if (said.contains(known.said)) {
      return {known.why == nullptr ? without_secrets(said) : known.why, known.passes,
              known.needs_login};
    }
  }
  return {without_secrets(said), true};  // only what is known to last is not tried again
}

std::string without_secrets(const std::string& text) {
  std::string made;
  std::size_t begin = 0;
  while (begin < text.size()) {
    const std::size_t scheme = text.find("://", begin);
    if (scheme == std::string::npos) {
      break;
    }
    const std::size_t start = scheme + 3;
    const std::size_t end = std::min(text.find_first_of(" \"'\\\n\t", start), text.size());
    const std::string uri = text.substr(start, end - start);
    const std::size_t host_end = std::min(uri.find_first_of("/?#"), uri.size());
    const std::size_t at = uri.rfind('@', host_end);
    const std::size_t host = at == std::string::npos ? 0 : at + 1;
    const std::size_t query = std::min(uri.find_first_of("?#"), uri.size());
    made += text.substr(begin, start - begin) + uri.substr(host, query - host);
    made += query < uri.size() ? "?..." : "";
    begin = end;
  }
  return made + text.substr(std::min(begin, text.size()));
}

}  // namespace synod::containerizer
