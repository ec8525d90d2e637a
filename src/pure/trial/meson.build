trial_units = custom_target(command: unify, output: units.format('trial').split(),
  input: files('course.cpp', 'demand.cpp', 'dispatched_fleet.cpp', 'fleet_bounds.cpp', 'foresight.cpp', 'hpa.cpp', 'measured_engine.cpp', 'pass_fit.cpp',
    'recording.cpp', 'reported_requests.cpp', 'schedule.cpp', 'score_card.cpp', 'trial.cpp', 'ttft_overhead.cpp'))
trial_lib = static_library('trial', trial_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, sim_dep, plan_dep, profile_dep, eigen_dep])
trial_dep = declare_dependency(link_with: trial_lib, include_directories: pure, dependencies: [core_dep, sim_dep, plan_dep, profile_dep])
