#include "server/main/seccomp_filter.h"

#include <dlfcn.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <vector>

#include "orchestration/containerizer/seccomp/profiles.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/machine/posix/descriptor.h"
#include "server/config/content.h"

namespace synod::cli {
namespace {

// struct scmp_arg_cmp
struct SeccompComparison {
  unsigned index = 0;
  int op = 0;
  std::uint64_t first = 0;
  std::uint64_t second = 0;
};

// Loaded when it is needed, so that only machines with such tasks need the library.
class Libseccomp {
 public:
  bool is_loaded() const {
    return init != nullptr && release != nullptr && arch_resolve_name != nullptr &&
           arch_add != nullptr && syscall_resolve_name != nullptr && rule_add_array != nullptr &&
           export_bpf != nullptr;
  }

 private:
  template <typename Function>
  Function* find(const char* name) const {
    return handle_ == nullptr ? nullptr : reinterpret_cast<Function*>(::dlsym(handle_, name));
  }

  void* handle_ = ::dlopen("libseccomp.so.2", RTLD_NOW);

 public:
  void* (*init)(std::uint32_t) = find<void*(std::uint32_t)>("seccomp_init");
  void (*release)(void*) = find<void(void*)>("seccomp_release");
  std::uint32_t (*arch_resolve_name)(const char*) =
      find<std::uint32_t(const char*)>("seccomp_arch_resolve_name");
  int (*arch_add)(void*, std::uint32_t) = find<int(void*, std::uint32_t)>("seccomp_arch_add");
  int (*syscall_resolve_name)(const char*) = find<int(const char*)>("seccomp_syscall_resolve_name");
  using AddRule = int(void*, std::uint32_t, int, unsigned, const SeccompComparison*);
  AddRule* rule_add_array = find<AddRule>("seccomp_rule_add_array");
  int (*export_bpf)(void*, int) = find<int(void*, int)>("seccomp_export_bpf");
};

Error bad_seccomp_profile(const std::string& what) {
  return Error{ErrorCode::invalid_argument, "the seccomp profile has " + what};
}

Result<std::uint32_t> seccomp_action(const json::Value& name, const json::Value& error_number) {
  const auto number = static_cast<std::uint32_t>(error_number.as_int(EPERM)) & SECCOMP_RET_DATA;
  const std::map<std::string_view, std::uint32_t> actions = {
      {"SCMP_ACT_ALLOW", SECCOMP_RET_ALLOW},
      {"SCMP_ACT_LOG", SECCOMP_RET_LOG},
      {"SCMP_ACT_ERRNO", SECCOMP_RET_ERRNO | number},
      {"SCMP_ACT_TRACE", SECCOMP_RET_TRACE | number},
      {"SCMP_ACT_TRAP", SECCOMP_RET_TRAP},
      {"SCMP_ACT_KILL", SECCOMP_RET_KILL_THREAD},
      {"SCMP_ACT_KILL_THREAD", SECCOMP_RET_KILL_THREAD},
      {"SCMP_ACT_KILL_PROCESS", SECCOMP_RET_KILL_PROCESS}};
  const auto found = actions.find(name.as_string());
  if (found == actions.end()) {
    return bad_seccomp_profile("the unknown action " + json::to_string(name));
  }
  return found->second;
}

// The conditions of each rule that the entry stands for. As in runc, two on one argument make all
// of them alternatives.
Result<std::vector<std::vector<SeccompComparison>>> seccomp_conditions(const json::Value& args) {
  // In the order of enum scmp_compare, from 1.
  constexpr std::array<std::string_view, 7> operators = {
      "SCMP_CMP_NE", "SCMP_CMP_LT", "SCMP_CMP_LE",       "SCMP_CMP_EQ",
      "SCMP_CMP_GE", "SCMP_CMP_GT", "SCMP_CMP_MASKED_EQ"};
  std::vector<SeccompComparison> all;
  bool repeats = false;
  for (const json::Value& arg : args.items()) {
    const auto op = std::ranges::find(operators, arg["op"].as_string());
    if (op == operators.end()) {
      return bad_seccomp_profile("the unknown operator " + json::to_string(arg["op"]));
    }
    const auto index = static_cast<unsigned>(arg["index"].as_unsigned());
    repeats = repeats || std::ranges::contains(all, index, &SeccompComparison::index);
    all.push_back({index, static_cast<int>(op - operators.begin()) + 1, arg["value"].as_unsigned(),
                   arg["valueTwo"].as_unsigned()});
  }
  std::vector<std::vector<SeccompComparison>> rules;
  if (!repeats) {
    rules.push_back(all);
    return rules;
  }
  rules.reserve(all.size());
  for (const SeccompComparison& one : all) {
    rules.push_back({one});
  }
  return rules;
}

Status add_seccomp_rules(const Libseccomp& library, void* filter, const json::Value& entry,
                         std::uint32_t usual_action) {
  constexpr int unknown_call = -1;
  SYNOD_TRY_ASSIGN(const std::uint32_t action, seccomp_action(entry["action"], entry["errnoRet"]));
  SYNOD_TRY_ASSIGN(const auto rules, seccomp_conditions(entry["args"]));
  for (const json::Value& name : entry["names"].items()) {
    const int call = library.syscall_resolve_name(std::string(name.as_string()).c_str());
    if (call == unknown_call || action == usual_action) {
      continue;
    }
    for (const std::vector<SeccompComparison>& conditions : rules) {
      if (library.rule_add_array(filter, action, call, static_cast<unsigned>(conditions.size()),
                                 conditions.data()) != 0) {
        return bad_seccomp_profile("an invalid rule for " + std::string(name.as_string()));
      }
    }
  }
  return {};
}

}  // namespace

Result<std::map<std::string, std::string>> read_seccomp_profiles(const std::string& directory) {
  std::map<std::string, std::string> profiles;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename();
    if (std::error_code ignored; name.starts_with('.') || !entry.is_regular_file(ignored)) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const std::string content, read_content(entry.path()));
    profiles[name] = to_utf8(content);
    if (const auto usable = containerizer::named_seccomp_profile(profiles[name], {}, ""); !usable) {
      return with_context(name, usable.error());
    }
  }
  if (error) {
    return Error{ErrorCode::not_found, directory + ": " + error.message()};
  }
  return profiles;
}

