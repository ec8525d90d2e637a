core_test_units = custom_target(command: unify, output: units.format('core_test').split(),
  input: files('archive_test.cpp', 'config_rules_test.cpp', 'fields/config_field_test.cpp', 'key_table_test.cpp',
    'reading_test.cpp', 'reasons_test.cpp', 'units_test.cpp', 'edit_distance_test.cpp', 'plural_test.cpp',
    'printable_test.cpp'))
test('core', executable('core_test', core_test_units,
  dependencies: [core_dep, test_dep]), suite: 'unit')
