# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev docs: the documents as a site. ./dev reads this file.

command_docs() {
  [[ -z "$*" || "$*" == --generate ]] || wrong_use "docs takes --generate or nothing, not '$*'"
  if (($# == 1)); then
    ./dev build quick artillery artillery_pages example_sqlite
    tools/site/reference.py write build/quick || fail "the reference pages were not generated; see above"
  fi
  need "$packages_site" "$packages_site_colours"
  tools/site/build.py build/site || fail "the site has the problems above"
}
