# The checks that new_files.py applies. Disabled:
# - easily-swappable-parameters reports almost every function that takes two numbers.
# - optin.performance.Padding asks to order members by size, also in structs that exist only once.
Checks: >
  -*,
  bugprone-*,
  performance-*,
  clang-analyzer-*,
  -bugprone-easily-swappable-parameters,
  -clang-analyzer-optin.performance.Padding
CheckOptions:
  # The compiler's -Wconversion already covers conversions from integer to floating point.
  - key: bugprone-narrowing-conversions.WarnOnIntegerToFloatingPointNarrowingConversion
    value: false
