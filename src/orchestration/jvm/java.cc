#include "orchestration/jvm/java.h"

#include <algorithm>

#include "platform/base/check.h"

namespace synod::jvm {
namespace {

// Kept for as long as the process lives: threads may use them while it ends.
JavaVM* loaded_vm = nullptr;
jobject class_loader = nullptr;  // none: that of the system

}  // namespace

void Java::load(JavaVM* vm, JNIEnv* env) {
  loaded_vm = vm;
  Java java(env);
  const jclass thread = java.find("java/lang/Thread");
  const auto current = env->call<jmethodID>(EnvPlace::GetStaticMethodID, thread, "currentThread",
                                            "()Ljava/lang/Thread;");
  if (java.thrown()) {
    return;
  }
  const jvalue none{};
  const auto self = env->call<jobject>(EnvPlace::CallStaticObjectMethodA, thread, current, &none);
  const jobject loader = java.call(self, "getContextClassLoader", "()Ljava/lang/ClassLoader;");
  if (!java.thrown() && loader != nullptr) {
    class_loader = env->call<jobject>(EnvPlace::NewGlobalRef, loader);
  }
}

JavaVM& Java::vm() {
  SYNOD_CHECK(loaded_vm != nullptr);
  return *loaded_vm;
}

bool Java::thrown() const { return env_.call<jboolean>(EnvPlace::ExceptionCheck) != 0; }

void Java::print_thrown() {
  env_.call<void>(EnvPlace::ExceptionDescribe);
  env_.call<void>(EnvPlace::ExceptionClear);
}

void Java::raise(const char* exception, const std::string& message) {
  const jclass type = find(exception);
  if (!thrown()) {
    env_.call<jint>(EnvPlace::ThrowNew, type, message.c_str());
  }
}

bool Java::is_there(jobject object) {
  if (thrown()) {
    return false;
  }
  if (object == nullptr) {
    raise("java/lang/NullPointerException", "an argument of the driver is null");
  }
  return object != nullptr;
}

jclass Java::find(const std::string& name) {
  if (thrown()) {
    return nullptr;
  }
  if (class_loader == nullptr || name.starts_with("java/")) {
    return env_.call<jclass>(EnvPlace::FindClass, name.c_str());
  }
  std::string dotted = name;
  std::replace(dotted.begin(), dotted.end(), '/', '.');
  const jvalue argument{.l = make_text(dotted)};
  return call(class_loader, "loadClass", "(Ljava/lang/String;)Ljava/lang/Class;", {argument});
}

jmethodID Java::method(jobject object, const char* name, const char* signature) {
  if (!is_there(object)) {
    return nullptr;
  }
  const auto type = env_.call<jclass>(EnvPlace::GetObjectClass, object);
  const auto found = env_.call<jmethodID>(EnvPlace::GetMethodID, type, name, signature);
  drop(type);
  return found;
}

jobject Java::call(jobject object, const char* name, const char* signature,
                   const std::vector<jvalue>& arguments) {
  const jmethodID found = method(object, name, signature);
  return found == nullptr
             ? nullptr
             : env_.call<jobject>(EnvPlace::CallObjectMethodA, object, found, arguments.data());
}

void Java::call_void(jobject object, const char* name, const char* signature,
                     const std::vector<jvalue>& arguments) {
  if (const jmethodID found = method(object, name, signature); found != nullptr) {
    env_.call<void>(EnvPlace::CallVoidMethodA, object, found, arguments.data());
  }
}

jobject Java::field(jobject object, const char* name, const char* signature) {
  if (thrown()) {
    return nullptr;
  }
  const auto type = env_.call<jclass>(EnvPlace::GetObjectClass, object);
  const auto found = env_.call<jfieldID>(EnvPlace::GetFieldID, type, name, signature);
  if (found == nullptr) {
    env_.call<void>(EnvPlace::ExceptionClear);
    return nullptr;
  }
  return env_.call<jobject>(EnvPlace::GetObjectField, object, found);
}

bool Java::flag(jobject object, const char* name, bool otherwise) {
  if (thrown()) {
    return otherwise;
  }
  const auto type = env_.call<jclass>(EnvPlace::GetObjectClass, object);
  const auto found = env_.call<jfieldID>(EnvPlace::GetFieldID, type, name, "Z");
  if (found == nullptr) {
    env_.call<void>(EnvPlace::ExceptionClear);
    return otherwise;
  }
  return env_.call<jboolean>(EnvPlace::GetBooleanField, object, found) != 0;
}

jlong Java::number(jobject object, const char* name) {
  if (thrown()) {
    return 0;
  }
  const auto type = env_.call<jclass>(EnvPlace::GetObjectClass, object);
  const auto found = env_.call<jfieldID>(EnvPlace::GetFieldID, type, name, "J");
  return found == nullptr ? 0 : env_.call<jlong>(EnvPlace::GetLongField, object, found);
}

void Java::set_number(jobject object, const char* name, jlong value) {
  if (thrown()) {
    return;
  }
  const auto type = env_.call<jclass>(EnvPlace::GetObjectClass, object);
  const auto found = env_.call<jfieldID>(EnvPlace::GetFieldID, type, name, "J");
  if (found != nullptr) {
    env_.call<void>(EnvPlace::SetLongField, object, found, value);
  }
}

Bytes Java::message(jobject object) {
  const jbyteArray array = call(object, "toByteArray", "()[B");
  const Bytes out = bytes(array);
  drop(array);
  return out;
}

Bytes Java::bytes(jbyteArray array) {
  if (!is_there(array)) {
    return {};
  }
  const auto size = env_.call<jint>(EnvPlace::GetArrayLength, array);
  Bytes out(static_cast<std::size_t>(size), '\0');
  env_.call<void>(EnvPlace::GetByteArrayRegion, array, jint{0}, size, out.data());
  return out;
}

// The interface's own functions for texts speak a dialect of UTF-8; Java itself speaks the real
// one.
std::string Java::text(jstring string) {
  const jvalue charset{.l = name_of_utf8()};
  return is_there(string) ? bytes(call(string, "getBytes", "(Ljava/lang/String;)[B", {charset}))
                          : std::string();
}

jstring Java::make_text(std::string_view text) {
  const jvalue bytes{.l = make_bytes(text)};
  const jvalue charset{.l = name_of_utf8()};
  return make("java/lang/String", "([BLjava/lang/String;)V", {bytes, charset});
}

jstring Java::name_of_utf8() {
  return thrown() ? nullptr : env_.call<jstring>(EnvPlace::NewStringUTF, "UTF-8");
}

jbyteArray Java::make_bytes(ByteView bytes) {
  const auto size = static_cast<jint>(bytes.size());
  const auto array = thrown() ? nullptr : env_.call<jbyteArray>(EnvPlace::NewByteArray, size);
  if (array != nullptr) {
    env_.call<void>(EnvPlace::SetByteArrayRegion, array, jint{0}, size, bytes.data());
  }
  return array;
}

jobject Java::make(const char* type, const char* signature, const std::vector<jvalue>& arguments) {
  const jclass found = find(type);
  if (thrown()) {
    return nullptr;
  }
  const auto constructor = env_.call<jmethodID>(EnvPlace::GetMethodID, found, "<init>", signature);
  return constructor == nullptr
             ? nullptr
             : env_.call<jobject>(EnvPlace::NewObjectA, found, constructor, arguments.data());
}

jobject Java::make_by(const std::string& type, const char* name, const std::string& parameters,
                      jvalue argument) {
  const jclass found = find(type);
  if (thrown()) {
    return nullptr;
  }
  const std::string signature = "(" + parameters + ")L" + type + ";";
  const auto maker =
      env_.call<jmethodID>(EnvPlace::GetStaticMethodID, found, name, signature.c_str());
  return maker == nullptr
             ? nullptr
             : env_.call<jobject>(EnvPlace::CallStaticObjectMethodA, found, maker, &argument);
}

jobject Java::make_message(const std::string& type, ByteView bytes) {
  const jbyteArray array = make_bytes(bytes);
  const jobject message = make_by(protos + type, "parseFrom", "[B", jvalue{.l = array});
  drop(array);
  return message;
}

jobject Java::make_status(jint number) {
  return make_by(std::string(protos) + "Status", "valueOf", "I", jvalue{.i = number});
}

jobject Java::make_list(const std::vector<jobject>& objects) {
  const jobject list = make("java/util/ArrayList", "()V", {});
  const jmethodID add = method(list, "add", "(Ljava/lang/Object;)Z");
  for (const jobject object : objects) {
    const jvalue argument{.l = object};
    if (!thrown()) {
      env_.call<jboolean>(EnvPlace::CallBooleanMethodA, list, add, &argument);
    }
  }
  return list;
}

void Java::drop(jobject reference) {
  if (reference != nullptr) {
    env_.call<void>(EnvPlace::DeleteLocalRef, reference);
  }
}

void Java::each(jobject collection, const std::function<void(jobject)>& use) {
  const jobject iterator = call(collection, "iterator", "()Ljava/util/Iterator;");
  const jmethodID has_next = method(iterator, "hasNext", "()Z");
  const jmethodID next = method(iterator, "next", "()Ljava/lang/Object;");
  const jvalue none{};
  const auto has_more = [&] {
    return !thrown() &&
           env_.call<jboolean>(EnvPlace::CallBooleanMethodA, iterator, has_next, &none) != 0 &&
           !thrown();
  };
  while (has_more()) {
    const auto object = env_.call<jobject>(EnvPlace::CallObjectMethodA, iterator, next, &none);
    if (!thrown()) {
      use(object);
      drop(object);
    }
  }
}

}  // namespace synod::jvm
