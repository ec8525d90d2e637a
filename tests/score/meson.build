# tools/score runs this program.
score_units = custom_target(command: unify, output: units.format('score').split(),
  input: files('../data/data_files.cpp', '../data/measured_engines.cpp', 'batch_loads.cpp', 'budget_loads.cpp', 'change_loads.cpp', 'curve_loads.cpp',
    'day.cpp', 'day_hpa.cpp', 'day_loads.cpp', 'load.cpp',
    'node_cluster.cpp', 'node_loads.cpp', 'recorded_loads.cpp', 'request_days.cpp', 'request_hpa.cpp', 'request_loads.cpp', 'second_week.cpp', 'seeded_loads.cpp', 'tuning.cpp'))
score_deps = [unattended_dep, cluster_dep, liveness_dep, engines_dep, zlib_dep, fmt_dep, paths_dep, dependency('threads')]
score_lib = static_library('score', score_units, include_directories: include_directories('..'), dependencies: score_deps)
score_runs = executable('score_runs', 'main.cpp', include_directories: include_directories('..'),
  link_with: score_lib, dependencies: [score_deps, cli_dep])
# Only tools/test --ci and --suite score run this one. Meson's default MALLOC_PERTURB_ would slow it down.
test('stored scores', find_program('../../tools/score'), args: ['--check', '--program', score_runs], suite: 'score', timeout: 900, priority: 90,
  env: {'MALLOC_PERTURB_': '0'})
test('scoreboard', find_program('python3'), args: [files('score_test.py'), score_runs], suite: 'sim', timeout: 300)
