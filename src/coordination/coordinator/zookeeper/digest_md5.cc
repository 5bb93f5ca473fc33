#include "coordination/coordinator/zookeeper/digest_md5.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>

namespace synod::coordinator {
namespace {

// ZooKeeper's clients ask for the service "zookeeper" at this "host", whatever server it is.
constexpr std::string_view digest_realm = "zk-sasl-md5";
constexpr std::string_view digest_uri = "zookeeper/zk-sasl-md5";
constexpr std::size_t response_size_bytes_max = 4096;

// "" where the library may not do MD5: then no response fits.
std::string md5(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) != 1) {
    return "";
  }
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string md5_hex(std::string_view bytes) { return to_hex(md5(bytes)); }

// key=value or key="value", with commas between; nullopt: it is none, or a key comes twice.
std::optional<std::map<std::string, std::string>> parse_directives(std::string_view text) {
  std::map<std::string, std::string> all;
  std::size_t at = 0;
  const auto skip = [&](std::string_view what) {
    at = std::min(text.find_first_not_of(what, at), text.size());
  };
  for (skip(" ,\t"); at < text.size(); skip(" ,\t")) {
    const std::size_t equals = text.find('=', at);
    if (equals == std::string_view::npos) {
      return std::nullopt;
    }
    const std::string key(text.substr(at, equals - at));
    std::string value;
    at = equals + 1;
    if (at < text.size() && text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at) {
        at += text[at] == '\\' && at + 1 < text.size() ? 1 : 0;
        value += text[at];
      }
      if (at++ >= text.size()) {
        return std::nullopt;
      }
    } else {
      const std::size_t end = std::min(text.find(',', at), text.size());
      value = text.substr(at, end - at);
      at = end;
    }
    if (!all.emplace(key, std::move(value)).second) {
      return std::nullopt;
    }
  }
  return all;
}

// Java hashes words that fit into ISO 8859-1 in that form, as the RFC has it; others hash UTF-8.
std::string latin1(const std::string& utf8) {
  std::string out;
  for (std::size_t i = 0; i < utf8.size(); ++i) {
    const auto lead = static_cast<unsigned char>(utf8[i]);
    if (lead < 0x80) {
      out += utf8[i];
    } else if ((lead == 0xc2 || lead == 0xc3) && i + 1 < utf8.size()) {
      const auto second = static_cast<unsigned char>(utf8[++i]);
      out += static_cast<char>(((lead & 0x03U) << 6) | (second & 0x3fU));
    } else {
      return utf8;
    }
  }
  return out;
}

bool same(std::string_view a, std::string_view b) {
  return a.size() == b.size() && !a.empty() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace

Bytes digest_challenge(std::string_view nonce) {
  return fmt::format("realm=\"{}\",nonce=\"{}\",qop=\"auth\",charset=utf-8,algorithm=md5-sess",
                     digest_realm, nonce);
}

std::string digest_value(const DigestWords& w, std::string_view a2) {
  const std::string secret = md5(w.user + ":" + w.realm + ":" + w.password);
  std::string a1 = secret + ":" + w.nonce + ":" + w.cnonce;
  if (!w.authorized.empty()) {
    a1 += ":" + w.authorized;
  }
  return secret.empty() ? ""
                        : md5_hex(fmt::format("{}:{}:{}:{}:auth:{}", md5_hex(a1), w.nonce, w.count,
                                              w.cnonce, md5_hex(a2)));
}

std::optional<DigestLogin> check_digest(ByteView response, std::string_view nonce,
                                        const std::map<std::string, std::string>& passwords) {
  if (response.size() > response_size_bytes_max) {
    return std::nullopt;
  }
  auto said = parse_directives(response);
  if (!said.has_value()) {
    return std::nullopt;
  }
  auto& s = *said;
  const std::string qop = !s.contains("qop") ? "auth" : s["qop"];
  const std::string uri = s["digest-uri"];
  const std::string user = s["username"];
  const std::string authorized = s["authzid"];
  const auto password = passwords.find(user);
  if (password == passwords.end() || s["nonce"] != nonce || s["nc"] != "00000001" ||
      qop != "auth" || uri != digest_uri || s["realm"] != digest_realm || s["cnonce"].empty() ||
      (!authorized.empty() && authorized != user)) {
    return std::nullopt;
  }
  DigestWords words{user,        s["realm"], password->second, std::string(nonce),
                    s["cnonce"], s["nc"],    authorized};
  for (const bool older : {false, true}) {
    if (older) {
      words.user = latin1(words.user);
      words.password = latin1(words.password);
    }
    if (same(digest_value(words, "AUTHENTICATE:" + uri), s["response"])) {
      return DigestLogin{user, "rspauth=" + digest_value(words, ":" + uri)};
    }
  }
  return std::nullopt;
}

}  // namespace synod::coordinator
