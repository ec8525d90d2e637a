# One binary per layer, linking only what the layer may use.
foreach layer : ['core', 'wire', 'cluster', 'engines', 'explain', 'model', 'forecast', 'profile', 'decision', 'global', 'plan', 'sim', 'trial', 'replay', 'report', 'budget', 'backtest', 'ledger',
    'estimate']
  subdir(layer)
endforeach
foreach layer : ['port', 'schedule', 'net', 'bus', 'discovery', 'traffic', 'connector', 'observe', 'runtime']
  subdir(layer)
endforeach
subdir('app')
