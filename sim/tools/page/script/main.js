// App connects the parts of the page. The functions that draw and list things read it.
class App {
  constructor(run) {
    this.run = run;
    this.view = new View(run);
    this.canvas = byId("timeline");
    this.overview = byId("overview");
    this.ink = readTheme();
    this.found = [];
    this.arrows = [];
    this.texts = [];
    this.spots = new Map();
    this.shown = new Set(); // the events that are listed
    this.everything = false;
    this.dragging = false;
    this.important = new Set(); // lanes of clients that took part in these events
    this.order = Int32Array.from({length: run.count}, (_, i) => i);
    this.main = run.violations.length ? run.violations[0] : null;
  }

  start() {
    const {run, view} = this;
    byId("app").hidden = false;
    this.chooseGroups();
    const linked = view.read(location.hash, run);
    if (!linked) this.openAtViolation();
    this.list();
    fillGroups(this);
    fillLegend(this);
    fillPictures(this);
    linkExplanation(this);
    startSearch(this);
    startPointer(this);
    startOverview(this);
    startKeys(this);
    this.startButtons();
    this.resize();
    this.scrollTo(view.at);
    showState(this);
    markCurrent(this);
  }

  startButtons() {
    const {view} = this,
      middle = () => view.gutter + view.width / 2;
    const on = (id, action) =>
      byId(id).addEventListener("click", () => {
        action();
        this.redraw();
      });
    on("in", () => view.zoom(2, middle()));
    on("out", () => view.zoom(0.5, middle()));
    on("all", () => view.show(view.first, view.last));
    on("violation", () => this.toViolation());
    on("further", () => {
      this.everything = true;
      this.list();
    });
    byId("violation").hidden = !this.main;
    byId("scroll").addEventListener("scroll", () => {
      view.scroll = byId("scroll").scrollTop;
      this.redraw();
    });
    new ResizeObserver(() => this.resize()).observe(byId("scroll"));
    window.addEventListener("hashchange", () => {
      if (location.hash === view.write() || !view.read(location.hash, this.run)) return;
      this.list();
      showState(this);
      markCurrent(this);
      this.redraw();
    });
    const repaint = () => {
      this.ink = readTheme();
      fillLegend(this);
      this.resize();
      this.paint();
    };
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", repaint);
    window.addEventListener("beforeprint", () => {
      document.documentElement.classList.add("printing");
      repaint();
    });
    window.addEventListener("afterprint", () => {
      document.documentElement.classList.remove("printing");
      repaint();
    });
    document.addEventListener("click", (e) => {
      // a menu closes when something else is clicked
      for (const menu of document.querySelectorAll(".menu[open]")) if (!menu.contains(e.target)) menu.open = false;
    });
  }

  // Chooses the partition of the violation, or the one with the most events.
  chooseGroups() {
    const {run, view} = this;
    let place_ = this.main && this.main.group ? run.groups.findIndex((g) => g.id === this.main.group) : -1;
    if (place_ < 0) place_ = Math.max(run.groupOf[run.lines.findLast((l) => l.event >= 0 && run.groupOf[l.event])?.event ?? -1] - 1, -1);
    if (!(place_ >= 0)) {
      const counts = run.groups.map(() => 0);
      for (const group of run.groupOf) if (group) counts[group - 1]++;
      place_ = counts.indexOf(Math.max(...counts));
    }
    if (run.groups.length) view.groups.add(place_ + 1);
  }

  // Shows the violation and the last events that led to it.
  openAtViolation() {
    const {run, view} = this;
    if (!this.main || !run.count) return;
    const known = run.lines.filter((l) => l.event >= 0),
      end = known.findLast((l) => l.violates) || known[known.length - 1];
    view.root = -1;
    view.at = this.main.event >= 0 ? this.main.event : end ? end.event : run.count - 1;
    const at = this.main.at >= 0 ? this.main.at : run.times[view.at],
      from = known.length ? known[Math.floor(known.length / 2)].at : at - 1e6;
    const wide = Math.max((at - from) * 1.4, 20000);
    view.show(at - wide * 0.8, at + wide * 0.2);
  }

  toViolation() {
    if (!this.main) return;
    this.openAtViolation();
    this.list();
    this.scrollTo(this.view.at);
    this.refresh();
  }

