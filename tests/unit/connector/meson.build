decision_writer = executable('decision_writer', files('../../support/decision_writer.cpp'),
  include_directories: include_directories('../..'), dependencies: [connector_dep])
# Also for the stores that need a server: compiled with rows of their own.
store_conformance_src = files('conformance/store_cases.cpp')
store_conformance_inc = include_directories('conformance')
connector_test = executable('connector_test',
  files('conformance/store_rows.cpp', 'decisions_page_test.cpp', 'etcd_page_test.cpp', 'file_process_test.cpp', 'file_store_test.cpp', 'file_store_thread_test.cpp', 'global_store_test.cpp', 'graph_book_test.cpp', 'lease_election_test.cpp',
    'kube_fleet_test.cpp', 'kube_graphs_test.cpp'), store_conformance_src,
  include_directories: [include_directories('..', '../..'), store_conformance_inc],
  cpp_args: ['-DDYNAPLAN_DECISION_WRITER="@0@"'.format(decision_writer.full_path()),
    '-DDYNAPLAN_PROTO_DIR="@0@"'.format(meson.project_source_root() / 'proto')],
  dependencies: [connector_dep, json_dep, test_dep])
test('connector', connector_test, depends: decision_writer, suite: 'unit', timeout: 60)
