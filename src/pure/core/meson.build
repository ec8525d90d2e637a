core_lib = static_library('core',
  files('algorithm_choice.cpp', 'stages.cpp',
        'config.cpp', 'fields/config_field_name.cpp', 'fields/config_field_rules.cpp', 'fields/config_field_set.cpp', 'fields/config_field_value.cpp',
    'effect.cpp', 'event.cpp', 'length_histogram.cpp', 'fields/planner_fields.cpp', 'policy.cpp', 'fields/policy_fields.cpp', 'reasons.cpp', 'role.cpp',
    'scale_request.cpp'),
  include_directories: pure, implicit_include_directories: false, dependencies: [expected_dep])
core_dep = declare_dependency(link_with: core_lib, include_directories: pure, dependencies: [expected_dep])
