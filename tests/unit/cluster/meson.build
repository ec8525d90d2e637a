cluster_test_units = custom_target(command: unify, output: units.format('cluster_test').split(),
  input: files('disruptions_test.cpp', 'graph_cost_test.cpp', 'graph_facts_test.cpp', 'graph_reading_test.cpp',
    'graph_scaling_test.cpp', 'pause_orders_test.cpp', 'pending_pods_test.cpp', 'pool_inventory_test.cpp',
    'gpu_node_test.cpp', 'node_plan_test.cpp', 'node_survey_test.cpp', 'removal_order_test.cpp'))
cluster_test = executable('cluster_test', cluster_test_units,
  include_directories: include_directories('../..'), dependencies: [cluster_dep, wire_tools_dep, test_dep])
test('cluster', cluster_test, suite: 'unit')
