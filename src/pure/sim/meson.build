sim_units = custom_target(command: unify, output: units.format('sim').split(),
  input: files('arrivals.cpp', 'binned_time.cpp', 'config.cpp', 'dialect.cpp', 'engine.cpp', 'fleet.cpp',
    'fleet_replicas.cpp', 'fleet_requests.cpp', 'latencies.cpp', 'pass_time.cpp', 'recorded_passes.cpp', 'request_list.cpp', 'scores.cpp',
    'traffic_log.cpp'))
sim_lib = static_library('sim', sim_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep])
sim_dep = declare_dependency(link_with: sim_lib, include_directories: pure, dependencies: [core_dep])
