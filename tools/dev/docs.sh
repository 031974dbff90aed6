# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev docs: the documents as a site. ./dev reads this file.

command_docs() {
  (($# == 0)) || wrong_use "docs takes no arguments, not '$1'"
  need "$packages_site"
  tools/site/build.py build/site || fail "the site has the problems above"
}
