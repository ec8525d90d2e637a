// The page of `dynaplan forecast`: what came, beside what each predictor had said.

class Trial {
  constructor(data) {
    this.data = data;
    this.time = new TimeAxis({from: 0, to: data.values.length * data.interval_s, unix_offset: null});
  }

  traces(predictor) {
    const at = (index) => this.time.x(1000 * this.data.interval_s * index);
    const told = predictor.forecasts;
    const x = told.map(([index]) => at(index));
    const line = (label, color, more) => ({
      type: 'scatter', mode: 'lines', name: label, line: {color: look.color(color), width: 1.4, ...more}, hovertemplate: '%{y:,.4~g}',
    });
    return [
      {...line('actual', 'fleet'), x: this.data.values.map((_, index) => at(index)), y: this.data.values},
      {...line('forecast', 'forecast', {dash: 'dot'}), x, y: told.map(([, middle]) => middle)},
      {...line(`p${number(100 * this.data.quantile)} forecast`, 'decode'), x, y: told.map(([, , high]) => high)},
    ];
  }
}

function drawForecast(data) {
  const trial = new Trial(data);
  document.title = 'Dynaplan forecast';
  document.querySelector('h1').textContent = 'Forecast backtest';
  document.getElementById('run').textContent = data.about;
  document.getElementById('figures').replaceChildren();
  document.getElementById('panels').replaceChildren(...data.predictors.map(({name, about}) => chartCard({id: name, title: name, about})));
  connectReset(trial.time);
  return () => {
    for (const predictor of data.predictors) drawChart(predictor.name, trial.time, trial.traces(predictor), look.layout(250), data.unit);
  };
}
