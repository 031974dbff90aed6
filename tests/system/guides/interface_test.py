#!/usr/bin/python3
"""Plants names in small headers, and checks which of them the reference of the interface reports."""

import pathlib
import re
import shutil
import sys
import tempfile
import unittest

SITE = pathlib.Path(__file__).resolve().parents[3] / "tools/site"
sys.path.insert(0, str(SITE))
import interface  # noqa: E402

DOCUMENTED = """
/// A module.
namespace artillery {
namespace detail { struct hidden { int field; }; }
namespace call_detail { void start(); }
/// A class.
class shop {
public:
  shop(const shop&) = delete;
  friend bool operator==(const shop&, const shop&) = default;
  /// @name A section
  /// Its text is no comment for its members.
  /// @{

  /// A function.
  void open();
  // in a section
  /// @}

  /// @{
  /// Two functions.
  int first();
  int second();
  /// @}
  // in a class

  /// An enumeration.
  enum class state {
    open,  ///< a value
    // in an enumeration
  };

private:
  friend class owner;
  struct secret { int field; };
  int size_;
};
// in a namespace
}
// in a file
"""


def problems_of(header):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        shutil.copytree(SITE, root / "tools/site")
        (root / "tools/site/interface.dox").write_text("")  # it links to the real headers
        (root / "include").mkdir()
        (root / "include/shop.hpp").write_text(header)
        return interface.build(root, root / "output")


class Interface(unittest.TestCase):
    def test_private_names_and_details_need_no_comment(self):
        self.assertEqual(problems_of(DOCUMENTED), [])

    def test_each_kind_of_public_name_needs_a_comment(self):
        header = (DOCUMENTED
                  .replace("// in a section", "void close();")
                  .replace("// in a class", "int price;\nvoid open(int hours);\nprotected:\nvoid count();\npublic:")
                  .replace("// in an enumeration", "closed")
                  .replace("// in a namespace", "struct cart {};\nusing id = int;\nnamespace more { void call(); }")
                  .replace("// in a file", "#define LIMIT 1\nint c_function(void);"))
        found = [re.sub(r"^include/shop.hpp:\d+: (artillery::)?| is public and has no comment.*", "", each)
                 for each in problems_of(header)]
        self.assertCountEqual(found, ["shop::close", "shop::price", "shop::open", "shop::count", "shop::state::closed",
                                      "cart", "id", "more", "more::call", "LIMIT", "c_function"])

    def test_a_link_to_an_unknown_name_is_reported(self):
        (problem,) = problems_of(DOCUMENTED.replace("A function.", "See @ref absent."))
        self.assertIn("absent", problem)


if __name__ == "__main__":
    if not shutil.which("doxygen"):
        print("skipped: this machine has no Doxygen (Debian: apt-get install doxygen)")
        sys.exit(77)
    unittest.main()
