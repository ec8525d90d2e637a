test('core', executable('core_test',
  files('archive_test.cpp', 'fields/config_field_test.cpp', 'config_rules_test.cpp', 'length_histogram_test.cpp', 'key_table_test.cpp', 'reading_test.cpp', 'reasons_test.cpp', 'units_test.cpp'),
  dependencies: [core_dep, test_dep]), suite: 'unit')
