// The signs of events. Each kind has a shape of its own, so that no kind depends on its colour.
const signs = {
  other: (c, x, y) => disc(c, x, y, 1.5),
  connection: (c, x, y) => ring(c, x, y, 2.2),
  logged: (c, x, y) => [-3, 0, 3].forEach((line) => c.fillRect(x - 4, y + line - 0.6, line > 0 ? 5 : 8, 1.3)),
  written: (c, x, y) => ring(c, x, y, 2.2),
  entry: (c, x, y) => c.strokeRect(x - 3, y - 3, 6, 6),
  durable: (c, x, y) => c.fillRect(x - 3.5, y - 3.5, 7, 7),
  ack: (c, x, y) => shape(c, true, [x - 4, y + 3], [x, y - 4], [x + 4, y + 3]),
  apply: (c, x, y) => disc(c, x, y, 3.5),
  commit: (c, x, y) => shape(c, true, [x - 4.5, y], [x, y - 4.5], [x + 4.5, y], [x, y + 4.5]),
  answer: (c, x, y) => {
    ring(c, x, y, 4.2);
    disc(c, x, y, 1.8);
  },
  snapshot: (c, x, y) => {
    c.strokeRect(x - 3.5, y - 3.5, 7, 7);
    shape(c, true, [x - 3.5, y + 3.5], [x + 3.5, y + 3.5], [x + 3.5, y - 3.5]);
  },
  members: (c, x, y) => {
    disc(c, x - 2.7, y + 2, 1.9);
    disc(c, x + 2.7, y + 2, 1.9);
    disc(c, x, y - 2.6, 1.9);
  },
  boot: (c, x, y) => shape(c, true, [x - 3, y - 4.5], [x + 4.5, y], [x - 3, y + 4.5]),
  vote: (c, x, y) => shape(c, false, [x - 4, y], [x - 1, y + 3.5], [x + 4, y - 4]),
  role: (c, x, y) => {
    shape(c, false, [x - 2.5, y + 5], [x - 2.5, y - 5]);
    shape(c, true, [x - 2.5, y - 5], [x + 4.5, y - 2], [x - 2.5, y + 1]);
  },
  crash: (c, x, y) => {
    shape(c, false, [x - 4, y - 4], [x + 4, y + 4]);
    shape(c, false, [x - 4, y + 4], [x + 4, y - 4]);
  },
  trouble: (c, x, y) => {
    shape(c, false, [x - 5, y + 4], [x, y - 5], [x + 5, y + 4], [x - 5, y + 4]);
    c.fillRect(x - 0.7, y - 1.7, 1.5, 3);
    c.fillRect(x - 0.7, y + 2, 1.5, 1.3);
  },
};

// What the legend says about each kind.
const meanings = {
  role: "new role or term",
  vote: "votes",
  entry: "stores an entry",
  written: "writes to the disk",
  durable: "takes something for durable",
  ack: "confirms entries to the leader",
  commit: "takes entries for committed",
  apply: "applies an entry",
  answer: "answers a client",
  members: "members or in-sync set",
  snapshot: "checkpoint or snapshot",
  boot: "has recovered",
  crash: "its process exits",
  trouble: "damage or failure",
  other: "something else",
};

// What the legend says about the events of programs.
const programMeanings = {
  logged: "a line of its log",
  connection: "opens a connection",
  boot: "its process starts",
  crash: "its process exits",
  trouble: "a connection fails",
};

const routine = new Set(["other", "connection", "written", "entry", "durable", "ack", "apply", "commit"]);

function disc(c, x, y, r) {
  c.beginPath();
  c.arc(x, y, r, 0, 7);
  c.fill();
}

function ring(c, x, y, r) {
  c.beginPath();
  c.arc(x, y, r, 0, 7);
  c.stroke();
}

function shape(c, filled, first, ...rest) {
  c.beginPath();
  c.moveTo(...first);
  for (const point of rest) c.lineTo(...point);
  if (filled) c.fill();
  else c.stroke();
}

function sign(c, ink, kind, x, y) {
  c.fillStyle = c.strokeStyle =
    kind === "crash" || kind === "trouble" ? ink.bad : kind === "answer" ? ink.good : routine.has(kind) ? ink.soft : ink.ink;
  c.lineWidth = 1.4;
  (signs[kind] || signs.other)(c, x, y);
}

// The smallest distance between two signs, in pixels.
const signGap = 11;

// Returns where the events of a strip are drawn. If there is room for a sign for each event, events
// of the same moment stand next to each other, in their order. Otherwise, each pixel shows how many
// events it has, and only important ones get a sign.
function place(run, view, strip) {
  const first = search(strip, run.timeOf, view.from),
    last = search(strip, run.timeOf, view.to + 1);
  const out = {apart: last - first <= view.width / signGap / 1.5, events: [], x: [], count: []};
  let end = -1e9;
  if (out.apart) {
    for (let k = first; k < last; k++) {
      out.events.push(strip[k]);
      out.x.push((end = Math.max(view.x(run.times[strip[k]]), end + signGap)));
    }
    return out;
  }
  for (let k = first; k < last;) {
    // the search skips the other events of a pixel
    const x = Math.floor(view.x(run.times[strip[k]])),
      next = Math.max(search(strip, run.timeOf, view.time(x + 1), k, last), k + 1);
    out.events.push(strip[k]);
    out.x.push(x);
    out.count.push(next - k);
    k = next;
  }
  return out;
}

// Returns the important events of a strip that get a sign although others do not.
function placeMajor(run, view, major) {
  const out = {events: [], x: []},
    last = search(major, run.timeOf, view.to + 1);
  for (let k = search(major, run.timeOf, view.from), end = -1e9; k < last; k++) {
    const x = view.x(run.times[major[k]]);
    if (x < end + signGap) continue;
    out.events.push(major[k]);
    out.x.push((end = x));
  }
  return out;
}

// Draws the events of a part of a lane.
function drawMarks(app, c, part) {
  const {run, view, ink, shown} = app,
    placed = place(run, view, run.strip(part.lane, part.group)),
    y = part.marks;
  const words = part.group > 0 || part.quiet; // between many operations of a disk, words cannot be read
  c.font = "11px " + ink.text;
  placed.events.forEach((event, k) => {
    const x = placed.x[k];
    if (!placed.apart) {
      const height = Math.min(size.marks - 3, 3 + 2 * Math.log2(placed.count[k]));
      c.fillStyle = ink.faint;
      c.fillRect(x, y - height / 2, 1, height);
      return;
    }
    if (shown.has(event)) app.spots.set(event, [x, y]);
    c.globalAlpha = app.dims && !shown.has(event) ? 0.6 : 1;
    sign(c, ink, run.kind(event), x, y);
    const room = (k + 1 < placed.x.length ? placed.x[k + 1] : view.gutter + view.width) - x - 14;
    if (room > 70 && words) {
      c.fillStyle = ink.ink;
      label(c, run.text(event), x + 9, y + 4, room, ink.paper);
    }
  });
  if (!placed.apart) {
    const major = placeMajor(run, view, run.major(part.lane, part.group));
    major.events.forEach((event, k) => sign(c, ink, run.kind(event), major.x[k], y));
  }
  c.globalAlpha = 1;
}
