liveness_dep = declare_dependency(dependencies: [runtime_dep], link_with: static_library('liveness', 'run.cpp', dependencies: [runtime_dep]))
