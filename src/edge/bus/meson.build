bus_uses = [core_dep, wire_dep, port_dep, boost_dep, zmq_dep, nats_dep, openssl_dep, dependency('threads')]
bus_lib = static_library('bus',
  files('broker_plane.cpp', 'engine_hop.cpp', 'event_intake.cpp', 'event_plane.cpp', 'event_publisher.cpp', 'fpm_intake.cpp',
    'link_table.cpp', 'nats_adapter.cpp', 'nats_key.cpp', 'nats_library.cpp', 'nats_link.cpp', 'nats_options.cpp',
    'nats_publisher.cpp', 'nats_reader.cpp', 'nats_session.cpp', 'role_subscribers.cpp', 'sub_socket.cpp', 'worker_name.cpp',
    'zmq_outlet.cpp', 'zmq_publisher.cpp', 'zmq_subscriber.cpp'),
  include_directories: edge, implicit_include_directories: false, dependencies: bus_uses)
bus_dep = declare_dependency(link_with: bus_lib, include_directories: edge, dependencies: bus_uses)
