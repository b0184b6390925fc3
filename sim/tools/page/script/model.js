// Run answers questions about the data of a run. Events are named by their index. A lane is the id
// of a node, a negative number for a client, or 0 for the whole cluster.
class Run {
  constructor(d) {
    const e = d.events;
    this.data = d;
    this.names = d.names; // of the machines, if programs ran on them
    this.groups = d.groups || [];
    this.nodes = d.nodes || [];
    this.faults = d.faults || [];
    this.lines = d.lines || [];
    this.violations = d.violations || [];
    this.replicas = (d.replicas || []).map(([group, node]) => ({group, node, spans: []}));
    this.from = d.from;
    this.to = Math.max(d.to, d.from + 1);
    this.times = values(e.at);
    this.count = this.times.length;
    this.kinds = Uint8Array.from(e.kind || []);
    this.lanes = Int32Array.from(e.lane || []);
    this.groupOf = Int32Array.from(e.group || []);
    this.textOf = values(e.text);
    this.kindNames = d.kinds;
    this.timeOf = (i) => this.times[i];
    this.readCauses(e.causes || []);
    this.readStrips();
    this.readRequests(d.requests);
    this.readMessages(d.messages);
    this.readDisk(d.disk);
    this.readChanges(d.changes);
    // A recorded history may say nothing about the nodes.
    this.silent = !this.names && !this.replicas.length && !this.disk.size && !this.faults.length;
    this.clocks = {
      at: values(d.clocks.at),
      node: values(d.clocks.node),
      monotonic: values(d.clocks.monotonic),
      wall: values(d.clocks.wall),
    };
  }

  text(i) {
    return this.data.texts[this.textOf[i]];
  }

  kind(i) {
    return this.kindNames[this.kinds[i]];
  }

  // Returns the name of the node or client that an event is about. It is empty for a fault, because
  // the text of a fault names the targets.
  who(i) {
    return this.kind(i) === "fault" ? "" : this.name(this.lanes[i]) + (this.kind(i) === "logged" ? ":" : "");
  }

  // Returns the name of a lane. It is empty for the whole cluster.
  name(lane) {
    if (this.names && lane > 0) return this.names[lane - 1];
    return lane > 0 ? "node " + lane : lane < 0 ? "client " + (-1 - lane) : "";
  }

  readCauses(list) {
    this.firstCause = new Int32Array(this.count + 1);
    this.causes = new Int32Array(list.length - this.count);
    for (let i = 0, at = 0, n = 0; i < this.count; i++) {
      for (let left = list[at++]; left > 0; left--) this.causes[n++] = i - list[at++];
      this.firstCause[i + 1] = n;
    }
  }

  causesOf(i) {
    return this.causes.subarray(this.firstCause[i], this.firstCause[i + 1]);
  }

  // Returns the events that led to an event, and the event itself, in order. If there are more than
  // the given number, those that are the fewest steps away are returned.
  history(event, most) {
    const seen = new Set([event]);
    for (const i of seen) {
      for (const cause of this.causesOf(i)) if (seen.size < most) seen.add(cause);
      if (seen.size >= most) break;
    }
    return [...seen].sort((a, b) => a - b);
  }

  // A strip has the events of a group on a node, of a node without a group, or of a client.
  readStrips() {
    const lists = new Map();
    for (let i = 0; i < this.count; i++) {
      if (this.kind(i) === "fault") continue;
      const key = this.lanes[i] + "/" + this.groupOf[i];
      if (!lists.has(key)) lists.set(key, []);
      lists.get(key).push(i);
    }
    this.strips = new Map([...lists].map(([key, list]) => [key, Int32Array.from(list)]));
    this.majors = new Map(
      [...lists].map(([key, list]) => [key, Int32Array.from(list.filter((i) => !routine.has(this.kind(i)) && this.kind(i) !== "answer"))]),
    );
  }

  // The group is 1 + its place in the list of groups, or 0.
  strip(lane, group) {
    return this.strips.get(lane + "/" + group) || new Int32Array(0);
  }

  // Returns the events of a strip that are not routine.
  major(lane, group) {
    return this.majors.get(lane + "/" + group) || new Int32Array(0);
  }

