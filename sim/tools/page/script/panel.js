// How many causes of an event are listed at first.
const fewCauses = 24;

function byId(id) {
  return document.getElementById(id);
}

// Returns a new element. Text is never interpreted as HTML.
function element(name, text, className) {
  const e = document.createElement(name);
  if (text !== undefined) e.textContent = text;
  if (className) e.className = className;
  return e;
}

// Returns a button that stands for an event.
function eventButton(app, us, event, who, text, className) {
  const item = element("li", undefined, className),
    button = element("button");
  button.append(element("time", moment(us)), element("span", who, "who"), element("span", text, "what"));
  button.disabled = event < 0;
  button.dataset.event = event;
  button.addEventListener("click", () => app.look(event));
  item.append(button);
  return item;
}

// Adds an event to a list. If the last event in the list has the same words, only its counter grows.
function addEvent(app, list, us, event, who, text, className) {
  const last = list.lastElementChild,
    words = who + " " + text;
  if (last && last.dataset.words === words && event >= 0) {
    const count = last.querySelector(".times") || last.querySelector(".what").appendChild(element("span", "", "times"));
    last.dataset.count = Number(last.dataset.count) + 1;
    count.textContent = " (" + last.dataset.count + " times)";
    return;
  }
  const item = eventButton(app, us, event, who, text, className);
  item.dataset.words = words;
  item.dataset.count = 1;
  list.append(item);
}

function addOwn(app, list, event) {
  const {run} = app,
    fault = run.kind(event) === "fault";
  addEvent(app, list, run.times[event], event, run.who(event) || "fault", run.text(event), fault ? "fault" : "");
}

// Lists the events that explain the violation, or those that led to the selected event.
function listHistory(app) {
  const {run, view} = app,
    list = byId("history"),
    further = byId("further");
  list.replaceChildren();
  further.hidden = true;
  if (view.root < 0 && run.lines.length) {
    byId("storyTitle").textContent = "What led to the violation";
    for (const line of run.lines) {
      const nodes = line.nodes || [],
        fault = line.event >= 0 && run.kind(line.event) === "fault";
      const who =
        line.client >= 0
          ? "client " + line.client
          : fault
            ? "fault"
            : run.names && line.event >= 0
              ? run.who(line.event)
              : nodes.length > 1
                ? "nodes " + nodes.join(", ")
                : run.name(nodes[0]);
      addEvent(app, list, line.at, line.event, who, line.text, line.violates ? "violates" : fault ? "fault" : "");
    }
    return;
  }
  if (view.root < 0) {
    byId("storyTitle").textContent = "What happened";
    const begun = new Set(run.faults.map((fault) => fault.event));
    const telling = (i) =>
      begun.has(i) ||
      (run.times[i] >= run.data.loaded && /^(crash|trouble)$/.test(run.kind(i))) ||
      (run.kind(i) === "role" && run.text(i).startsWith("becomes the leader"));
    const events = [...app.order.filter((i) => telling(i) && (!run.groupOf[i] || view.groups.has(run.groupOf[i])))];
    for (const event of events.slice(0, 300)) addOwn(app, list, event);
    if (!events.length) list.append(element("li", "Select an event to see what led to it."));
    return;
  }
  const most = app.everything ? 2000 : fewCauses,
    events = run.history(view.root, most + 1);
  byId("storyTitle").textContent = "What led to: " + [run.who(view.root), run.text(view.root)].join(" ").trim();
  for (const event of events.slice(-most)) addOwn(app, list, event);
  if (events.length > most && !app.everything) {
    further.hidden = false;
    further.textContent = "Show earlier causes, too";
  }
}

// Marks the event after which the state is shown. If the list does not have this event, it marks the
// last event before it.
function markCurrent(app) {
  const buttons = [...byId("history").querySelectorAll("button")],
    current = app.view.at < 0 ? undefined : buttons.findLast((b) => Number(b.dataset.event) >= 0 && Number(b.dataset.event) <= app.view.at);
  for (const button of buttons) button.removeAttribute("aria-current");
  if (!current) return;
  current.setAttribute("aria-current", "true");
  const list = byId("story"),
    top = current.offsetTop - list.offsetTop;
  // Only the list scrolls, not the window.
  if (top < list.scrollTop + 40 || top + current.offsetHeight > list.scrollTop + list.clientHeight) {
    list.scrollTop = top + current.offsetHeight + 12 - list.clientHeight;
  }
}

