core_lib = static_library('core',
  files('algorithm_choice.cpp', 'stages.cpp',
        'config.cpp', 'config_field_name.cpp', 'config_field_rules.cpp', 'config_field_set.cpp', 'config_field_value.cpp',
    'effect.cpp', 'event.cpp', 'length_histogram.cpp', 'planner_fields.cpp', 'policy.cpp', 'policy_fields.cpp', 'reasons.cpp', 'role.cpp',
    'scale_request.cpp'),
  include_directories: pure, implicit_include_directories: false, dependencies: [expected_dep])
core_dep = declare_dependency(link_with: core_lib, include_directories: pure, dependencies: [expected_dep])
