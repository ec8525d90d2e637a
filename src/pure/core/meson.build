core_units = custom_target(command: unify, output: units.format('core').split(),
  input: files('algorithm_choice.cpp', 'archive.cpp', 'config.cpp', 'event.cpp', 'fields/config_field_name.cpp',
    'fields/config_field_rules.cpp', 'fields/config_field_set.cpp', 'fields/config_field_value.cpp', 'fields/planner_fields.cpp',
    'fields/policy_fields.cpp', 'fields/pool_fields.cpp', 'fields/removed_settings.cpp', 'policy.cpp', 'pools.cpp', 'reasons.cpp', 'role.cpp', 'scale_request.cpp',
    'stages.cpp', 'printable.cpp', 'duration.cpp', 'edit_distance.cpp'))
core_lib = static_library('core', core_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [expected_dep])
core_dep = declare_dependency(link_with: core_lib, include_directories: pure, dependencies: [expected_dep])
