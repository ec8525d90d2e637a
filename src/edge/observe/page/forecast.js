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
  document.getElementById('panels').replaceChildren(...data.predictors.map((predictor) => {
    const card = element('section', undefined, {class: 'card wide', id: predictor.name});
    card.append(element('h2', predictor.name), element('p', predictor.about), element('div', undefined, {class: 'chart', role: 'img', 'aria-label': predictor.name}));
    return card;
  }));
  const reset = document.getElementById('reset');
  trial.time.moved = (range) => { reset.hidden = !range; };
  reset.onclick = () => trial.time.zoom(null);
  return () => {
    for (const predictor of data.predictors) {
      const chart = document.querySelector(`#${predictor.name} .chart`);
      const layout = look.layout(250);
      layout.hovermode = 'x unified';
      layout.yaxis.title = {...layout.yaxis.title, text: data.unit};
      Object.assign(layout.xaxis, trial.time.layout());
      Plotly.react(chart, trial.traces(predictor), layout, config);
      if (!chart.dataset.drawn) trial.time.add(chart);
      chart.dataset.drawn = 'yes';
    }
  };
}
