#include "server/node/ca_record.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "server/config/expiry.h"

namespace synod::cli {
namespace {

constexpr std::int64_t lifetime_s_min = 15;
constexpr std::int64_t lifetime_s_max = std::int64_t{366} * 86'400;

Error bad_change(const std::string& why) { return {ErrorCode::invalid_argument, why}; }

Bytes intermediate_cipher_key(const std::string& login) {
  return access::hmac_sha256(login, "intermediate CA");
}

// The CA certificates of the text, each once.
std::string merged_authorities(const std::string& pem, const std::set<std::string>& retired) {
  std::string merged;
  for (const auto& one : latest_of_each_key(machine::certificates_in(pem))) {
    if (one.is_authority && !retired.contains(one.key_id) &&
        !one.name.starts_with(cluster_ca_prefix)) {
      merged += one.pem;
    }
  }
  return merged;
}

Status set_intermediate(CaRecord* record, const json::Value& change, const CaContext& context) {
  const auto chain = machine::certificates_in(std::string(change["intermediate"].as_string()));
  const std::string key(change["key"].as_string());
  if (chain.size() < 2 || !chain.front().is_authority ||
      !chain.front().name.starts_with(cluster_ca_prefix)) {
    return bad_change("intermediate must be a cluster CA's certificate, followed by its root's");
  }
  const std::string& certificate = chain.front().pem;
  if (!machine::is_signed_by(certificate, "", machine::sign_text(key, "").value_or(""))) {
    return bad_change("the key does not belong to the intermediate CA");
  }
  for (const std::string& roots : {context.trusted, chain[1].pem}) {
    if (const Status known = machine::verify_chain(certificate, roots); !known.ok()) {
      return bad_change("this is not the CA that the cluster trusts (" + known.error().message +
                        "): name the directory in which its certificates were created");
    }
  }
  const std::int64_t usual =
      record->lifetime_s != 0 ? record->lifetime_s : std::int64_t{30} * 86'400;
  record->lifetime_s = change["lifetime_s"].as_int(usual);
  if (record->lifetime_s < lifetime_s_min || record->lifetime_s > lifetime_s_max) {
    return bad_change("the lifetime must be between 15 seconds and 366 days");
  }
  record->intermediate = certificate;
  record->encrypted_key =
      access::encrypted(intermediate_cipher_key(context.login), context.nonce, certificate, key);
  record->trust.retired.erase(chain[1].key_id);
  record->trust.roots =
      merged_authorities(record->trust.roots + chain[1].pem, record->trust.retired);
  return {};
}

Status add_root(CaRecord* record, const std::string& pem) {
  const auto roots = machine::certificates_in(pem);
  if (roots.size() != 1 || !roots.front().is_root) {
    return bad_change("trust must be the certificate of one root CA");
  }
  record->trust.retired.erase(roots.front().key_id);
  record->trust.roots = merged_authorities(record->trust.roots + pem, record->trust.retired);
  return {};
}

Status retire_root(CaRecord* record, const std::string& key_id) {
  record->trust.retired.insert(key_id);
  record->trust.roots = merged_authorities(record->trust.roots, record->trust.retired);
  return machine::verify_chain(record->intermediate, record->trust.roots).ok()
             ? Status()
             : bad_change("this CA has signed the intermediate CA that is in use");
}

Status revoke_name(CaRecord* record, const std::string& name, WallTime now) {
  constexpr std::size_t common_name_size_max = 64;
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  if (name.empty() || name.size() > common_name_size_max || name.front() == ' ' ||
      name.back() == ' ' || std::ranges::any_of(name, is_control)) {
    return bad_change("revoke must be the common name of a certificate");
  }
  record->trust.revoked[name] = now.millis / 1000;
  return {};
}

}  // namespace

json::Value trust_to_json(const Trust& trust) {
  json::Value revoked = json::Value::object();
  for (const auto& [name, second] : trust.revoked) {
    revoked.append_member(name, second);
  }
  return json::Value::object(
      {{"revision", trust.revision},
       {"roots", trust.roots},
       {"retired", json::Value::Array(trust.retired.begin(), trust.retired.end())},
       {"revoked", std::move(revoked)}});
}

Trust trust_from_json(const json::Value& json) {
  Trust trust;
  trust.revision = json["revision"].as_int();
  trust.roots = json["roots"].as_string();
  for (const json::Value& id : json["retired"].items()) {
    trust.retired.emplace(id.as_string());
  }
  for (const auto& [name, second] : json["revoked"].members()) {
    trust.revoked[name] = second.as_int();
  }
  return trust;
}

std::string encode_ca_record(const CaRecord& record) {
  return json::to_string(trust_to_json(record.trust)
                             .set("format", 1)
                             .set("intermediate", record.intermediate)
                             .set("key", access::to_base64url(record.encrypted_key))
                             .set("lifetime_s", record.lifetime_s));
}

Result<CaRecord> decode_ca_record(const std::string& text) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "the record of the cluster's CA has an unknown format"};
  }
  return CaRecord{trust_from_json(json), std::string(json["intermediate"].as_string()),
                  access::from_base64url(json["key"].as_string()).value_or(""),
                  json["lifetime_s"].as_int()};
}