const columns = [
  ["node", (r) => r.node, []],
  ["role", roleText, ["role", "up", "fenced"]],
  ["term", (r) => r.term, ["term"]],
  ["vote", (r) => r.vote || "–", ["vote"]],
  ["last entry", (r) => r.last, ["last"]],
  ["durable", (r) => r.durable, ["durable"]],
  ["committed", (r) => r.committed, ["committed"]],
  ["applied", (r) => r.applied, ["applied"]],
  ["in sync", (r, app) => app.run.data.texts[r.inSync] || "–", ["inSync"]],
  ["clock", (r, app) => clockText(app.run.clockAt(r.node, app.run.times[app.view.at])), []],
];

function roleText(r, app) {
  return r.fenced ? "out of service" : r.up ? app.run.data.roles[r.role] : "down";
}

function clockText(us) {
  return us === 0 ? "right" : (us > 0 ? "+" : "−") + duration(Math.abs(us));
}

// Shows the state of the replicas after the current event.
function showState(app) {
  const {run, view} = app,
    table = byId("replicas"),
    at = view.at;
  table.replaceChildren();
  byId("together").replaceChildren();
  byId("moment").textContent =
    at < 0
      ? run.names
        ? "Select an event to see it here."
        : "Select an event to see the state of the replicas after it."
      : [run.who(at), run.text(at)].join(" ").trim();
  const plain = run.silent || run.names;
  byId("stateTitle").textContent = at < 0 ? (run.names ? "Event" : "Replicas") : (plain ? "At " : "Replicas at ") + moment(run.times[at]);
  if (at >= 0 && run.names) showTogether(app);
  if (at < 0 || plain) return;
  const group = run.groupOf[at],
    shown = group ? new Set([group, ...view.groups]) : view.groups,
    several = shown.size > 1;
  const states = run
    .statesAt(at)
    .filter((r) => shown.has(r.group + 1))
    .sort((a, b) => a.group - b.group || a.node - b.node);
  const head = element("tr");
  if (several) head.append(element("th", "partition"));
  const numeric = new Set(["term", "last entry", "durable", "committed", "applied"]);
  for (const [name] of columns) {
    const cell = element("th", name, numeric.has(name) ? "number" : "");
    cell.scope = "col";
    head.append(cell);
  }
  table.append(element("thead"), element("tbody"));
  table.tHead.append(head);
  for (const r of states) {
    const row = element("tr");
    if (several) row.append(element("td", run.groups[r.group].name));
    for (const [name, text, fields] of columns) {
      const value = text(r, app),
        changed = fields.some((f) => r.changed.has(f));
      const cell = element(
        "td",
        value,
        [numeric.has(name) ? "number" : "", changed ? "changed" : "", value === "down" || value === "out of service" ? "bad" : ""]
          .join(" ")
          .trim(),
      );
      if (changed) cell.title = "This event changed it.";
      row.append(cell);
    }
    table.tBodies[0].append(row);
  }
  showTogether(app);
}

// Lists the other events of the same lane and moment, which may be too close to be clicked.
function showTogether(app) {
  const {run, view} = app,
    strip = run.strip(run.lanes[view.at], run.groupOf[view.at]),
    time = run.times[view.at];
  const first = search(strip, run.timeOf, time),
    events = [];
  for (let k = first; k < strip.length && run.times[strip[k]] === time && events.length < 20; k++)
    if (strip[k] !== view.at) events.push(strip[k]);
  if (!events.length) return;
  byId("together").append(element("h3", "At the same moment"));
  const list = element("ol");
  list.style.cssText = "margin:0;padding:0;list-style:none";
  for (const event of events) {
    const item = eventButton(app, time, event, run.who(event), run.text(event), "");
    item.firstChild.addEventListener("click", () => app.select(event));
    list.append(item);
  }
  byId("together").append(list);
}

// Makes the lines of the explanation that begin with a time clickable.
function linkExplanation(app) {
  for (const row of document.querySelectorAll("#sequence .jump")) {
    row.addEventListener("click", () => app.goTo(parseFloat(row.textContent) * 1e6));
  }
  const why = byId("why");
  if (!why) return;
  const lines = why.textContent.split("\n");
  why.replaceChildren(
    ...lines.map((text) => {
      const line = element("div", text || " "),
        indent = /^ */.exec(text)[0].length,
        time = /^ *(\d+\.\d{6})s /.exec(text);
      line.style.paddingLeft = indent + 2 + "ch";
      line.style.textIndent = -indent - 2 + "ch";
      if (time) {
        line.className = "jump";
        line.addEventListener("click", () => app.goTo(Number(time[1]) * 1e6));
      }
      return line;
    }),
  );
  const more = byId("more");
  more.hidden = why.scrollHeight <= why.clientHeight + 4;
  more.addEventListener("click", () => {
    const open = why.classList.toggle("open");
    more.setAttribute("aria-expanded", open);
    more.textContent = open ? "Show less" : "Show the whole explanation";
    app.resize();
  });
}
