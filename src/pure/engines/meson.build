engines_units = custom_target(command: unify, output: units.format('engines').split(),
  input: files('engine_context.cpp', 'engine_counters.cpp', 'engine_departures.cpp', 'engine_losses.cpp', 'engine_outcomes.cpp',
    'engine_reader.cpp', 'engine_window.cpp', 'prefix_reuse.cpp'))
engines_lib = static_library('engines', engines_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, wire_dep])
engines_dep = declare_dependency(link_with: engines_lib, include_directories: pure, dependencies: [core_dep, wire_dep])
