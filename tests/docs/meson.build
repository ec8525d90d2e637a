docs_env = {'DYNAPLAN': dynaplan.full_path(), 'MAKE_RECORDING': make_recording.full_path()}
test('shown commands', find_program('python3'), args: [files('commands_test.py')], suite: 'program', timeout: 600,
  depends: [dynaplan, make_recording], env: docs_env)
test('first steps', find_program('python3'), args: [files('first_steps_test.py')], suite: 'program', timeout: 300,
  depends: dynaplan, env: docs_env)
test('troubleshooting page', find_program('python3'), args: [files('troubleshooting_test.py')], suite: 'program', timeout: 60,
  depends: dynaplan, env: docs_env)
test('worked decision', find_program('python3'), args: [files('worked_decision_test.py')], suite: 'program', timeout: 120,
  depends: dynaplan, env: docs_env)
test('links', find_program('python3'), args: [files('links_test.py')], suite: 'program', timeout: 120)
