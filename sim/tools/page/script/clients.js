// The outcomes of requests, in the order of their numbers.
const outcomes = ["answered", "refused", "no answer, an error", "no answer"];

// Draws the requests of a client as bars. The end of a bar shows the outcome.
function drawRequests(app, c, row) {
  app.run.requests.get(row.lane).forEach((list, level) => {
    if (row.dense) drawLevel(app, c, row, list, row.y, size.dense - 1);
    else drawLevel(app, c, row, list, row.y + level * size.client + 2, size.client - 4);
  });
}

// Draws requests that do not overlap.
function drawLevel(app, c, row, list, y, height) {
  const {run, view, ink} = app,
    right = view.gutter + view.width;
  let drawn = -1;
  c.font = "11px " + ink.text;
  for (let k = search(list, (r) => r.to, view.from); k < list.length && list[k].from <= view.to; k++) {
    const r = list[k],
      from = Math.max(view.x(r.from), view.gutter - 4),
      to = Math.min(view.x(r.to), right + 4),
      wide = Math.max(to - from, 1.5);
    if (wide < 2 && Math.round(from) === drawn && r.outcome === 0) continue;
    drawn = Math.round(from);
    const shown = app.shown.has(r.sent) || app.shown.has(r.answer),
      color = [ink.good, ink.bad, ink.bad, ink.soft][r.outcome];
    if (app.shown.has(r.sent)) app.spots.set(r.sent, [from, y + height / 2]);
    if (app.shown.has(r.answer)) app.spots.set(r.answer, [to, y + height / 2]);
    c.globalAlpha = app.dims && !shown ? 0.6 : 1;
    c.fillStyle = r.outcome === 0 ? ink["good-paper"] : r.outcome === 3 ? ink.waits : ink["bad-paper"];
    c.fillRect(from, y, wide, height);
    c.fillStyle = color;
    if (r.answer >= 0) c.fillRect(to - Math.min(3, wide), y, Math.min(3, wide), height);
    c.fillRect(from, y + height - 1, wide, 1);
    if (!row.dense && wide > 50) {
      const end = r.answer < 0 ? outcomes[3] : run.text(r.answer);
      c.fillStyle = ink.ink;
      const taken = label(
        c,
        run.text(r.sent),
        from + 10,
        y + 10,
        wide > 320 ? wide / 2 - 10 : wide - 18,
        r.outcome === 3 ? ink.paper : undefined,
      );
      if (wide > 320) {
        c.fillStyle = color;
        label(c, "→ " + end, from + taken + 20, y + 10, wide - taken - 34, r.outcome === 3 ? ink.paper : undefined);
      }
    }
  }
  c.globalAlpha = 1;
}
