test('stored_test', find_program('python3'), args: [files('stored_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 300)
test('pipeline_11_test', find_program('python3'), args: [files('pipeline_11_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 300)
test('pipeline_13_test', find_program('python3'), args: [files('pipeline_13_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 120)
test('pipeline_15_test', find_program('python3'), args: [files('pipeline_15_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 120)
test('stored ledger and pause', find_program('python3'), args: [files('ledger_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 120)
test('release_0_4_0_test', find_program('python3'), args: [files('release_0_4_0_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 120)
test('release_0_5_0_test', find_program('python3'), args: [files('release_0_5_0_test.py'), dynaplan], depends: dynaplan,
  suite: 'integration', timeout: 300)
foreach version : ['0.6.0', '0.7.0']
  test('stored by ' + version, find_program('python3'), args: [files('release_test.py'), dynaplan, version], depends: dynaplan,
    suite: 'integration', timeout: 600)
endforeach
