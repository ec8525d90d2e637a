project('dynaplan', 'cpp',
  version: '0.7.0',
  meson_version: '>=1.0.0',
  default_options: [
    'cpp_std=c++20',
    'warning_level=3',
    'optimization=2',
    'debug=false',
    'default_library=static',
    'b_ndebug=false',
    # Programs only: position-independent archives would keep the compiler from inlining across functions.
    'b_staticpic=false',
  ])

cxx = meson.get_compiler('cpp')
add_project_arguments(
  # Decisions must not depend on how a compiler fuses or reorders arithmetic.
  ['-ffp-contract=off', '-Wconversion', '-Wno-pedantic', '-DMSGPACK_NO_BOOST'],
  language: 'cpp')
# Binutils' second linker takes half the time of its first one, but warns about each symbol of clang's sanitizers.
if not get_option('fuzzers')
  add_project_link_arguments(cxx.get_supported_link_arguments('-fuse-ld=gold'), language: 'cpp')
endif
if cxx.get_id() == 'gcc'
  # Debug information follows no variable through optimised code: that takes a fifth of the time to compile.
  add_project_arguments('-fno-var-tracking', language: 'cpp')
  # In a unit, a source file is included like a header and sees the constants of the files before it.
  add_project_arguments(['-Wshadow=local', '-Wno-subobject-linkage'], language: 'cpp')
  # GCC 12 reports false positives from inside std::variant and std::optional at -O1 and -O2.
  add_project_arguments(['-Wno-maybe-uninitialized', '-Wno-restrict', '-Wno-stringop-overflow'], language: 'cpp')
endif

subdir('tools')

expected_dep = dependency('tl_expected')
zlib_dep = dependency('zlib')
zip_dep = dependency('libzip')
simdjson_dep = dependency('simdjson', include_type: 'system')
json_dep = dependency('nlohmann_json', include_type: 'system')
msgpack_dep = dependency('msgpack', include_type: 'system')
yaml_dep = dependency('yaml-cpp', include_type: 'system')
cli_dep = dependency('CLI11', include_type: 'system')
eigen_dep = dependency('eigen3', include_type: 'system')
fmt_dep = dependency('fmt', include_type: 'system')
doctest_dep = dependency('doctest_headers')
# Header-only use: Asio, Beast, lockfree.
boost_dep = dependency('boost', version: '>=1.74', include_type: 'system')
openssl_dep = dependency('openssl')
curl_dep = dependency('libcurl', version: '>=7.88', include_type: 'system')
spdlog_dep = dependency('spdlog', include_type: 'system')
zmq_dep = [dependency('libzmq'), dependency('cppzmq', include_type: 'system')]
nats_dep = dependency('libnats', include_type: 'system')
prometheus_dep = dependency('prometheus-cpp-core', include_type: 'system')

# A target with several source files compiles them in a few units, which tools/meson_support/unity.py writes.
unify = [find_program('python3'), files('tools/meson_support/unity.py'), '@INPUT@', '--', '@OUTPUT@']
units = '@0@-1.cpp @0@-2.cpp @0@-3.cpp @0@-4.cpp @0@-5.cpp @0@-6.cpp @0@-7.cpp @0@-8.cpp @0@-9.cpp @0@-10.cpp'

subdir('src')
subdir('tools/packaging')
if get_option('tests')
  subdir('tests')
endif