  readRequests(r) {
    const sent = values(r.sent);
    this.requests = new Map(); // by client lane, in levels
    this.requestOf = new Map(); // by event
    for (let k = 0; k < sent.length; k++) {
      const i = sent[k],
        answer = r.answered[k] < 0 ? -1 : i + r.answered[k],
        lane = this.lanes[i];
      const request = {
        sent: i,
        answer,
        outcome: r.outcome[k],
        node: r.node[k],
        from: this.times[i],
        to: answer < 0 ? 0 : this.times[answer],
      };
      if (!this.requests.has(lane)) this.requests.set(lane, []);
      const list = this.requests.get(lane),
        before = list[list.length - 1];
      // A request without an answer is shown until the client sends the next one.
      if (before && !before.to) before.to = request.from;
      list.push(request);
      this.requestOf.set(i, request);
      if (answer >= 0) this.requestOf.set(answer, request);
    }
    for (const [lane, list] of this.requests) {
      const last = list[list.length - 1];
      if (!last.to) last.to = this.to;
      this.requests.set(lane, levels(list));
    }
  }

  readMessages(m) {
    this.messages = {
      at: values(m.at),
      took: m.took || [],
      from: m.from || [],
      to: m.to || [],
      fate: m.fate || [],
      bytes: m.bytes || [],
      text: values(m.text),
    };
    this.slowest = this.messages.took.reduce((a, b) => Math.max(a, Math.min(b, 1e6)), 0);
    this.groupsIn = new Map(); // by text: the ids of the groups that the message is for
  }

  // Returns the ids of the groups that a message is for. The list is empty if the message is for a
  // client or for the node as a whole.
  messageGroups(k) {
    const text = this.messages.text[k];
    let list = this.groupsIn.get(text);
    if (!list) {
      list = [...this.data.texts[text].matchAll(/(?:^|; )group (\d+): /g)].map((m) => Number(m[1]));
      this.groupsIn.set(text, list);
    }
    return list;
  }

  readDisk(d) {
    const at = values(d.at),
      text = values(d.text);
    this.disk = new Map(); // by node
    for (let k = 0; k < at.length; k++) {
      if (!this.disk.has(d.node[k])) this.disk.set(d.node[k], []);
      this.disk.get(d.node[k]).push({at: at[k], from: at[k] - d.took[k], sync: d.sync[k] === 1, text: text[k], error: d.error[k]});
    }
  }

  // Reads the changes of the replicas, and the spans of time in which a replica has one role.
  readChanges(c) {
    this.changes = {event: values(c.event), replica: c.replica || [], field: c.field || [], value: c.value || []};
    const names = this.data.fields,
      shown = new Set(["up", "fenced", "role", "leader", "term"]);
    const now = this.replicas.map(() => new Float64Array(names.length));
    for (let k = 0; k < this.changes.event.length; k++) {
      const r = this.changes.replica[k],
        f = this.changes.field[k],
        at = this.times[this.changes.event[k]];
      now[r][f] += this.changes.value[k];
      if (!shown.has(names[f])) continue;
      const spans = this.replicas[r].spans,
        last = spans[spans.length - 1];
      if (last && last.from === at) last[names[f]] = now[r][f];
      else {
        const next = {...last, from: at, to: this.to};
        names.forEach((name, n) => {
          if (shown.has(name)) next[name] = now[r][n];
        });
        if (last) last.to = at;
        spans.push(next);
      }
    }
  }

  // Returns the state of all replicas after an event. In each state, `changed` has the names of the
  // fields that the event changed.
  statesAt(event) {
    const names = this.data.fields,
      c = this.changes;
    const out = this.replicas.map((r) => ({
      group: r.group,
      node: r.node,
      known: false,
      changed: new Set(),
      values: new Float64Array(names.length),
    }));
    for (let k = 0; k < c.event.length && c.event[k] <= event; k++) {
      const r = out[c.replica[k]];
      r.known = true;
      r.values[c.field[k]] += c.value[k];
      if (c.event[k] === event && event > 0) r.changed.add(names[c.field[k]]);
    }
    for (const r of out)
      names.forEach((name, f) => {
        r[name] = r.values[f];
      });
    return out.filter((r) => r.known);
  }

  // Returns how far a clock of a node is ahead, in microseconds. A node has two clocks. The one with
  // the larger error counts.
  clockAt(node, us) {
    const c = this.clocks;
    let wrong = 0;
    for (let k = 0; k < c.at.length && c.at[k] <= us; k++) {
      if (c.node[k] === node) wrong = Math.abs(c.monotonic[k]) > Math.abs(c.wall[k]) ? c.monotonic[k] : c.wall[k];
    }
    return wrong;
  }
}

// The largest number of levels for the requests of a client.
const mostLevels = 6;

// Puts the requests of a client that overlap into different levels.
function levels(list) {
  const out = [];
  for (const request of list) {
    let level = out.findIndex((other) => other[other.length - 1].to <= request.from);
    if (level < 0) level = Math.min(out.length, mostLevels - 1);
    if (!out[level]) out[level] = [];
    out[level].push(request);
    request.level = level;
  }
  return out;
}
