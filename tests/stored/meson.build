test('stored_test', find_program('python3'), args: [files('stored_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 300)
