// Returns the events whose words contain all words of the query.
function findEvents(run, query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) return [];
  const texts = run.data.texts.map((text) => text.toLowerCase()),
    out = [],
    lanes = new Map();
  for (let i = 0; i < run.count; i++) {
    const lane = run.lanes[i];
    if (!lanes.has(lane)) lanes.set(lane, run.who(i) + " ");
    const text = lanes.get(lane) + texts[run.textOf[i]];
    if (words.every((word) => text.includes(word))) out.push(i);
  }
  return out;
}

function startSearch(app) {
  const field = byId("query");
  const search_ = () => {
    app.view.query = field.value;
    app.found = findEvents(app.run, field.value);
    byId("found").textContent = field.value.trim() ? app.found.length.toLocaleString("en") + " found" : "";
    app.redraw();
  };
  const step = (forward) => {
    const time = /^\s*(\d+(?:\.\d+)?)\s*(s|ms)\s*$/.exec(field.value);
    if (time) return app.goTo(Number(time[1]) * (time[2] === "s" ? 1e6 : 1e3));
    if (!app.found.length) return undefined;
    // Without a selection, the search begins at the start of the view.
    const here = app.view.at >= 0 ? app.view.at : Math.max(search(app.order, app.run.timeOf, app.view.from) - 1, -1);
    const next = forward ? app.found.find((i) => i > here) : app.found.findLast((i) => i < here);
    const event = next === undefined ? app.found[forward ? 0 : app.found.length - 1] : next;
    app.select(event);
    byId("found").textContent = (app.found.indexOf(event) + 1).toLocaleString("en") + " of " + app.found.length.toLocaleString("en");
    return undefined;
  };
  field.value = app.view.query;
  field.addEventListener("input", search_);
  field.addEventListener("keydown", (e) => {
    if (e.key === "Enter") step(!e.shiftKey);
  });
  byId("next").addEventListener("click", () => step(true));
  byId("previous").addEventListener("click", () => step(false));
  if (app.view.query) search_();
}
