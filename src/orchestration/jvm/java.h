// Java as a native method or an attached thread sees it: classes, messages, texts, lists.
//
// Messages of Mesos cross the border as bytes: Java's toByteArray() and parseFrom() do the rest,
// and the old messages and those of the v1 API have the same bytes.
//
// Errors   An exception of Java stays pending, and every call after it does nothing and answers
//          with nothing: so a native method asks once, at its end, whether it thrown().
// Threads  One object for one call on one thread. The classes that load() remembers serve all.
// Memory   References are local: they end with the native method, or with the Frame.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "orchestration/jvm/jni.h"
#include "platform/base/bytes.h"

namespace synod::jvm {

// Before the name of a message's class.
inline constexpr char protos[] = "org/apache/mesos/Protos$";

class Java {
 public:
  explicit Java(JNIEnv* env) : env_(*env) {}

  // Once, when the library is loaded. Threads of ours see only the system's classes, so the loader
  // that the loading thread had finds Mesos' own.
  static void load(JavaVM* vm, JNIEnv* env);
  static JavaVM& vm();

  bool thrown() const;
  // Prints what was thrown, as Java does at the end of a thread.
  void print_thrown();
  void raise(const char* exception, const std::string& message);

  // "org/apache/mesos/Scheduler".
  jclass find(const std::string& name);
  jmethodID method(jobject object, const char* name, const char* signature);
  jobject call(jobject object, const char* name, const char* signature,
               const std::vector<jvalue>& arguments = {});
  void call_void(jobject object, const char* name, const char* signature,
                 const std::vector<jvalue>& arguments);

  // Fields that an older jar has not: nothing, or `otherwise`.
  jobject field(jobject object, const char* name, const char* signature);
  bool flag(jobject object, const char* name, bool otherwise);
  jlong number(jobject object, const char* name);
  void set_number(jobject object, const char* name, jlong value);

  // Of a message: its bytes. A null throws a NullPointerException.
  Bytes message(jobject object);
  Bytes bytes(jbyteArray array);
  std::string text(jstring string);
  // Java's collections, object by object.
  void each(jobject collection, const std::function<void(jobject)>& use);

  // `type` as in Protos: "Offer".
  jobject make_message(const std::string& type, ByteView bytes);
  jbyteArray make_bytes(ByteView bytes);
  jstring make_text(std::string_view text);
  jobject make_list(const std::vector<jobject>& objects);
  // Protos.Status.
  jobject make_status(jint number);

  jobject make(const char* type, const char* signature, const std::vector<jvalue>& arguments);
  void drop(jobject reference);

  JNIEnv& env() { return env_; }

 private:
  jstring name_of_utf8();
  // What a static method with one argument answers, an object of its own class.
  jobject make_by(const std::string& type, const char* name, const std::string& parameters,
                  jvalue argument);
  // Nothing, and a NullPointerException, where there is no object.
  bool is_there(jobject object);

  JNIEnv& env_;
};

// Local references of a thread that never returns to Java.
class Frame {
 public:
  explicit Frame(JNIEnv& env) : env_(env) { env_.call<jint>(EnvPlace::PushLocalFrame, jint{64}); }
  ~Frame() { env_.call<jobject>(EnvPlace::PopLocalFrame, jobject{}); }
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

 private:
  JNIEnv& env_;
};

}  // namespace synod::jvm
