// The part of the Java Native Interface that we call.
//
// Our own, so that the build wants no JDK: a thread's environment is a table of functions, and the
// specification gives each a fixed place ("Linkage: Index 6 in the JNIEnv interface function
// table"). jni_test.cc compares these places with a JDK's jni.h where there is one.
//
// Source   Java Native Interface Specification, chapters 4 and 5.
#pragma once

#include <cstddef>
#include <cstdint>

namespace synod::jvm {

using jboolean = std::uint8_t;
using jint = std::int32_t;
using jlong = std::int64_t;

class JavaObject;  // never seen whole
using jobject = JavaObject*;
using jclass = jobject;
using jstring = jobject;
using jbyteArray = jobject;
using jmethodID = struct JavaMethod*;
using jfieldID = struct JavaField*;

union jvalue {
  jboolean z;
  jint i;
  jlong j;
  jobject l;
};

inline constexpr jint jni_version = 0x00010006;
inline constexpr jint jni_ok = 0;
inline constexpr jint jni_error = -1;

// Places in the table of a JNIEnv.
enum class EnvPlace : std::size_t {
  FindClass = 6,
  ThrowNew = 14,
  ExceptionDescribe = 16,
  ExceptionClear = 17,
  PushLocalFrame = 19,
  PopLocalFrame = 20,
  NewGlobalRef = 21,
  DeleteLocalRef = 23,
  NewLocalRef = 25,
  NewObjectA = 30,
  GetObjectClass = 31,
  GetMethodID = 33,
  CallObjectMethodA = 36,
  CallBooleanMethodA = 39,
  CallVoidMethodA = 63,
  GetFieldID = 94,
  GetObjectField = 95,
  GetBooleanField = 96,
  GetLongField = 101,
  SetLongField = 110,
  GetStaticMethodID = 113,
  CallStaticObjectMethodA = 116,
  GetStaticFieldID = 144,
  SetStaticBooleanField = 155,
  NewStringUTF = 167,
  GetArrayLength = 171,
  NewByteArray = 176,
  GetByteArrayRegion = 200,
  SetByteArrayRegion = 208,
  NewWeakGlobalRef = 226,
  DeleteWeakGlobalRef = 227,
  ExceptionCheck = 228,
};

// Places in the table of a JavaVM.
enum class VmPlace : std::size_t {
  DetachCurrentThread = 5,
  GetEnv = 6,
  AttachCurrentThreadAsDaemon = 7,
};

// A JNIEnv or a JavaVM, as the machine's code sees it.
template <typename Place>
struct Table {
  void* const* functions;

  template <typename Answer, typename... Arguments>
  Answer call(Place place, Arguments... arguments) {
    using Function = Answer (*)(Table*, Arguments...);
    return reinterpret_cast<Function>(functions[static_cast<std::size_t>(place)])(this,
                                                                                  arguments...);
  }
};

using JNIEnv = Table<EnvPlace>;
using JavaVM = Table<VmPlace>;

struct JavaVMAttachArgs {
  jint version;
  const char* name;  // of the thread, as Java shows it
  jobject group;
};

}  // namespace synod::jvm
