explain_units = custom_target(command: unify, output: units.format('explain').split(),
  input: files('batch_text.cpp', 'condition.cpp', 'explanation.cpp', 'margin_text.cpp', 'model_conditions.cpp', 'pod_conditions.cpp',
    'pool_text.cpp', 'range_text.cpp', 'reason_text.cpp', 'schedule_text.cpp',
    'summary_text.cpp', 'trial_text.cpp'))
explain_lib = static_library('explain', explain_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, wire_dep])
explain_dep = declare_dependency(link_with: explain_lib, include_directories: pure, dependencies: [core_dep, wire_dep])
