# House rules, layout, a few checks of clang-tidy, and the tools that the tests themselves stand on.
python = find_program('python3')
source_root = meson.project_source_root()
test('tidy', python, args: [source_root / 'tools' / 'tidy.py', source_root], suite: 'lint')
foreach name : ['tidy_test', 'summarise_tests_test', 'layer_tests_test', 'unity_test', 'ci_run_test']
  test(name, python, args: [files(name + '.py')], suite: 'lint')
endforeach
sample_cases = executable('sample_cases', 'sample_cases.cpp', dependencies: test_dep)
test('skipped_cases_test', python, args: [files('skipped_cases_test.py'), sample_cases], suite: 'lint', timeout: 120)
test('long_parts_test', python, args: [files('long_parts_test.py'), meson.project_build_root()], suite: 'lint')
test('clang_format', python, args: [files('clang_checks.py'), source_root], suite: 'lint')
# Checks for the files that exempt_files.txt does not list. clang-tidy also applies a few to all of src/pure.
foreach tool : ['flake8', 'mypy', 'shellcheck', 'eslint']
  test('new files ' + tool, python, args: [files('new_files.py'), '--tool', tool, '--build', meson.project_build_root()],
    suite: 'lint', timeout: 1800, priority: 100)
endforeach
# tools/test leaves this one out unless a suite is named. It uses every core, and Meson shows a test's output as it comes only if it runs alone.
# Meson's default MALLOC_PERTURB_ overwrites every allocation, which costs clang-tidy about a tenth of its time.
test('new files clang-tidy', python, args: [files('new_files.py'), '--tool', 'clang-tidy', '--build', meson.project_build_root()],
  suite: ['lint', 'clang-tidy'], timeout: 1800, priority: -100, is_parallel: false, verbose: true, env: {'MALLOC_PERTURB_': '0'})
test('new_files_test', python, args: [files('new_files_test.py'), meson.project_build_root()], suite: 'lint', timeout: 300)
