// Whether jni.h agrees with a JDK's.
#include "orchestration/jvm/jni.h"

#include <gtest/gtest.h>

#if __has_include(<jni.h>)
#include <jni.h>

namespace synod::jvm {
namespace {

#define SYNOD_AT(table, place) (offsetof(table, place) / sizeof(void*))
#define SYNOD_ENV(place) \
  EXPECT_EQ(static_cast<std::size_t>(EnvPlace::place), SYNOD_AT(JNINativeInterface_, place))
#define SYNOD_VM(place) \
  EXPECT_EQ(static_cast<std::size_t>(VmPlace::place), SYNOD_AT(JNIInvokeInterface_, place))

TEST(Jni, places_are_those_of_a_jdk) {
  SYNOD_ENV(FindClass);
  SYNOD_ENV(ThrowNew);
  SYNOD_ENV(ExceptionDescribe);
  SYNOD_ENV(ExceptionClear);
  SYNOD_ENV(PushLocalFrame);
  SYNOD_ENV(PopLocalFrame);
  SYNOD_ENV(NewGlobalRef);
  SYNOD_ENV(DeleteLocalRef);
  SYNOD_ENV(NewLocalRef);
  SYNOD_ENV(NewObjectA);
  SYNOD_ENV(GetObjectClass);
  SYNOD_ENV(GetMethodID);
  SYNOD_ENV(CallObjectMethodA);
  SYNOD_ENV(CallBooleanMethodA);
  SYNOD_ENV(CallVoidMethodA);
  SYNOD_ENV(GetFieldID);
  SYNOD_ENV(GetObjectField);
  SYNOD_ENV(GetBooleanField);
  SYNOD_ENV(GetLongField);
  SYNOD_ENV(SetLongField);
  SYNOD_ENV(GetStaticMethodID);
  SYNOD_ENV(CallStaticObjectMethodA);
  SYNOD_ENV(GetStaticFieldID);
  SYNOD_ENV(SetStaticBooleanField);
  SYNOD_ENV(NewStringUTF);
  SYNOD_ENV(GetArrayLength);
  SYNOD_ENV(NewByteArray);
  SYNOD_ENV(GetByteArrayRegion);
  SYNOD_ENV(SetByteArrayRegion);
  SYNOD_ENV(NewWeakGlobalRef);
  SYNOD_ENV(DeleteWeakGlobalRef);
  SYNOD_ENV(ExceptionCheck);
  SYNOD_VM(DetachCurrentThread);
  SYNOD_VM(GetEnv);
  SYNOD_VM(AttachCurrentThreadAsDaemon);
  EXPECT_EQ(jni_version, JNI_VERSION_1_6);
  EXPECT_EQ(sizeof(jvalue), sizeof(::jvalue));
}

}  // namespace
}  // namespace synod::jvm
#endif
