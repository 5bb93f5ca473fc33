#include "platform/machine/crypto/subject.h"

#include <openssl/objects.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace synod::machine {
namespace {

constexpr std::array<std::pair<int, std::string_view>, 9> java_keywords = {{
    {NID_commonName, "CN"},
    {NID_countryName, "C"},
    {NID_localityName, "L"},
    {NID_stateOrProvinceName, "ST"},
    {NID_organizationName, "O"},
    {NID_organizationalUnitName, "OU"},
    {NID_streetAddress, "STREET"},
    {NID_domainComponent, "DC"},
    {NID_userId, "UID"},
}};

bool is_text(int type) {
  return type == V_ASN1_PRINTABLESTRING || type == V_ASN1_T61STRING || type == V_ASN1_IA5STRING ||
         type == V_ASN1_GENERALSTRING || type == V_ASN1_BMPSTRING || type == V_ASN1_UTF8STRING;
}

std::string escaped(std::string_view value) {
  const auto blank = [](char c) { return c == ' ' || c == '\r'; };
  const auto first = std::find_if_not(value.begin(), value.end(), blank);
  const auto last = std::find_if_not(value.rbegin(), value.rend(), blank).base();
  std::string text;
  for (const char* at = value.begin(); at != value.end(); ++at) {
    if (*at == '\0') {
      text += "\\00";
      continue;
    }
    if (at < first || at >= last || std::string_view(",=+<>#;\"\\").find(*at) != value.npos) {
      text += '\\';
    }
    text += *at;
  }
  return text;
}

std::string der_text(const ASN1_STRING* value) {
  ASN1_TYPE type{};
  type.type = ASN1_STRING_type(value);
  type.value.asn1_string = const_cast<ASN1_STRING*>(value);
  unsigned char* der = nullptr;
  const int size = i2d_ASN1_TYPE(&type, &der);
  std::string text = "#";
  for (int i = 0; i < size; ++i) {
    constexpr char digits[] = "0123456789abcdef";
    text += digits[der[i] >> 4];
    text += digits[der[i] & 0xf];
  }
  OPENSSL_free(der);
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const int number = OBJ_obj2nid(type);
  const auto* keyword = std::find_if(java_keywords.begin(), java_keywords.end(),
                                     [&](const auto& one) { return one.first == number; });
  std::array<char, 128> dotted{};
  OBJ_obj2txt(dotted.data(), static_cast<int>(dotted.size()), type, 1);
  const bool named = keyword != java_keywords.end();
  const std::string name = named ? std::string(keyword->second) : std::string(dotted.data());
  if (!named || !is_text(ASN1_STRING_type(value))) {
    return name + "=" + der_text(value);
  }
  unsigned char* utf8 = nullptr;
  const int size = ASN1_STRING_to_UTF8(&utf8, value);
  const std::string text(reinterpret_cast<const char*>(utf8),
                         static_cast<std::size_t>(std::max(size, 0)));
  OPENSSL_free(utf8);
  return name + "=" + escaped(text);
}

}  // namespace

std::string subject_text(const X509_name_st* name) {
  std::string text;
  std::string together;  // the attributes that are one part of the name
  int set = -1;
  const auto put = [&] { text = together + (text.empty() || together.empty() ? "" : ",") + text; };
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    if (X509_NAME_ENTRY_set(entry) != set) {
      put();
      together.clear();
      set = X509_NAME_ENTRY_set(entry);
    }
    together += (together.empty() ? "" : "+") + attribute_text(entry);
  }
  put();
  return text;
}

}  // namespace synod::machine
