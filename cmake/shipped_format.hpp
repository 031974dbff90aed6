// The last of each set of precompiled headers (ArtilleryTargets.cmake).
//
// <chrono> includes <format>, and so each translation unit instantiates the code of std::format, even if it never calls
// it. That takes half a second. libstdc++ contains this code already, but declares so only for C++20.
#pragma once

#include <chrono>

// The names are internal, so another release may have others.
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
extern template _Sink_iter<wchar_t> __do_vformat_to<wchar_t, 1>(_Sink_iter<wchar_t>, wstring_view, wformat_context&);
}  // namespace std::__format
#endif
