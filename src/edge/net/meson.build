net_credential_src = files('kube_exec_credential.cpp')
net_lib = static_library('net', net_credential_src, files('access.cpp', 'client_connection.cpp', 'etcd_answers.cpp', 'etcd_client.cpp',
    'etcd_lease.cpp', 'etcd_options.cpp', 'etcd_requests.cpp', 'etcd_watch.cpp', 'http_client.cpp', 'http_message.cpp', 'http_server.cpp',
    'http_session.cpp', 'kube_access.cpp', 'kube_client.cpp', 'kube_exec_process.cpp', 'kube_session.cpp', 'kube_watch.cpp',
    'reply.cpp', 'request_reader.cpp', 'response_reader.cpp', 'retry.cpp',
    'router.cpp', 'transport.cpp', 'url.cpp'),
  include_directories: edge, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, port_dep, boost_dep, json_dep, openssl_dep])
net_dep = declare_dependency(link_with: net_lib, include_directories: edge,
  dependencies: [core_dep, boost_dep, openssl_dep])
