#include "coordination/coordinator/config/logins.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "platform/base/saved_text.h"

namespace synod::coordinator {
namespace {

constexpr std::string_view punctuation = "{};=";

struct Token {
  enum class Kind { end, word, quoted, mark } kind = Kind::end;
  std::string text;
};

class LoginReader {
 public:
  explicit LoginReader(std::string_view text) : rest_(text) {}

  Error error(const std::string& what) const {
    return {ErrorCode::invalid_argument, fmt::format("line {}: {}", line_, what)};
  }

  Result<Token> next() {
    skip();
    if (rest_.empty()) {
      return Token{};
    }
    if (rest_.front() == '"') {
      return quoted();
    }
    if (punctuation.contains(rest_.front())) {
      return Token{Token::Kind::mark, take(1)};
    }
    const auto ends = [](char c) {
      return c == '"' || static_cast<unsigned char>(c) <= ' ' || punctuation.contains(c);
    };
    const auto end = std::find_if(rest_.begin(), rest_.end(), ends);
    return Token{Token::Kind::word, take(static_cast<std::size_t>(end - rest_.begin()))};
  }

  // The next token must be this one.
  Status expect(std::string_view mark) {
    SYNOD_TRY_ASSIGN(const Token token, next());
    return token.kind == Token::Kind::mark && token.text == mark
               ? Status()
               : Status(
                     error(fmt::format("expected {}, found {}", mark,
                                       token.text.empty() ? "the end of the file" : token.text)));
  }

 private:
  std::string take(std::size_t size) {
    std::string text(rest_.substr(0, size));
    line_ += static_cast<int>(std::count(text.begin(), text.end(), '\n'));
    rest_.remove_prefix(text.size());
    return text;
  }

  // Blanks and remarks.
  void skip() {
    for (;;) {
      const auto first = std::find_if(rest_.begin(), rest_.end(),
                                      [](char c) { return static_cast<unsigned char>(c) > ' '; });
      take(static_cast<std::size_t>(first - rest_.begin()));
      if (rest_.starts_with("//") || rest_.starts_with('#')) {
        take(std::min(rest_.find('\n'), rest_.size()));
      } else if (rest_.starts_with("/*")) {
        const std::size_t end = rest_.find("*/", 2);
        take(end == std::string_view::npos ? rest_.size() : end + 2);
      } else {
        return;
      }
    }
  }

  Result<Token> quoted() {
    std::string text;
    for (std::size_t i = 1; i < rest_.size() && rest_[i] != '\n'; ++i) {
      if (rest_[i] == '"') {
        take(i + 1);
        return Token{Token::Kind::quoted, std::move(text)};
      }
      i += rest_[i] == '\\' && i + 1 < rest_.size() ? 1 : 0;
      text += rest_[i];
    }
    return error("unterminated quotation mark");
  }

  std::string_view rest_;
  int line_ = 1;
};

constexpr std::string_view digest_module = "org.apache.zookeeper.server.auth.DigestLoginModule";
constexpr std::string_view kerberos_module = "com.sun.security.auth.module.Krb5LoginModule";

using LoginOptions = std::map<std::string, std::string>;

// Of one module, behind its class; up to its ';'.
Result<LoginOptions> read_options(LoginReader& reader) {
  LoginOptions options;
  SYNOD_TRY(reader.next());  // required, sufficient: there is one module
  for (;;) {
    SYNOD_TRY_ASSIGN(const Token name, reader.next());
    if (name.kind == Token::Kind::mark && name.text == ";") {
      return options;
    }
    if (name.kind != Token::Kind::word) {
      return reader.error("expected NAME=\"VALUE\", such as user_ann=\"her password\", or ;");
    }
    SYNOD_TRY(reader.expect("="));
    SYNOD_TRY_ASSIGN(const Token value, reader.next());
    if (value.kind != Token::Kind::word && value.kind != Token::Kind::quoted) {
      return reader.error(name.text + " has no value");
    }
    if (value.text.contains("${")) {
      return reader.error(name.text + ": Java system properties are not supported");
    }
    options[name.text] = value.text;
  }
}

void take_users(const LoginOptions& options, Logins& users) {
  constexpr std::string_view user = "user_";
  for (const auto& [name, value] : options) {
    if (name.starts_with(user)) {
      users[name.substr(user.size())] = value;
    }
  }
}

// Those that only say how a client or a person gets a ticket mean nothing to a server with a key.
Status take_key(const LoginReader& reader, const LoginOptions& options, KerberosKey& key) {
  constexpr std::string_view without_effect[] = {
      "storeKey",  "doNotPrompt",  "debug",        "renewTGT",  "refreshKrb5Config", "isInitiator",
      "clearPass", "useFirstPass", "tryFirstPass", "storePass", "serviceName"};
  bool uses_keytab = false;
  for (const auto& [name, value] : options) {
    if (name == "keyTab") {
      key.keytab = value.starts_with("file:") ? value.substr(5) : value;
    } else if (name == "principal") {
      key.principal = value;
    } else if (name == "useKeyTab") {
      uses_keytab = value == "true";
    } else if (name == "useTicketCache" && value == "true") {
      return reader.error("useTicketCache=true: a server needs its own key, from a keytab");
    } else if (name != "useTicketCache" &&
               std::find(std::begin(without_effect), std::end(without_effect), name) ==
                   std::end(without_effect)) {
      return reader.error(name + " is not supported here");
    }
  }
  if (!uses_keytab || key.keytab.empty() || key.principal.empty()) {
    return reader.error(
        "a server logs in by useKeyTab=true, keyTab=\"FILE\" and principal=\"zookeeper/HOST\"");
  }
  return {};
}

Result<LoginSection> read_section(LoginReader& reader, bool wanted) {
  LoginSection section;
  SYNOD_TRY(reader.expect("{"));
  for (;;) {
    SYNOD_TRY_ASSIGN(const Token module, reader.next());
    if (module.kind == Token::Kind::mark && module.text == "}") {
      SYNOD_TRY(reader.expect(";"));
      return section;
    }
    if (module.kind != Token::Kind::word) {
      return reader.error("expected a login module or }");
    }
    if (wanted && module.text != digest_module && module.text != kerberos_module) {
      return reader.error(
          fmt::format("{} is not supported: {} is, with users and passwords, and {}", module.text,
                      digest_module, kerberos_module));
    }
    SYNOD_TRY_ASSIGN(const LoginOptions options, read_options(reader));
    if (wanted && module.text == kerberos_module) {
      SYNOD_TRY(take_key(reader, options, section.kerberos));
    } else {
      take_users(options, section.users);
    }
  }
}

}  // namespace

Result<LoginSection> parse_logins(std::string_view saved, std::string_view section) {
  const std::string text = to_utf8(saved);
  LoginReader reader(text);
  for (;;) {
    SYNOD_TRY_ASSIGN(const Token name, reader.next());
    if (name.kind == Token::Kind::end) {
      return Error{ErrorCode::invalid_argument, fmt::format("section {} is missing", section)};
    }
    if (name.kind == Token::Kind::mark) {
      return reader.error("expected the name of a section, found " + name.text);
    }
    const bool wanted = name.text == section;
    SYNOD_TRY_ASSIGN(LoginSection logins, read_section(reader, wanted));
    if (wanted) {
      return logins;
    }
  }
}

}  // namespace synod::coordinator
