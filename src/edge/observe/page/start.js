// Which page this is, and its look.

function startPage() {
  const data = JSON.parse(document.getElementById('data').textContent);
  look.apply();
  let page = {redraw() {}};
  if (data.overview) {
    page = startOverview(data);
  } else if (data.live) {
    page = startLive();
  } else if (data.predictors || data.courses) {  // pages of other commands
    page = {redraw: (data.predictors ? drawForecast : drawSimulation)(data)};
  } else if (data.totals.ticks || data.totals.reports) {
    const report = drawReport(data, 'figures');
    page = {redraw() { report.redraw(); writeOverview(report.run); if (data.usage) writeUsage(data.usage); }};
  } else {
    document.getElementById('run').textContent = 'The recording is empty: it contains no FPMs and no ticks.';
    document.getElementById('look').hidden = true;
    return;
  }
  const button = document.getElementById('look');
  const relook = () => {
    look.apply();
    button.textContent = look.name() === 'dark' ? 'Light' : 'Dark';
    page.redraw();
  };
  button.onclick = () => { look.chosen = look.name() === 'dark' ? 'light' : 'dark'; relook(); };
  const zone = document.getElementById('zone');
  zone.hidden = !data.live && typeof data.run?.unix_offset !== 'number';
  zone.onchange = () => {
    timeZone.choose(zone.value, data.live ? Date.now() : 1000 * (data.run.to + data.run.unix_offset));
    page.redraw();
  };
  look.system.addEventListener('change', relook);
  relook();
}

startPage();
