# Decides which components the target `all` builds, and sets artillery_chosen_components to them. These are also the ones
# that are installed. Any other component is built only if a target links it.

function(artillery_choose_components result)
  get_property(available GLOBAL PROPERTY ARTILLERY_COMPONENTS)
  set(needed ${ARTILLERY_COMPONENTS})
  foreach(component IN LISTS needed)
    if(NOT component IN_LIST available)
      list(JOIN available ", " names)
      message(FATAL_ERROR "ARTILLERY_COMPONENTS names '${component}', but this build has only: ${names}. An optional "
        "component needs its option, such as ARTILLERY_TLS, and its library. If that is missing, a line above says so.")
    endif()
  endforeach()
  if(NOT needed AND (PROJECT_IS_TOP_LEVEL OR ARTILLERY_INSTALL))
    set(needed ${available})
  elseif(NOT needed)
    set(needed c)  # exists only if the surrounding project has asked for it, perhaps for Python
  endif()

  # Each component comes after those that it links.
  list(REVERSE available)
  set(chosen "")
  foreach(component IN LISTS available)
    if(component IN_LIST needed)
      get_property(links GLOBAL PROPERTY ARTILLERY_COMPONENT_${component}_LINKS)
      list(APPEND needed ${links})
      list(PREPEND chosen ${component})
    else()
      set_target_properties(artillery_${component} PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
  endforeach()
  set(${result} ${chosen} PARENT_SCOPE)
endfunction()

artillery_choose_components(artillery_chosen_components)

# A surrounding project sets this for its own libraries, and can link the components into them.
if(BUILD_SHARED_LIBS AND PROJECT_IS_TOP_LEVEL)
  message(WARNING "artillery refuses BUILD_SHARED_LIBS, and builds its C++ components as static libraries: their binary "
    "interface changes with each version and with Asio. You can link them into a shared library of your own. For a "
    "shared library with a stable interface, use the component c (-DARTILLERY_C=ON).")
endif()
