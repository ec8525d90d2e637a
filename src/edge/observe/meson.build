# The report's page as texts of the program: its parts, and the plot library that tools/setup fetches.
page_parts_src = custom_target('page_parts', output: 'page_parts.cpp', depfile: 'page_parts.d',
  depend_files: files('page/embed.py'),
  command: [find_program('python3'), files('page/embed.py'), meson.current_source_dir() / 'page',
    meson.project_build_root() / 'npm' / 'node_modules', '@OUTPUT@', '@DEPFILE@'])
observe_units = custom_target(command: unify, output: units.format('observe').split(),
  input: files('exposition.cpp', 'journal/journal_folder.cpp', 'journal/journal_worker.cpp', 'journal/newest_checkpoint.cpp',
    'journal/segment_names.cpp', 'journal/segment_writer.cpp', 'report_page.cpp'))
observe_lib = static_library('observe', observe_units, page_parts_src,
  include_directories: edge, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, port_dep, boost_dep, prometheus_dep, dependency('threads')])
observe_dep = declare_dependency(link_with: observe_lib, include_directories: edge,
  dependencies: [core_dep, wire_dep, port_dep, prometheus_dep, dependency('threads')])
