// Draws the timeline. Only what is visible is drawn, so the time that this takes depends on the
// size of the window and not on the length of the run.
function draw(app) {
  const {view, ink, canvas, lanes} = app,
    height = app.height,
    width = app.width;
  const c = fit(canvas, width, height);
  app.spots = new Map();
  c.fillStyle = ink.paper;
  c.fillRect(0, 0, width, height);
  c.translate(0, -view.scroll);
  const visible = lanes.rows.filter((row) => row.y + row.height >= view.scroll && row.y <= view.scroll + height);
  c.save();
  c.beginPath();
  c.rect(view.gutter, view.scroll, view.width, height);
  c.clip();
  drawGrid(app, c);
  // If one of the listed events is in view, all other events are dimmed.
  app.dims = [...app.shown].some((i) => app.run.times[i] >= view.from && app.run.times[i] <= view.to);
  for (const row of visible) {
    if (row.client) drawRequests(app, c, row);
    else drawLane(app, c, row);
  }
  drawMessages(app, c);
  drawLinks(app, c);
  drawFound(app, c);
  c.restore();
  drawNames(app, c, visible);
  drawAxis(app, c);
}

// Returns the times of the grid lines, in microseconds, and the distance between them.
function ticks(view, room) {
  const least = ((view.to - view.from) * room) / view.width;
  let step = 10 ** Math.floor(Math.log10(least));
  step *= least / step > 5 ? 10 : least / step > 2 ? 5 : 2;
  const out = [];
  for (let t = Math.ceil(view.from / step) * step; t <= view.to; t += step) out.push(t);
  return {out, step};
}

function drawGrid(app, c) {
  const {view, ink} = app;
  c.fillStyle = ink.edge;
  c.globalAlpha = 0.6;
  for (const t of ticks(view, 90).out) c.fillRect(Math.round(view.x(t)), view.scroll, 1, app.height);
  c.globalAlpha = 1;
}

function drawLane(app, c, row) {
  const {view, ink} = app,
    right = view.gutter + view.width;
  c.fillStyle = ink.edge;
  c.fillRect(view.gutter, row.y - size.gap / 2, view.width, 1);
  const faults = row.faults.map(({fault, y}) => ({
    fault,
    y,
    from: view.x(fault.from),
    to: Math.max(view.x(fault.to), view.x(fault.from) + 2),
  }));
  c.fillStyle = ink["fault-paper"];
  for (const {from, to} of faults) if (to >= view.gutter && from <= right) c.fillRect(from, row.y, to - from, row.height);
  for (const {fault, y, from, to} of faults) {
    if (to < view.gutter || from > right) continue;
    c.fillStyle = ink.hatch;
    c.fillRect(from, y, to - from, size.fault - 2);
    c.fillStyle = ink.fault;
    c.fillRect(from, y, 2, fault.to > fault.from ? size.fault - 2 : row.y + row.height - y);
    app.texts.push({
      text: fault.text,
      x: Math.max(from, view.gutter) + 6,
      y: y + 10,
      to: fault.to > fault.from ? to : nextFault(app, row, y, fault, right),
      back: ink["fault-paper"],
      color: ink.fault,
    });
  }
  drawTexts(app, c);
  for (const part of row.parts) {
    if (part.replica) drawRibbon(app, c, part);
    else drawDisk(app, c, part);
    drawMarks(app, c, part);
  }
}

// Returns where the text of a momentary fault must end, because the next fault begins there.
function nextFault(app, row, y, fault, right) {
  const next = row.faults.find((f) => f.y === y && f.fault.from > fault.from);
  return next ? Math.min(app.view.x(next.fault.from), right) : right;
}

// Draws the texts in app.texts. Each has a background of its own, because the pattern of a fault
// would make it unreadable.
function drawTexts(app, c) {
  c.font = "11px " + app.ink.text;
  for (const t of app.texts) {
    const room = Math.min(t.to, app.view.gutter + app.view.width) - t.x - 4,
      width = Math.min(c.measureText(t.text).width, room);
    if (room < 24) continue;
    c.fillStyle = t.back;
    c.fillRect(t.x - 3, t.y - 10, width + 6, 13);
    c.fillStyle = t.color;
    label(c, t.text, t.x, t.y, room);
  }
  app.texts = [];
}

// Draws the roles of a replica: a leader is a thick bar, a follower a thin line. Both have the colour
// of the term.
function drawRibbon(app, c, part) {
  const {run, view, ink} = app,
    right = view.gutter + view.width,
    y = part.y + 1,
    height = size.ribbon - 3;
  c.font = "11px " + ink.text;
  for (const span of part.replica.spans) {
    const from = Math.max(view.x(span.from), view.gutter - 2),
      to = Math.min(view.x(span.to), right + 2),
      room = to - from - 10;
    if (to < view.gutter || from > right || to - from < 0.3) continue;
    const role = run.data.roles[span.role],
      color = ink.terms[span.term % ink.terms.length],
      wide = Math.max(to - from, 1);
    if (!span.up || span.fenced) {
      c.fillStyle = ink.down;
      c.fillRect(from, y, wide, height);
      app.texts.push({text: span.fenced ? "out of service" : "down", x: from + 6, y: y + 11, to, back: ink.paper, color: ink.soft});
    } else if (role === "leader") {
      c.fillStyle = color;
      c.fillRect(from, y, wide, height);
      c.fillStyle = "#ffffff";
      label(c, room > 76 ? "leader, term " + span.term : "term " + span.term, from + 6, y + 11, room);
    } else if (role === "follower") {
      c.fillStyle = color;
      c.fillRect(from, y + height - 3, wide, 3);
      c.fillStyle = ink.soft;
      if (room > 60)
        label(
          c,
          span.leader ? "follows node " + span.leader + ", term " + span.term : "no leader, term " + span.term,
          from + 6,
          y + 9,
          room,
        );
    } else {
      c.strokeStyle = color;
      c.lineWidth = 1.5;
      c.setLineDash([3, 2]);
      c.strokeRect(from + 1, y + 1, Math.max(wide - 2, 1), height - 2);
      c.setLineDash([]);
      c.fillStyle = ink.ink;
      label(c, role + ", term " + span.term, from + 6, y + 11, room);
    }
  }
  drawTexts(app, c);
}

// Draws writes as low bars, syncs as high ones, and failures as crosses. A bar is as long as the disk
// was busy with the operation.
function drawDisk(app, c, part) {
  const {run, view, ink} = app,
    list = run.disk.get(part.lane) || [],
    at = (op) => op.at;
  const first = search(list, at, view.from),
    last = search(list, at, view.to + 1);
  part.quiet = last - first < 30;
  let sync = -1,
    write = -1,
    failure = -1e9; // x of the last sign of each kind
  for (let k = first; k < last; k++) {
    const op = list[k],
      x = Math.round(view.x(op.at)),
      wide = Math.max(x - Math.round(view.x(op.from)), 1);
    if (op.error && x > failure + 6) {
      sign(c, ink, "crash", (failure = x), part.marks);
    } else if (op.sync && x !== sync) {
      c.fillStyle = ink.soft;
      c.fillRect((sync = x) - wide, part.y + 2, wide, size.machine - 4);
    } else if (!op.sync && x !== write && x !== sync) {
      c.fillStyle = ink.faint;
      c.fillRect((write = x) - wide, part.y + 8, wide, 4);
    }
  }
}
