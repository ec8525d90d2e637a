connector_lease_src = files('decision_record_json.cpp', 'lease_record.cpp')
connector_lib = static_library('connector', connector_lease_src, files('decisions_file.cpp', 'etcd_commit.cpp',
    'etcd_leader.cpp', 'etcd_picture.cpp', 'etcd_store.cpp', 'file_store.cpp', 'file_store_thread.cpp',
    'lease_election.cpp', 'lease_history.cpp', 'lease_rights.cpp',
    'folder_lock.cpp', 'global_store.cpp', 'graph_book.cpp', 'kube_fleet.cpp', 'kube_graph.cpp', 'kube_graphs.cpp'),
  include_directories: edge, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, global_dep, port_dep, net_dep, boost_dep, json_dep, zlib_dep])
connector_dep = declare_dependency(link_with: connector_lib, include_directories: edge,
  dependencies: [core_dep, global_dep, port_dep, net_dep, boost_dep])
