dynamo_args = [files('run.py'), dynaplan, '--out', meson.project_build_root() / 'dynamo']
test('dynamo loop', find_program('python3'), suite: 'integration', timeout: 300, priority: 150, depends: [dynaplan], args: dynamo_args)
# These judge latency, so no other test runs beside them.
foreach half : ['1', '2']
  test('dynamo 1.6.1, half ' + half, find_program('python3'), suite: ['long', 'long-dynamo-' + half], timeout: 3600, is_parallel: false,
    depends: [dynaplan], args: dynamo_args + ['--long', '--dynamo', '1.6.1', '--half', half, '--jobs', '4'])
endforeach
foreach version, part : {'1.5.1': 'old', '1.9.0.dev20270107': 'nightly'}
  test('dynamo ' + version, find_program('python3'), suite: ['long', 'long-dynamo-' + part], timeout: 3600, is_parallel: false, depends: [dynaplan],
    args: dynamo_args + ['--long', '--dynamo', version, '--jobs', '4'])
endforeach
test('planner comparison', find_program('python3'), suite: 'program', timeout: 120, depends: [dynaplan],
  args: [files('comparison_test.py'), 'Report', 'Cache'], env: {'DYNAPLAN': dynaplan.full_path()})
test('planner comparison replay', find_program('python3'), suite: ['long', 'long-dynamo-old'], timeout: 1800, depends: [dynaplan],
  args: [files('comparison_test.py'), 'Replay'], env: {'DYNAPLAN': dynaplan.full_path()})
test('dynamo tutorial', find_program('python3'), suite: ['long', 'long-dynamo-1'], timeout: 1200, is_parallel: false, depends: [dynaplan],
  args: ['-B', files('tutorial_test.py'), meson.project_build_root() / 'dynamo/tutorial'], env: {'DYNAPLAN': dynaplan.full_path()})
