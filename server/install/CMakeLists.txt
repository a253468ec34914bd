# What `make install` and `make package` put beside the server: its manual, completion and configuration, and what runs
# it as a service. Below /usr and /usr/local the configuration is in /etc and the data are in /var, where the service
# looks for them. Below any other prefix all is below the prefix, and there is no service.
include(GNUInstallDirs)
set(CONFIGURATION ${CMAKE_INSTALL_FULL_SYSCONFDIR})
set(STATE ${CMAKE_INSTALL_FULL_LOCALSTATEDIR})
string(REGEX MATCH "^/usr(/local)?/?$" IS_SYSTEM "${CMAKE_INSTALL_PREFIX}")
if(IS_SYSTEM)
  set(CONFIGURATION /etc)
  set(STATE /var)
endif()
configure_file(cartwheel.conf.in cartwheel.conf @ONLY)

add_executable(generate EXCLUDE_FROM_ALL generate.cc)
target_link_libraries(generate PRIVATE server)
add_custom_command(OUTPUT cartwheel-server.1 completion DEPENDS generate VERBATIM
  COMMAND generate manual ${CONFIGURATION}/cartwheel/cartwheel.conf ${STATE}/lib/cartwheel
    ${CMAKE_INSTALL_FULL_DOCDIR} > cartwheel-server.1
  COMMAND generate completion > completion)
add_custom_target(installable DEPENDS cartwheel-server cartwheel-server.1 completion)

set(GENERATED ${CMAKE_CURRENT_BINARY_DIR})
install(TARGETS cartwheel-server)
install(FILES ${GENERATED}/cartwheel-server.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${GENERATED}/completion DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
  RENAME cartwheel-server)
install(FILES debian/copyright ${PROJECT_SOURCE_DIR}/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
if(NOT CMAKE_INSTALL_PREFIX STREQUAL /usr)  # Debian has this text already
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
endif()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR})
foreach(file chart/files/alerts.yaml grafana.json prometheus.yaml)
  install(FILES ${PROJECT_SOURCE_DIR}/docker/${file} DESTINATION ${CMAKE_INSTALL_DATADIR}/cartwheel)
endforeach()
# A configuration that is there may have been edited.
install(CODE "
  if(EXISTS \"\$ENV{DESTDIR}${CONFIGURATION}/cartwheel/cartwheel.conf\")
    message(STATUS \"Kept: \$ENV{DESTDIR}${CONFIGURATION}/cartwheel/cartwheel.conf\")
  else()
    file(INSTALL \"${GENERATED}/cartwheel.conf\" DESTINATION \"${CONFIGURATION}/cartwheel\")
  endif()")

if(IS_SYSTEM)
  # One node, and as many as there are configurations: cartwheel@NAME reads NAME.conf.
  foreach(unit_and_names "cartwheel;cartwheel;cartwheel" "cartwheel@;%i;cartwheel-%i")
    list(GET unit_and_names 0 UNIT)
    list(GET unit_and_names 1 NAME)
    list(GET unit_and_names 2 DIRECTORY)
    configure_file(cartwheel.service.in ${UNIT}.service @ONLY)
    install(FILES ${GENERATED}/${UNIT}.service DESTINATION lib/systemd/system)
  endforeach()
  install(FILES sysusers.conf DESTINATION lib/sysusers.d RENAME cartwheel.conf)
  install(FILES logrotate DESTINATION /etc/logrotate.d RENAME cartwheel)
else()
  install(DIRECTORY DESTINATION ${STATE}/lib)
endif()
