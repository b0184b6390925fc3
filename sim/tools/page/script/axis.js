// Draws the names of the lanes on the left.
function drawNames(app, c, rows) {
  const {view, ink, run} = app,
    room = view.gutter - 14;
  c.fillStyle = ink.shade;
  c.fillRect(0, view.scroll, view.gutter, app.height);
  c.fillStyle = ink.edge;
  c.fillRect(view.gutter - 1, view.scroll, 1, app.height);
  for (const row of rows) {
    c.font = "600 12px " + ink.text;
    c.fillStyle = ink.ink;
    if (row.lane > 0 || !row.lane) label(c, run.name(row.lane) || "cluster", 8, row.y + 11, room);
    c.font = "11px " + ink.text;
    c.fillStyle = row.client && !row.dense ? ink.ink : ink.soft;
    if (row.client && !row.dense) label(c, run.name(row.lane), 8, row.y + 12, room);
    if (row.others) label(c, row.others + " more", 8, row.y + 11, room);
    for (const part of row.parts) {
      c.fillStyle = ink.soft;
      label(c, part.group ? run.groups[part.group - 1].name : run.names ? "program" : "disk", 8, part.group ? part.y + 12 : part.y + 10, room);
    }
  }
}

// Draws the times at the top, and the violations as lines through all lanes.
function drawAxis(app, c) {
  const {view, ink, run} = app,
    {out, step} = ticks(view, 90),
    digits = Math.max(0, Math.min(6, 6 - Math.floor(Math.log10(step) + 1e-9)));
  c.fillStyle = ink.shade;
  c.fillRect(0, view.scroll, app.width, size.axis);
  c.fillStyle = ink.edge;
  c.fillRect(0, view.scroll + size.axis, app.width, 1);
  c.font = "11px " + ink.text;
  c.fillStyle = ink.soft;
  label(c, duration(view.to - view.from) + " wide", 8, view.scroll + 15, view.gutter - 12);
  for (const t of out) {
    const x = view.x(t);
    if (x > view.gutter + 8 && x < view.gutter + view.width - 40) c.fillText((t / 1e6).toFixed(digits) + "s", x + 3, view.scroll + 15);
  }
  for (const [t, text] of [
    [run.data.loaded, "load begins"],
    [run.data.healed, "faults end"],
  ]) {
    const x = view.x(t);
    if (!t || x < view.gutter || x > view.gutter + view.width) continue;
    c.strokeStyle = ink.soft;
    c.setLineDash([2, 4]);
    shape(c, false, [x, view.scroll + size.axis], [x, view.scroll + app.height]);
    c.setLineDash([]);
    flag(c, ink, text, x, view.scroll + app.height - 6, ink.soft, ink.paper);
  }
  let free = -1e9;
  for (const v of run.violations) {
    const x = view.x(v.at);
    if (v.at < 0 || x < view.gutter || x > view.gutter + view.width) continue;
    c.fillStyle = ink.bad;
    c.fillRect(x - 1, view.scroll, 2, app.height);
    if (x > free) free = flag(c, ink, "✕ " + (run.names ? "failure" : v.oracle), x, view.scroll + 15, ink.paper, ink.bad);
  }
}

// Draws a text at a line, on the side where there is room. It returns where the text ends.
function flag(c, ink, text, x, y, color, back) {
  c.font = "600 11px " + ink.text;
  const width = c.measureText(text).width + 10,
    left = x + width > c.canvas.clientWidth ? x - width : x;
  c.fillStyle = back;
  c.fillRect(left, y - 12, width, 16);
  c.fillStyle = color;
  c.fillText(text, left + 5, y);
  return left + width;
}
