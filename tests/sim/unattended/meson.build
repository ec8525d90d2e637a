# The fluid fleet and its seeded cases, for the tests of this folder and for the scoreboard.
unattended_lib_units = custom_target(command: unify, output: units.format('unattended_lib').split(),
  input: files('batch_run.cpp', 'deployment.cpp', 'disturbance.cpp', 'engines.cpp', 'finite.cpp', 'fleet.cpp', 'one_pool.cpp', 'pools.cpp',
    'recurring_case.cpp', 'recurring_rules.cpp', 'role_engines.cpp', 'rules.cpp', 'run.cpp', 'shared_case.cpp', 'shared_run.cpp'))
unattended_dep = declare_dependency(dependencies: [trial_dep, runtime_dep],
  link_with: static_library('unattended', unattended_lib_units, override_options: numeric_options, dependencies: [trial_dep, runtime_dep]))
