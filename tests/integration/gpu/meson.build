python = find_program('python3')
test('gpu trial parts', python, suite: 'program', args: ['-B', files('parts_test.py')])
test('gpu trial', python, suite: 'integration', timeout: 600, depends: [dynaplan], args: ['-B', files('trial_test.py'), dynaplan])
test('gpu rehearsal', python, suite: ['long', 'long-gpu'], timeout: 3600, is_parallel: false, depends: [dynaplan],
  args: ['-B', files('rehearsal_test.py'), dynaplan, meson.project_build_root() / 'gpu-rehearsal'])
