# The checks that new_files.py applies. Disabled:
# - easily-swappable-parameters reports almost every function that takes two numbers.
# - optin.performance.Padding asks to order members by size, also in structs that exist only once.
# Each check walks all library headers in every unit, so these costly ones are off too:
# - GCC's warnings cover stringview-nullptr, suspicious-semicolon and multiple-statement-macro.
# - assert-side-effect, suspicious-string-compare and not-null-terminated-result are about assert and C strings.
# - reserved-identifier checks only names, and is the slowest of all.
Checks: >
  -*,
  bugprone-*,
  performance-*,
  clang-analyzer-*,
  -bugprone-assert-side-effect,
  -bugprone-easily-swappable-parameters,
  -bugprone-multiple-statement-macro,
  -bugprone-not-null-terminated-result,
  -bugprone-reserved-identifier,
  -bugprone-stringview-nullptr,
  -bugprone-suspicious-semicolon,
  -bugprone-suspicious-string-compare,
  -clang-analyzer-optin.performance.Padding
CheckOptions:
  # The compiler's -Wconversion already covers conversions from integer to floating point.
  - key: bugprone-narrowing-conversions.WarnOnIntegerToFloatingPointNarrowingConversion
    value: false
