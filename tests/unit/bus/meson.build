# Real sockets and servers on free ports of the loopback.
bus_test = executable('bus_test',
  files('zmq/broker_plane_test.cpp', 'zmq/engine_hop_test.cpp', 'zmq/event_plane_test.cpp', 'zmq/link_table_test.cpp',
    'nats/nats_adapter_test.cpp', 'nats/nats_credentials_test.cpp', 'nats/nats_options_test.cpp', 'nats/nats_publisher_test.cpp', 'nats/nats_tls_test.cpp',
    'zmq/shared_socket_test.cpp', 'zmq/slow_names_test.cpp', 'worker_name_test.cpp'),
  include_directories: include_directories('../..'), dependencies: [bus_dep, json_dep, test_dep])
test('bus', bus_test, suite: 'unit', timeout: 120)
