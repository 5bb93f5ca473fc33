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
#include <expected>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <ranges>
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

// <chrono> and <ostream> instantiate all of std::format, which costs every unit a second. Synod
// formats with fmt. libstdc++ makes these declarations itself, but only for C++20.
#if _GLIBCXX_RELEASE == 16
extern template std::__format::_Sink_iter<char> std::__format::__do_vformat_to<char, 1>(
    std::__format::_Sink_iter<char>, std::string_view, std::format_context&);
extern template std::__format::_Sink_iter<wchar_t> std::__format::__do_vformat_to<wchar_t, 1>(
    std::__format::_Sink_iter<wchar_t>, std::wstring_view, std::wformat_context&);
#endif
