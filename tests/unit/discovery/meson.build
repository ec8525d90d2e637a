discovery_test_units = custom_target(command: unify, output: units.format('discovery_test').split(),
  input: files('allocation_test.cpp', 'file_backend_test.cpp', 'file_view_test.cpp', 'kube_backend_test.cpp',
    'roster_channel_test.cpp', 'roster_hostile_test.cpp', 'roster_test.cpp', 'roster_twin_test.cpp', 'scope_test.cpp',
    'static_list_test.cpp', 'worker_table_test.cpp'))
discovery_test = executable('discovery_test', discovery_test_units,
  include_directories: include_directories('..', '../..'), dependencies: [discovery_dep, test_dep])
test('discovery', discovery_test, suite: 'unit', timeout: 60)
# These need a real etcd, which each case starts for itself: half a second.
discovery_etcd_test = executable('discovery_etcd_test', 'etcd_backend_test.cpp',
  include_directories: include_directories('..', '../..'), dependencies: [discovery_dep, test_dep])
test('discovery etcd', discovery_etcd_test, suite: 'integration', timeout: 180)
