# Pure code sees this include root and nothing of src/edge. Each layer names the layers below it and its own packages.
pure = include_directories('.')
# Sanitizer builds are unoptimized to compile quickly, except for the layers in which simulations and fits spend their time.
numeric_options = get_option('b_sanitize').contains('address') ? ['optimization=1'] : []
subdir('core')
subdir('wire')
subdir('model')
subdir('forecast')
subdir('profile')
subdir('decision')
subdir('global')
subdir('backtest')
subdir('plan')
subdir('budget')
subdir('sim')
subdir('trial')
subdir('replay')
subdir('report')
subdir('usage')
