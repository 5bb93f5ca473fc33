// Files that ZooKeeper compressed (zookeeper.snapshot.compression.method).
//
// Errors  corrupt; too_large: more than `size_max` bytes.
// Purity  Pure.
#pragma once

#include <cstddef>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::zkdata {

Result<Bytes> gunzip(ByteView file, std::size_t size_max);
// The stream framing of snappy-java.
Result<Bytes> unsnap(ByteView file, std::size_t size_max);

}  // namespace synod::zkdata
