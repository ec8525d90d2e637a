qhull_dep = dependency('qhull_r', include_type: 'system')
profile_units = custom_target(command: unify, output: units.format('profile').split(),
  input: files('bootstrap.cpp', 'correction.cpp', 'decode_interpolator.cpp', 'delaunay.cpp', 'need.cpp',
    'prefill_interpolator.cpp', 'sizing.cpp', 'spline.cpp', 'surface.cpp', 'sweep.cpp', 'triangulation.cpp'))
profile_lib = static_library('profile', profile_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, qhull_dep])
profile_dep = declare_dependency(link_with: profile_lib, include_directories: pure, dependencies: [core_dep])
