// Draws the whole run in a few lines: a row for each chosen partition with its leaders, a row for
// the faults, the violations, and the part that the timeline shows.
function drawOverview(app) {
  const {run, view, ink, overview} = app,
    height = 46,
    c = fit(overview, app.width, height);
  const x = (t) => view.gutter + ((t - run.from) / (run.to - run.from)) * view.width;
  const groups = [...view.groups].sort((a, b) => a - b).slice(0, 4),
    deep = Math.floor(24 / Math.max(groups.length, 1));
  c.fillStyle = ink.paper;
  c.fillRect(0, 0, app.width, height);
  c.font = "11px " + ink.text;
  groups.forEach((group, row) => drawLeaders(app, c, x, group, 4 + row * deep, deep - 2));
  if (run.silent) drawTraffic(app, c, x);
  for (const fault of run.faults) {
    c.fillStyle = ink.fault;
    c.globalAlpha = 0.55;
    c.fillRect(x(fault.from), 33, Math.max(x(fault.to) - x(fault.from), 2), 7);
  }
  c.globalAlpha = 1;
  c.fillStyle = ink.found;
  for (let k = 0, drawn = -1; k < app.found.length; k++) {
    const at = Math.round(x(run.times[app.found[k]]));
    if (at !== drawn) c.fillRect((drawn = at), 29, 1, 4);
  }
  c.fillStyle = ink.bad;
  for (const v of run.violations) if (v.at >= 0) c.fillRect(x(v.at) - 1, 0, 2, height);
  const from = x(view.from),
    to = Math.max(x(view.to), from + 3);
  c.fillStyle = ink.shade;
  c.globalAlpha = 0.5;
  c.fillRect(view.gutter, 0, from - view.gutter, height);
  c.fillRect(to, 0, app.width - to, height);
  c.globalAlpha = 1;
  c.strokeStyle = ink.accent;
  c.lineWidth = 2;
  c.strokeRect(from, 1, to - from, height - 2);
  c.fillStyle = ink.shade;
  c.fillRect(0, 0, view.gutter, height);
  c.fillStyle = ink.soft;
  if (!run.names) label(c, run.silent ? "requests" : "leaders", 8, 19, view.gutter - 12);
  if (!run.silent) label(c, "faults", 8, 40, view.gutter - 12);
}

// Draws who led a partition. While two replicas consider themselves the leader, the older one stays
// visible below the newer one.
function drawLeaders(app, c, x, group, y, height) {
  const {run, ink} = app,
    spans = [];
  for (const replica of run.replicas) {
    if (replica.group !== group - 1) continue;
    for (const span of replica.spans) if (run.data.roles[span.role] === "leader" && span.up) spans.push({node: replica.node, ...span});
  }
  let older = 0;
  for (const span of spans.sort((a, b) => a.term - b.term || a.from - b.from)) {
    const from = x(span.from),
      to = Math.max(x(span.to), from + 1),
      shared = Math.min(Math.max(older, from), to);
    c.fillStyle = ink.terms[span.term % ink.terms.length];
    c.fillRect(from, y, to - from, Math.ceil(height * 0.7));
    c.fillRect(shared, y, to - shared, height);
    c.fillStyle = "#ffffff";
    if (height > 9) label(c, app.run.name(span.node), from + 4, y + Math.min(height / 2 + 4, 11), to - from - 6);
    older = Math.max(older, to);
  }
}

// Draws when requests were answered, and below that, when they were not.
function drawTraffic(app, c, x) {
  const drawn = new Set();
  for (const list of [...app.run.requests.values()].flat()) {
    for (const request of list) {
      const good = request.outcome === 0,
        at = Math.round(x(request.to));
      if (drawn.has(good ? at : -at)) continue;
      drawn.add(good ? at : -at);
      c.fillStyle = good ? app.ink.good : app.ink.bad;
      c.fillRect(at, good ? 8 : 22, 1, 12);
    }
  }
}