Result<CaRecord> changed_ca_record(CaRecord record, const json::Value& change,
                                   const CaContext& context) {
  const auto text = [&change](const char* name) { return std::string(change[name].as_string()); };
  if (change.find("intermediate") != nullptr) {
    SYNOD_TRY(set_intermediate(&record, change, context));
  } else if (!machine::verify_chain(record.intermediate, context.trusted).ok()) {
    return Error{ErrorCode::busy,
                 "the masters do not manage this cluster's certificates yet. In the CA's "
                 "directory: synod tls auto"};
  } else if (change.find("trust") != nullptr) {
    SYNOD_TRY(add_root(&record, text("trust")));
  } else if (change.find("retire") != nullptr) {
    SYNOD_TRY(retire_root(&record, text("retire")));
  } else {
    SYNOD_TRY(revoke_name(&record, text("revoke"), context.now));
  }
  ++record.trust.revision;
  return record;
}

Result<machine::Identity> issuer_of(const CaRecord& record, const std::string& login) {
  auto key =
      access::decrypted(intermediate_cipher_key(login), record.intermediate, record.encrypted_key);
  if (!key) {
    return Error{ErrorCode::permission_denied,
                 "the password of the cluster state has changed: run synod tls auto again"};
  }
  return machine::Identity{record.intermediate, *std::move(key)};
}

Result<std::string> issue_node_certificate(const CaRecord& record, const std::string& login,
                                           const std::string& name, const std::string& host,
                                           const std::string& public_key) {
  SYNOD_TRY_ASSIGN(const machine::Identity issuer, issuer_of(record, login));
  SYNOD_TRY_ASSIGN(const machine::Identity model,
                   machine::make_certificate(issuer, {.name = name, .hosts = {host}}));
  SYNOD_TRY_ASSIGN(
      const std::string certificate,
      machine::renew_certificate(issuer, model.certificate, public_key, record.lifetime_s));
  return certificate + record.intermediate + record.trust.roots +
         machine::revocation_lines(record.trust.revoked);
}

bool is_renewal_due(const CaRecord& record, const machine::CertificateFacts& certificate,
                    WallTime now) {
  const auto issuer = machine::certificates_in(record.intermediate);
  return !issuer.empty() &&
         (certificate.issuer != issuer.front().name ||
          now.millis - certificate.issued.millis >= record.lifetime_s * 1000 / 3);
}

Result<std::string> updated_node_file(const std::string& file, const Trust& trust,
                                      const std::optional<machine::Identity>& renewed) {
  machine::Identity own = renewed.value_or(machine::Identity{"", machine::private_key_in(file)});
  if (!renewed) {
    const auto all = machine::certificates_in(file);
    const std::string signature = machine::sign_text(own.key, "").value_or("");
    const auto leaf = std::ranges::find_if(
        all, [&](const auto& one) { return machine::is_signed_by(one.pem, "", signature); });
    for (const machine::CertificateFacts& one : all) {
      own.certificate += one.name.starts_with(cluster_ca_prefix) ? one.pem : "";
    }
    own.certificate.insert(0, leaf == all.end() ? "" : leaf->pem);
  }
  if (!machine::is_signed_by(own.certificate, "", machine::sign_text(own.key, "").value_or(""))) {
    return bad_change("it is not a PEM file with an unencrypted key and its certificate");
  }
  const std::string authorities = merged_authorities(file + "\n" + trust.roots, trust.retired);
  if (const Status valid = machine::verify_chain(own.certificate, authorities); !valid.ok()) {
    return with_context("its certificate would not be valid", valid.error());
  }
  // A cluster that was restored from a backup knows fewer of them.
  const machine::Revocations revoked =
      machine::revocations_in(file + "\n" + machine::revocation_lines(trust.revoked));
  return own.key + own.certificate + authorities + machine::revocation_lines(revoked);
}

}  // namespace synod::cli
