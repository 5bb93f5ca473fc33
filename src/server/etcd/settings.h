// The values of etcd's flags, from arguments, ETCD_* variables or a configuration file.
//
// As in etcd, an argument takes precedence over its variable, and a file replaces both.
//
// Errors  Nothing fails at once: problems are collected, so that one start reports all of them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/http/client.h"

namespace synod::cli {

class EtcdSettings {
 public:
  EtcdSettings(const std::vector<std::string>& arguments,
               const std::map<std::string, std::string>& environment);

  // Empty if it is not set. Precondition of all: `flag` is in listed_etcd_flags().
  std::string text(const std::string& flag) const;
  bool is_on(const std::string& flag) const { return text(flag) == "true"; }
  // An item that is no URL of HTTP is a problem, and is left out.
  std::vector<http::Url> urls(const std::string& flag);
  // As it was given: "--name", "ETCD_NAME" or "etcd.yml:3: name".
  std::string source(const std::string& flag) const;

  std::string name() const { return text("name").empty() ? "default" : text("name"); }
  std::string directory() const { return text("data-dir"); }

  bool wants_help = false;
  std::vector<std::string> problems;
  std::vector<std::string> warnings;

 private:
  struct Given {
    std::string name;  // of the flag
    std::string value;
    std::string source;
  };

  std::vector<Given> read_arguments(const std::vector<std::string>& arguments);
  std::vector<Given> read_variables(const std::map<std::string, std::string>& environment);
  std::vector<Given> read_file(const std::string& path);
  void take(const std::map<std::string, Given>& all);
  void take_value(const std::string& flag, Given given);

  std::map<std::string, Given> values_;
};

}  // namespace synod::cli
