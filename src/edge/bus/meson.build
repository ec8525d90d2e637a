bus_uses = [core_dep, wire_dep, port_dep, boost_dep, zmq_dep, nats_dep, openssl_dep, dependency('threads')]
bus_units = custom_target(command: unify, output: units.format('bus').split(),
  input: files('event_intake.cpp', 'fpm_intake.cpp', 'nats/nats_adapter.cpp', 'nats/nats_key.cpp', 'nats/nats_library.cpp',
    'nats/nats_link.cpp', 'nats/nats_options.cpp', 'nats/nats_publisher.cpp', 'nats/nats_reader.cpp', 'nats/nats_session.cpp',
    'worker_name.cpp', 'zmq/broker_plane.cpp', 'zmq/engine_hop.cpp', 'zmq/event_plane.cpp',
    'zmq/link_table.cpp', 'zmq/role_subscribers.cpp', 'zmq/sub_socket.cpp', 'zmq/zmq_publisher.cpp',
    'zmq/zmq_subscriber.cpp'))
bus_lib = static_library('bus', bus_units,
  include_directories: edge, implicit_include_directories: false, dependencies: bus_uses)
bus_dep = declare_dependency(link_with: bus_lib, include_directories: edge, dependencies: bus_uses)
