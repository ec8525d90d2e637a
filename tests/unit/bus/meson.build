# Real sockets and servers on free ports of the loopback.
bus_test_units = custom_target(command: unify, output: units.format('bus_test').split(),
  input: files('message_losses_test.cpp', 'nats/nats_adapter_test.cpp', 'nats/nats_credentials_test.cpp', 'nats/nats_options_test.cpp',
    'nats/nats_publisher_test.cpp', 'nats/nats_tls_test.cpp', 'worker_name_test.cpp', 'zmq/broker_plane_test.cpp',
    'zmq/engine_hop_test.cpp', 'zmq/event_plane_test.cpp', 'zmq/link_table_test.cpp', 'zmq/shared_socket_test.cpp',
    'zmq/slow_names_test.cpp'))
bus_test = executable('bus_test', bus_test_units,
  include_directories: include_directories('../..'), dependencies: [bus_dep, json_dep, test_dep])
# It waits longest of the quick tests, so it starts first.
test('bus', bus_test, suite: 'unit', timeout: 120, priority: 20)
