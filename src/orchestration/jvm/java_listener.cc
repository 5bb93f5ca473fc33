#include "orchestration/jvm/java_listener.h"

#include <cctype>

namespace synod::jvm {
namespace {

// What a method wants to be called with, and the type that its signature has for it.
struct Given {
  jvalue value;
  std::string type;
};

struct Make {
  Java& java;

  Given operator()(const Message& message) const {
    return {jvalue{.l = java.make_message(message.type, message.bytes)},
            std::string("L") + protos + message.type + ";"};
  }
  Given operator()(const Messages& messages) const {
    std::vector<jobject> objects;
    objects.reserve(messages.all.size());
    for (const Bytes& bytes : messages.all) {
      objects.push_back(java.make_message(messages.type, bytes));
    }
    const jobject list = java.make_list(objects);
    for (const jobject object : objects) {
      java.drop(object);
    }
    return {jvalue{.l = list}, "Ljava/util/List;"};
  }
  Given operator()(const Text& text) const {
    return {jvalue{.l = java.make_text(text.text)}, "Ljava/lang/String;"};
  }
  Given operator()(const Data& data) const {
    return {jvalue{.l = java.make_bytes(data.bytes)}, "[B"};
  }
  Given operator()(std::int32_t number) const { return {jvalue{.i = number}, "I"}; }
};

std::string lower(std::string text) {
  text.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(text.front())));
  return text;
}

}  // namespace

JNIEnv* attached_env() {
  void* env = nullptr;
  Java::vm().call<jint>(VmPlace::GetEnv, &env, jni_version);
  return static_cast<JNIEnv*>(env);
}

JavaListener::JavaListener(Java& java, jobject driver, std::string kind)
    : kind_(std::move(kind)),
      driver_(java.env().call<jobject>(EnvPlace::NewWeakGlobalRef, driver)) {}

JavaListener::~JavaListener() {
  if (JNIEnv* env = attached_env(); env != nullptr) {
    env->call<void>(EnvPlace::DeleteWeakGlobalRef, driver_);
  }
}

bool JavaListener::hear(const char* method, const std::vector<Argument>& arguments) {
  JNIEnv* env = attached_env();
  if (env == nullptr) {
    return false;
  }
  const Frame frame(*env);
  Java java(env);
  // As long as the method runs nobody collects the driver.
  const auto driver = env->call<jobject>(EnvPlace::NewLocalRef, driver_);
  if (driver == nullptr) {
    return true;
  }
  const std::string type = "Lorg/apache/mesos/" + kind_;
  const jobject listener = java.field(driver, lower(kind_).c_str(), (type + ";").c_str());
  std::string signature = "(" + type + "Driver;";
  std::vector<jvalue> values{jvalue{.l = driver}};
  for (const Argument& argument : arguments) {
    Given given = std::visit(Make{java}, argument);
    values.push_back(given.value);
    signature += given.type;
  }
  java.call_void(listener, method, (signature + ")V").c_str(), values);
  if (!java.thrown()) {
    return true;
  }
  java.print_thrown();
  return false;
}

}  // namespace synod::jvm
