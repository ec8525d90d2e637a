# Reports all missing dependencies in one message, and downloads the plot library that the program embeds.
prepared = run_command(files('setup'), '--prepare', meson.project_build_root(), check: false,
  env: {'CXX': ' '.join(cxx.cmd_array() + get_option('cpp_args'))})
if prepared.returncode() != 0
  error(prepared.stderr().strip())
endif
