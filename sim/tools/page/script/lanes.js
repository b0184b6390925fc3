// The heights of the parts of a lane, in pixels.
const size = {axis: 22, fault: 14, ribbon: 17, marks: 15, machine: 14, client: 17, dense: 5, gap: 7};

// If there are at most this many clients, the lane of each client has text in it.
const fewClients = 16;

// Decides where each lane is, from top to bottom. If there are many clients, those in the set
// `important` come first. Only the faults in view take up room. A chosen group is named by 1 + its
// index in run.groups.
function arrange(run, view, important) {
  const groups = [...view.groups].sort((a, b) => a - b),
    visible = run.faults.filter((f) => f.to >= view.from && f.from <= view.to);
  const rows = [],
    parts = new Map(); // parts: where events are drawn, by lane and group
  let y = size.axis + 4;
  const everywhere = visible.filter((f) => !(f.nodes || []).length);
  if (everywhere.length) {
    const faults = stack(everywhere, y);
    rows.push({lane: 0, y, faults, parts: [], height: faults.height});
    y += faults.height + size.gap;
  }
  for (const node of run.silent ? [] : run.nodes) {
    const top = y,
      row = {
        lane: node,
        y: top,
        faults: stack(
          visible.filter((f) => (f.nodes || []).includes(node)),
          y,
        ),
        parts: [],
      };
    y += row.faults.height;
    for (const group of groups) {
      const replica = run.replicas.find((r) => r.node === node && r.group === group - 1);
      if (!replica) continue;
      row.parts.push({lane: node, group, replica, y, height: size.ribbon + size.marks, marks: y + size.ribbon + size.marks / 2});
      y += size.ribbon + size.marks;
    }
    row.parts.push({lane: node, group: 0, y, height: size.machine, marks: y + size.machine / 2});
    y += size.machine;
    for (const part of row.parts) parts.set(part.lane + "/" + part.group, part);
    row.height = y - top;
    rows.push(row);
    y += size.gap;
  }
  const clients = [...run.requests.keys()].sort((a, b) => b - a);
  const few = clients.length <= fewClients;
  if (!few) clients.sort((a, b) => important.has(b) - important.has(a));
  clients.forEach((lane, place) => {
    const dense = !few && !important.has(lane),
      height = dense ? size.dense : size.client * run.requests.get(lane).length;
    const row = {lane, y, height, client: true, dense, marks: y + height / 2, parts: []};
    row.others = row.dense && (place === 0 || !rows[rows.length - 1].dense) ? clients.length - place : 0;
    rows.push(row);
    parts.set(lane + "/0", row);
    y += height;
  });
  return {rows, parts, height: y + size.gap};
}

// Puts faults that overlap below each other. There is always room for the name of the lane.
function stack(faults, y) {
  const ends = [],
    out = [];
  for (const fault of [...faults].sort((a, b) => a.from - b.from)) {
    let level = ends.findIndex((end) => end <= fault.from);
    if (level < 0) level = ends.length;
    ends[level] = Math.max(fault.to, fault.from + 1);
    out.push({fault, y: y + level * size.fault});
  }
  out.height = Math.max(1, ends.length) * size.fault + 2;
  return out;
}

// Returns the part in which an event is drawn, or undefined if its group is not shown.
function partOf(lanes, run, event) {
  return lanes.parts.get(run.lanes[event] + "/" + run.groupOf[event]);
}
