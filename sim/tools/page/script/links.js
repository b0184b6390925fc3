// Draws the selected events, and an arrow from each cause to its effect.
function drawLinks(app, c) {
  const {run, view, ink, spots, shown} = app;
  for (const event of shown) {
    // an event outside the window gets a position, too, so that the arrow to it shows the direction
    if (spots.has(event)) continue;
    const part = partOf(app.lanes, run, event);
    if (part) spots.set(event, [view.x(run.times[event]), heightOf(part, run, event)]);
  }
  c.strokeStyle = c.fillStyle = ink.accent;
  c.lineWidth = 1.6;
  const outside = new Set(); // causes to the left of the window need only one line from each lane
  for (const [effect, [x2, y2]] of spots) {
    for (const cause of nearest(run, effect, shown)) {
      const from = spots.get(cause);
      if (!from || Math.max(from[0], x2) < view.gutter || Math.min(from[0], x2) > view.gutter + view.width) continue;
      const [x1, y1] = from,
        key = x1 < view.gutter ? [y1, x2, y2].join() : "";
      if (key && outside.has(key)) continue;
      outside.add(key);
      const bend = Math.abs(y1 - y2) < 2 ? Math.min(14, Math.abs(x2 - x1) / 4) : 0;
      c.globalAlpha = key ? 0.35 : 0.8;
      c.beginPath();
      c.moveTo(x1, y1);
      c.quadraticCurveTo((x1 + x2) / 2, (y1 + y2) / 2 - 2 * bend, x2, y2);
      c.stroke();
      c.globalAlpha = 1;
      if (Math.hypot(x2 - x1, y2 - y1) > 14) arrowHead(c, (x1 + x2) / 2, (y1 + y2) / 2 - 2 * bend, x2, y2, 8);
    }
  }
  for (const [event, [x, y]] of spots) {
    c.lineWidth = event === view.at ? 2.5 : 1.4;
    ring(c, x, y, event === view.at ? 8.5 : 6.5);
  }
}

// Returns the y coordinate of an event.
function heightOf(part, run, event) {
  return part.client && !part.dense ? part.y + (run.requestOf.get(event).level + 0.5) * size.client : part.marks;
}

// Returns the selected events that led to an event, either directly or through events that are not
// selected.
function nearest(run, event, shown) {
  const out = [],
    seen = new Set(run.causesOf(event));
  for (const cause of seen) {
    if (shown.has(cause)) out.push(cause);
    else if (seen.size < 200) for (const next of run.causesOf(cause)) seen.add(next);
  }
  return out;
}

// Marks the events that a search has found.
function drawFound(app, c) {
  const {run, view, ink, found} = app,
    last = search(found, run.timeOf, view.to + 1);
  c.fillStyle = ink.found;
  const drawn = new Set();
  for (let k = search(found, run.timeOf, view.from); k < last; k++) {
    const part = partOf(app.lanes, run, found[k]),
      x = Math.round(view.x(run.times[found[k]]));
    if (!part || drawn.has(x * 10000 + part.marks)) continue;
    drawn.add(x * 10000 + part.marks);
    shape(c, true, [x - 4, part.marks - 11], [x + 4, part.marks - 11], [x, part.marks - 5]);
  }
}
