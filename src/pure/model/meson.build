# Eigen's small matrix loops are many times slower below -O2, and the fit runs on the FPM path.
pass_fit_lib = static_library('pass_fit', files('curve_prior.cpp', 'pass_curve.cpp', 'pass_fit.cpp'),
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, eigen_dep],
  override_options: ['optimization=2'])
model_units = custom_target(command: unify, output: units.format('model').split(),
  input: files('average.cpp', 'capacity.cpp', 'engine_model.cpp', 'estimate.cpp', 'least_squares.cpp', 'moments.cpp',
    'pass_model.cpp', 'pass_store.cpp', 'regression.cpp', 'role_model.cpp', 'role_model_version_2.cpp', 'sample_store.cpp',
    'speed_watch.cpp'))
model_lib = static_library('model', model_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep])
model_dep = declare_dependency(link_with: [model_lib, pass_fit_lib], include_directories: pure, dependencies: [core_dep])
