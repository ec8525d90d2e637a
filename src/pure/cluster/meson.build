cluster_units = custom_target(command: unify, output: units.format('cluster').split(),
  input: files('deletion_cost.cpp', 'disruptions.cpp', 'graph_cost.cpp', 'graph_facts.cpp', 'graph_reading.cpp', 'graph_scaling.cpp',
    'graph_state.cpp', 'pause_orders.cpp', 'pause_reading.cpp', 'pending_pods.cpp', 'pod_table.cpp', 'pool_inventory.cpp',
    'cluster_table.cpp', 'movable_nodes.cpp', 'node_plan.cpp', 'node_report.cpp', 'node_survey.cpp', 'pod_choice.cpp', 'removal_order.cpp', 'scale_history.cpp'))
cluster_lib = static_library('cluster', cluster_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, wire_dep])
cluster_dep = declare_dependency(link_with: cluster_lib, include_directories: pure, dependencies: [core_dep, wire_dep])
