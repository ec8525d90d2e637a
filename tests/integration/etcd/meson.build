# The suite of every store, what only this one has to do, and who leads: with a coordinator on it, as the runtime wires them.
# One etcd serves most of them, and some more those that stop it.
etcd_store_test_units = custom_target(command: unify, output: units.format('etcd_store_test').split(),
  input: [store_conformance_src, files('etcd_attached_test.cpp', 'etcd_leader_test.cpp', 'etcd_outage_test.cpp', 'etcd_rows.cpp',
    'etcd_store_test.cpp')])
etcd_store_test = executable('etcd_store_test', etcd_store_test_units,
  include_directories: [include_directories('.', '../..', '../../unit'), store_conformance_inc],
  dependencies: [connector_dep, decision_dep, test_dep])
test('etcd store', etcd_store_test, suite: 'integration', timeout: 180)
