# What `meson install` installs in addition to the program.
command_help = custom_target('command_help', input: ['command_help.py', 'completion.bash.in'], output: ['dynaplan.1', 'dynaplan'],
  command: [find_program('python3'), '@INPUT@', dynaplan, '@OUTPUT@'],
  install: true, install_dir: [get_option('mandir') / 'man1', get_option('datadir') / 'bash-completion/completions'])
alias_target('installed-files', dynaplan, command_help)

# The documentation keeps the layout of the repository, so that relative links work.
doc_dir = get_option('datadir') / 'doc/dynaplan'
foreach name : ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'THIRD_PARTY_NOTICES.txt']
  install_data(meson.project_source_root() / name, install_dir: doc_dir)
endforeach
foreach name : ['docs', 'proto', 'tools/deploy', 'tools/monitoring']
  install_subdir(meson.project_source_root() / name, install_dir: doc_dir / name, strip_directory: true)
endforeach
foreach name : ['tests/scenario', 'tests/stored']
  install_data(meson.project_source_root() / name / 'README.md', install_dir: doc_dir / name)
endforeach
