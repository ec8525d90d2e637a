test('llama.cpp loop', find_program('python3'), suite: ['long', 'long-routers'], timeout: 1800, is_parallel: false, depends: [dynaplan],
  args: [files('loop_test.py')], env: {'DYNAPLAN': dynaplan.full_path()})
