# Checks that artillery's build tree TREE has object files of the component base, and no others.
file(GLOB_RECURSE objects RELATIVE "${TREE}" "${TREE}/src/*.o" "${TREE}/tools/*.o")
if(NOT objects)
  message(FATAL_ERROR "the check finds no object file in ${TREE}")
endif()
list(FILTER objects EXCLUDE REGEX "^src/base/")
if(objects)
  message(FATAL_ERROR "these files were compiled, though the program links only base: ${objects}")
endif()
