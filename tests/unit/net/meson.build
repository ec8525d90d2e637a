# Real sockets on free ports of the loopback; no test waits for a clock but for a time-out of its own of 0.1 s.
net_test = executable('net_test', files('access_test.cpp', 'damaged_message_test.cpp', 'etcd_json_test.cpp',
    'etcd_options_test.cpp', 'http_client_stream_test.cpp', 'http_client_test.cpp',
    'http_server_hostile_test.cpp', 'http_server_stream_test.cpp', 'http_server_test.cpp', 'kube_client_test.cpp', 'request_reader_test.cpp',
    'kube_session_test.cpp', 'response_reader_test.cpp', 'retry_test.cpp', 'router_test.cpp', 'tls_test.cpp', 'url_test.cpp'),
  include_directories: include_directories('..', '../..'), dependencies: [net_dep, test_dep])
test('net', net_test, suite: 'unit', timeout: 120)
# These need a real etcd, which each case starts for itself: half a second.
net_etcd_test = executable('net_etcd_test', files('etcd_client_test.cpp', 'etcd_lease_test.cpp', 'etcd_watch_test.cpp'),
  include_directories: include_directories('..', '../..'), dependencies: [net_dep, test_dep])
test('net etcd', net_etcd_test, suite: 'integration', timeout: 180)