Result<Bytes> compile_seccomp_filter(const std::string& profile) {
  const Libseccomp library;
  if (!library.is_loaded()) {
    return Error{ErrorCode::unsupported, "seccomp profiles need the package libseccomp2"};
  }
  SYNOD_TRY_ASSIGN(const json::Value parsed, json::parse(profile));
  SYNOD_TRY_ASSIGN(const std::uint32_t usual_action,
                   seccomp_action(parsed["defaultAction"], parsed["defaultErrnoRet"]));
  const std::unique_ptr<void, void (*)(void*)> filter(library.init(usual_action), library.release);
  if (filter == nullptr) {
    return bad_seccomp_profile("a default action that this kernel lacks");
  }
  for (const json::Value& architecture : parsed["architectures"].items()) {
    const std::string name = text::to_lower(architecture.as_string());
    // Fails for the machine's own, which is there already. Calls of any that is missing are fatal.
    library.arch_add(filter.get(),
                     library.arch_resolve_name(name.substr(sizeof("scmp_arch_") - 1).c_str()));
  }
  for (const json::Value& entry : parsed["syscalls"].items()) {
    SYNOD_TRY(add_seccomp_rules(library, filter.get(), entry, usual_action));
  }
  const machine::Descriptor file(::memfd_create("seccomp", MFD_CLOEXEC));
  Bytes program(1 << 16, '\0');  // twice what the kernel accepts
  const ssize_t size = file.is_open() && library.export_bpf(filter.get(), file.get()) == 0
                           ? ::pread(file.get(), program.data(), program.size(), 0)
                           : -1;
  if (size <= 0) {
    return Error{ErrorCode::io, "the seccomp profile cannot be compiled"};
  }
  program.resize(static_cast<std::size_t>(size));
  return program;
}

}  // namespace synod::cli
