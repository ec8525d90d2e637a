# run.py discovers the modules that need a cluster, and starts one control plane for them all.
# The era nodes runs alone, because it expects exact counts from closed loops in real time.
foreach era : ['april', 'august', 'plain', 'controllers', 'nodes', 'karpenter']
  test('kubernetes ' + era, find_program('python3'),
    suite: era in ['august', 'nodes'] ? 'integration' : ['integration', 'long', 'long-kubernetes'],
    timeout: era in ['controllers', 'karpenter'] ? 3600 : 1500, priority: 200, depends: [dynaplan],
    is_parallel: era != 'nodes', args: [files('run.py'), dynaplan, '--era', era])
endforeach
# image_test makes a release build.
test('kubernetes long', find_program('python3'), suite: ['long', 'long-kubernetes-slow'], timeout: 5400, depends: [dynaplan],
  args: [files('run.py'), dynaplan, '--long'])
