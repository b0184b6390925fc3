// Messages are drawn if there are at most this many in view.
const mostMessages = 400;

// Returns the y coordinate at which a message leaves or reaches a lane, or -1 if the lane is not
// shown.
function endOf(app, lane, groups) {
  const {run, lanes} = app;
  if (lane < 0) {
    const row = lanes.parts.get(lane + "/0");
    return row && !row.dense ? row.marks : -1; // between many clients, nobody can follow an arrow
  }
  for (const id of groups) {
    const part = lanes.parts.get(lane + "/" + (run.groups.findIndex((g) => g.id === id) + 1));
    if (part) return part.marks;
  }
  if (groups.length) return -1; // the message is for groups that are not shown
  const part = [...app.view.groups].map((g) => lanes.parts.get(lane + "/" + g)).find(Boolean) || lanes.parts.get(lane + "/0");
  return part ? part.marks : -1;
}

// Returns the visible messages, or null if there are too many.
function messagesInView(app) {
  const {run, view} = app,
    m = run.messages,
    out = [];
  const list = {length: m.at.length};
  let low = 0,
    high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (m.at[middle] < view.from - run.slowest) low = middle + 1;
    else high = middle;
  }
  for (let k = low; k < m.at.length && m.at[k] <= view.to; k++) {
    if (m.at[k] + Math.max(m.took[k], 0) < view.from) continue;
    const groups = run.messageGroups(k),
      from = endOf(app, m.from[k], groups),
      to = endOf(app, m.to[k], groups);
    if (from < 0 || to < 0) continue;
    out.push({k, x1: view.x(m.at[k]), y1: from, x2: view.x(m.at[k] + Math.max(m.took[k], 0)), y2: to, lost: m.took[k] < 0});
    if (out.length > mostMessages) return null;
  }
  return out;
}

function drawMessages(app, c) {
  const {run, ink} = app;
  app.arrows = messagesInView(app) || [];
  const alpha = app.dims ? 0.5 : 0.8;
  for (const a of app.arrows) {
    const minor = run.data.texts[run.messages.text[a.k]] === "heartbeat";
    c.globalAlpha = minor ? alpha / 2 : alpha;
    if (a.lost) {
      // the arrow of a lost message ends halfway, in a cross
      a.x2 = a.x1 + 14;
      a.y2 = (a.y1 + a.y2) / 2;
    }
    c.strokeStyle = c.fillStyle = a.lost ? ink.bad : ink.soft;
    c.lineWidth = 1;
    c.setLineDash(a.lost ? [4, 3] : []);
    shape(c, false, [a.x1, a.y1], [a.x2, a.y2]);
    c.setLineDash([]);
    if (a.lost) signs.crash(c, a.x2, a.y2);
    else arrowHead(c, a.x1, a.y1, a.x2, a.y2, 6);
  }
  c.globalAlpha = 1;
}

function arrowHead(c, x1, y1, x2, y2, length) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const side = (turn) => [x2 - length * Math.cos(angle + turn), y2 - length * Math.sin(angle + turn)];
  shape(c, true, [x2, y2], side(0.4), side(-0.4));
}
