# Pictures are kept in build/pictures.
test('report in a browser', find_program('python3'), suite: 'integration', timeout: 600, depends: [dynaplan, make_journal, make_recording],
  args: [files('report_test.py'), dynaplan, make_journal, make_recording, meson.project_build_root() / 'pictures'])
test('dashboard in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: [dynaplan, live_load],
  args: [files('dashboard_test.py'), dynaplan, live_load, meson.project_build_root() / 'pictures'])
test('outcomes in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('outcomes_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('pools in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('pools_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('overview in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('overview_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('nodes in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('nodes_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('history in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('history_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('targets in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('targets_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('engines in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('engines_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('first screen in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: [dynaplan, make_recording],
  args: [files('first_screen_test.py'), dynaplan, make_recording, meson.project_build_root() / 'pictures'])
test('on call in a browser', find_program('python3'), suite: 'integration', timeout: 900, depends: dynaplan,
  args: [files('on_call_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
test('estimate in a browser', find_program('python3'), suite: 'integration', timeout: 300, depends: dynaplan,
  args: [files('estimate_test.py'), dynaplan, meson.project_build_root() / 'pictures'])
