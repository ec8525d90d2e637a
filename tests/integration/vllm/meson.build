vllm_args = [files('run.py'), dynaplan, '--out', meson.project_build_root() / 'vllm']
test('vllm loop', find_program('python3'), suite: 'integration', timeout: 300, priority: 150, depends: [dynaplan], args: vllm_args)
# These judge latency, so no other test runs beside them.
foreach version : ['0.33.0', '0.22.1']
  test('vllm ' + version, find_program('python3'), suite: ['long', 'long-vllm'], timeout: 3600, is_parallel: false, depends: [dynaplan],
    args: vllm_args + ['--long', '--vllm', version, '--jobs', '4'])
endforeach
