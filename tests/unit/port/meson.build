port_test = executable('port_test', files('posix_disk_test.cpp', 'store_port_test.cpp', 'worker_pool_test.cpp'),
  include_directories: include_directories('../..'), dependencies: [port_dep, test_dep])
test('port', port_test, suite: 'unit')
