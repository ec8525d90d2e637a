# A stand-in API server, which clients written by others drive: so it is not only as right as we think. And what deploy/ holds, applied to it.
foreach name : ['standin_test', 'kubectl_test', 'python_client_test', 'shown_commands_test']
  test('kubernetes ' + name, find_program('python3'), suite: 'integration', timeout: 180, args: [files(name + '.py')])
endforeach
foreach name : ['deploy_test', 'image_test']
  test('kubernetes ' + name, find_program('python3'), suite: 'integration', timeout: 180, depends: [dynaplan], args: [files(name + '.py'), dynaplan])
endforeach
# The planner itself against it; and as deploy/ has it, with that account and role.
test('kubernetes serve_test', find_program('python3'), suite: 'integration', timeout: 300, depends: [dynaplan, make_recording],
  args: [files('serve_test.py'), dynaplan, make_recording, meson.project_source_root()])
test('kubernetes deployed_test', find_program('python3'), suite: 'integration', timeout: 180, depends: [dynaplan, make_recording],
  args: [files('deployed_test.py'), dynaplan, make_recording])
# Figures are printed, never judged by time; that the decision is carried out is.
test('kubernetes loop_stall', find_program('python3'), suite: 'integration', timeout: 180, depends: [dynaplan, make_recording],
  args: [files('loop_stall.py'), dynaplan, make_recording, meson.project_source_root(), '1'])
foreach era : ['april', 'august']
  test('kubernetes ' + era, find_program('python3'), suite: 'integration', timeout: 1500, priority: 10, depends: [dynaplan],
    args: [files('run.py'), dynaplan, '--era', era])
endforeach
