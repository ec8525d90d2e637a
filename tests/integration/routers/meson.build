foreach cases, suite : {'Presets': 'integration', 'Long': ['long', 'long-routers']}
  test('routers ' + cases.to_lower(), find_program('python3'), suite: suite, timeout: 900, depends: [dynaplan],
    args: ['-B', files('routers_test.py'), cases], env: {'DYNAPLAN': dynaplan.full_path()})
endforeach
