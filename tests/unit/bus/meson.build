# Real sockets and servers on free ports of the loopback.
bus_test = executable('bus_test',
  files('broker_plane_test.cpp', 'engine_hop_test.cpp', 'event_plane_test.cpp', 'link_table_test.cpp',
    'nats_adapter_test.cpp', 'nats_credentials_test.cpp', 'nats_options_test.cpp', 'nats_publisher_test.cpp', 'nats_tls_test.cpp',
    'shared_socket_test.cpp', 'slow_names_test.cpp', 'worker_name_test.cpp'),
  include_directories: include_directories('../..'), dependencies: [bus_dep, json_dep, test_dep])
test('bus', bus_test, suite: 'unit', timeout: 120)
