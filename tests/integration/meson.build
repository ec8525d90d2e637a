# With real servers, which the tests start for themselves on free ports; where one is not installed its tests say so and pass,
# or fail under CI=true.
subdir('dynamo')
subdir('etcd')
subdir('gpu')
subdir('kubernetes')
subdir('llama')
subdir('routers')
subdir('sglang')
subdir('slurm')
subdir('virtual')
subdir('vllm')
test('nursery', find_program('python3'), suite: 'program', timeout: 60, args: ['-B', files('nursery_test.py')])
