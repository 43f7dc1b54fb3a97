# cpack reads this file once for each kind of package. The tarball has what `cmake --install` installs.
if(CPACK_GENERATOR STREQUAL "DEB")
  list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build_folder)
  set(CPACK_INSTALL_CMAKE_PROJECTS "${build_folder};orrery;common;/" "${build_folder};orrery;debian;/")
endif()
