port_lib = static_library('port', files('posix_disk.cpp', 'worker_pool.cpp'), include_directories: edge, implicit_include_directories: false,
  dependencies: [core_dep, decision_dep])
port_dep = declare_dependency(link_with: port_lib, include_directories: edge, dependencies: [core_dep, decision_dep])
