# These judge latency, so no other test runs beside them.
test('sglang', find_program('python3'), suite: ['long', 'long-sglang'], timeout: 2400, is_parallel: false, depends: [dynaplan],
  args: [files('run.py'), dynaplan, '--out', meson.project_build_root() / 'sglang', '--long', '--jobs', '4'])
