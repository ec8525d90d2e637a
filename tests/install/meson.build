install_env = {'DYNAPLAN_BUILD': meson.project_build_root(), 'MAKE_RECORDING': make_recording.full_path()}
test('install errors', find_program('python3'), args: files('errors_test.py'), suite: 'program', timeout: 60)
test('chart files', find_program('python3'), args: [files('chart_files_test.py'), dynaplan], suite: 'program', timeout: 120)
test('install contents', find_program('python3'), args: files('contents_test.py'), suite: 'integration', timeout: 180,
  env: install_env, depends: [dynaplan, command_help])
# Each makes a release build. They run one at a time, so that ccache serves the second.
foreach name : ['debian', 'prefix']
  test('install ' + name, find_program('python3'), args: files(name + '_test.py'), suite: ['long', 'long-install'], timeout: 5400,
    is_parallel: false, env: install_env, depends: make_recording)
endforeach
