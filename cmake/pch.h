// Standard headers that most translation units include anyway; compiled once. Files still include
// what they use: `./dev lint --headers` compiles every header alone, without this one.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <compare>
#include <cstdint>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#ifdef SYNOD_PRECOMPILE_PLATFORM
#include "platform_pch.h"
#endif
