report_units = custom_target(command: unify, output: units.format('report').split(),
  input: files('collector.cpp', 'curve.cpp', 'decision_log.cpp', 'engine_curves.cpp', 'journal_run.cpp', 'model_picture.cpp',
    'engine_comparison.cpp', 'engine_comparison_json.cpp', 'role_survey.cpp',
    'page_data.cpp', 'pool_curves.cpp', 'recent_run.cpp', 'run_lines.cpp', 'run_picture.cpp', 'run_settings.cpp', 'spans.cpp'))
report_lib = static_library('report', report_units,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, explain_dep, model_dep, plan_dep, json_dep])
report_dep = declare_dependency(link_with: report_lib, include_directories: pure,
  dependencies: [core_dep, wire_dep, explain_dep, model_dep, plan_dep])