  // Selects an event: its causes are listed, and the state after it is shown.
  select(event) {
    this.view.root = event;
    this.everything = false;
    this.list();
    this.look(event);
  }

  // Shows the state after an event. The list stays as it is.
  look(event) {
    const {run, view} = this,
      group = run.groupOf[event];
    view.at = event;
    view.reveal(run.times[event]);
    if (group && !view.groups.has(group)) {
      view.groups.add(group);
      fillGroups(this);
      this.arrange();
    }
    this.scrollTo(event);
    this.refresh();
  }

  // Scrolls the timeline, if needed, so that the lane of an event is in view.
  scrollTo(event) {
    const part = event >= 0 && partOf(this.lanes, this.run, event),
      box = byId("scroll");
    if (part && (part.marks < box.scrollTop + size.axis + 20 || part.marks > box.scrollTop + this.height - 20))
      box.scrollTop = part.marks - this.height / 2;
  }

  refresh() {
    showState(this);
    markCurrent(this);
    this.redraw();
  }

  // Lists the explanation of the violation again.
  toExplanation() {
    this.view.root = -1;
    this.list();
    this.refresh();
  }

  // Selects the next or the previous event of the lane.
  step(by) {
    const {run, view} = this,
      at = Math.max(view.at, 0),
      strip = run.strip(run.lanes[at], run.groupOf[at]);
    const next = strip[strip.indexOf(at) + by];
    if (next !== undefined) this.select(next);
  }

  goTo(us) {
    const {view, run} = this,
      half = Math.min((view.to - view.from) / 2, 250000);
    view.show(us - half, us + half);
    view.at = Math.max(search(this.order, run.timeOf, us + 1) - 1, 0);
    this.refresh();
  }

  list() {
    listHistory(this);
    const listed = [...byId("history").querySelectorAll("button")].map((b) => Number(b.dataset.event)).filter((i) => i >= 0);
    this.shown = new Set(this.main || this.view.root >= 0 ? listed : []);
    this.arrange();
  }

  arrange() {
    this.important = new Set([...this.shown].map((i) => this.run.lanes[i]).filter((lane) => lane < 0));
    this.lanes = arrange(this.run, this.view, this.important);
    this.resize();
  }

  resize() {
    const box = byId("scroll"),
      printing = document.documentElement.classList.contains("printing");
    this.width = box.clientWidth;
    const many = this.lanes.rows.find((row) => row.others); // on paper, a few of many clients are enough
    this.height = printing ? Math.min(many ? many.y + 60 : this.lanes.height, 900) : box.clientHeight;
    this.view.gutter = this.width < 900 ? 72 : 92;
    this.view.width = this.width - this.view.gutter;
    byId("tall").style.height = Math.max(this.lanes.height - this.height, 0) + "px";
    this.redraw();
  }

  redraw() {
    if (this.waiting) return;
    this.waiting = requestAnimationFrame(() => {
      this.waiting = 0;
      this.paint();
    });
  }

  paint() {
    if (!this.dragging) {
      // while the reader drags, the lanes keep their places
      this.lanes = arrange(this.run, this.view, this.important);
      byId("tall").style.height = Math.max(this.lanes.height - this.height, 0) + "px";
    }
    draw(this);
    drawOverview(this);
    clearTimeout(this.saving); // browsers refuse to change the address too often
    this.saving = setTimeout(() => history.replaceState(null, "", this.view.write()), 200);
  }
}

// Says in the page that something went wrong, or that a part of the run is missing.
function notify(text) {
  byId("notice").textContent = text;
  byId("notice").hidden = false;
}

async function main() {
  if (!window.DecompressionStream) throw new Error("this browser is too old to unpack the run; browsers since 2023 can");
  const data = await unpack(byId("data").textContent),
    run = new Run(data),
    missing = data.before + data.after;
  if (missing)
    notify(
      "This run has " +
        (run.count + missing).toLocaleString("en") +
        " events, too many for one page. The page shows " +
        run.count.toLocaleString("en") +
        " of them, from " +
        moment(run.from) +
        " to " +
        moment(run.to) +
        ".",
    );
  window.app = new App(run);
  window.app.start();
}

main().catch((error) => {
  notify("The timeline cannot be shown: " + error.message);
  throw error;
});
