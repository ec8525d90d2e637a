test('slurm example', find_program('python3'), suite: ['long', 'long-slurm'], timeout: 1200, depends: [dynaplan],
  args: ['-B', files('slurm_test.py')], env: {'DYNAPLAN': dynaplan.full_path()})
