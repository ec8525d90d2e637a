test('kubernetes image_test', find_program('python3'), suite: 'integration', args: [files('image_test.py')])
# run.py discovers the modules that need a cluster, and starts one control plane for them all.
foreach era : ['april', 'august', 'plain']
  test('kubernetes ' + era, find_program('python3'), suite: era == 'august' ? 'integration' : ['integration', 'long'],
    timeout: 1500, priority: 200, depends: [dynaplan],
    args: [files('run.py'), dynaplan, '--era', era])
endforeach
test('kubernetes long', find_program('python3'), suite: 'long', timeout: 3000, depends: [dynaplan],
  args: [files('run.py'), dynaplan, '--long'])
