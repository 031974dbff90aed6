# cmake -DOUTPUT=<file> -P embed_page.cmake: joins the files in page/ into one page, and writes the C++ source that
# page.hpp declares.

# Returns the form in which a Content-Security-Policy names a text: its SHA-256 in base64.
function(policy_source result text)
  set(alphabet ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/)
  string(SHA256 hex "${text}")
  set(encoded "")
  foreach(start RANGE 0 63 3)
    string(SUBSTRING "${hex}00" ${start} 3 bits)
    foreach(shift IN ITEMS 6 0)
      math(EXPR index "(0x${bits} >> ${shift}) & 63")
      string(SUBSTRING "${alphabet}" ${index} 1 digit)
      string(APPEND encoded "${digit}")
    endforeach()
  endforeach()
  string(SUBSTRING "${encoded}" 0 43 encoded)
  set(${result} "'sha256-${encoded}='" PARENT_SCOPE)
endfunction()

file(READ "${CMAKE_CURRENT_LIST_DIR}/page/page.html" page)
file(READ "${CMAKE_CURRENT_LIST_DIR}/page/page.css" style)
file(READ "${CMAKE_CURRENT_LIST_DIR}/page/page.js" script)
policy_source(style_source "${style}")
policy_source(script_source "${script}")
string(REPLACE "<style></style>" "<style>${style}</style>" page "${page}")
string(REPLACE "<script></script>" "<script>${script}</script>" page "${page}")

file(WRITE "${OUTPUT}" "#include \"admin/http/page.hpp\"

std::string_view artillery::admin::http::page_text() noexcept {
  return R\"page(${page})page\";
}

std::string_view artillery::admin::http::page_policy() noexcept {
  return \"default-src 'none'; script-src ${script_source}; style-src ${style_source}; connect-src 'self'; \"
         \"img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \"
         \"require-trusted-types-for 'script'\";
}
")
