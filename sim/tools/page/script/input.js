// Returns what is drawn at a place of the timeline: an event, a message, a fault or an operation of a
// disk, each with its text.
function thingAt(app, x, y) {
  const {run, view, lanes} = app;
  if (x < view.gutter || y < view.scroll + size.axis) return null;
  for (const row of lanes.rows) {
    if (y < row.y || y >= row.y + row.height) continue;
    if (row.client) {
      const levels = run.requests.get(row.lane),
        near = (q) => view.x(q.from) - 3 <= x && Math.max(view.x(q.to), view.x(q.from) + 3) + 3 >= x;
      const r = (row.dense ? levels.flat() : levels[Math.floor((y - row.y) / size.client)] || []).find(near);
      return r ? {event: r.answer >= 0 ? r.answer : r.sent, text: requestText(run, r)} : arrowAt(app, x, y);
    }
    const part = row.parts.find((p) => y >= p.y && y < p.y + p.height);
    const event = part && markAt(app, part, x, y);
    if (event >= 0) return {event, text: moment(run.times[event]) + "  " + run.who(event) + " " + run.text(event)};
    const fault = row.faults.find(
      (f) => y >= f.y && y < f.y + size.fault && view.x(f.fault.from) - 3 <= x && view.x(Math.max(f.fault.to, f.fault.from)) + 3 >= x,
    );
    if (fault) return {event: fault.fault.event, text: moment(fault.fault.from) + "  " + fault.fault.text};
    const arrow = arrowAt(app, x, y);
    return arrow || (part ? spanOrDisk(app, part, x) : null);
  }
  return arrowAt(app, x, y);
}

function requestText(run, r) {
  const end = r.answer >= 0 ? "\n" + moment(run.times[r.answer]) + "  " + run.text(r.answer) : "\nno answer";
  return moment(r.from) + "  " + run.who(r.sent) + " " + run.text(r.sent) + end;
}

// Returns the event of a strip that is nearest to a place, or -1 if none is near.
function markAt(app, part, x, y) {
  if (Math.abs(y - part.marks) > 9) return -1;
  const {run, view} = app,
    placed = place(run, view, run.strip(part.lane, part.group));
  const nearestOf = (list) => {
    let best = -1,
      least = 7;
    list.x.forEach((at, k) => {
      if (Math.abs(at - x) < least) [best, least] = [list.events[k], Math.abs(at - x)];
    });
    return best;
  };
  const major = placed.apart ? -1 : nearestOf(placeMajor(run, view, run.major(part.lane, part.group)));
  return major >= 0 ? major : nearestOf(placed);
}

function arrowAt(app, x, y) {
  const {run} = app,
    m = run.messages;
  for (const a of app.arrows) {
    const length = Math.hypot(a.x2 - a.x1, a.y2 - a.y1) || 1,
      along = ((x - a.x1) * (a.x2 - a.x1) + (y - a.y1) * (a.y2 - a.y1)) / length;
    const off = Math.abs((x - a.x1) * (a.y2 - a.y1) - (y - a.y1) * (a.x2 - a.x1)) / length;
    if (off > 4 || along < -2 || along > length + 2) continue;
    const fate = run.data.texts[m.fate[a.k]],
      took = a.lost ? "never arrives" : "takes " + duration(m.took[a.k]);
    const words = run.data.texts[m.text[a.k]] || m.bytes[a.k] + " bytes";
    return {
      event: -1,
      text:
        moment(m.at[a.k]) +
        "  " +
        run.name(m.from[a.k]) +
        " → " +
        run.name(m.to[a.k]) +
        ", " +
        took +
        (fate ? " (" + fate + ")" : "") +
        "\n" +
        words,
    };
  }
  return null;
}

// Describes the role of a replica, or the operation of a disk, at a place.
function spanOrDisk(app, part, x) {
  const {run, view} = app,
    t = view.time(x);
  if (part.replica) {
    const span = part.replica.spans.findLast((s) => s.from <= t);
    if (!span) return null;
    return {
      event: -1,
      text:
        run.name(part.lane) +
        ", " +
        run.groups[part.group - 1].name +
        ": " +
        (span.up ? run.data.roles[span.role] + " in term " + span.term : "down") +
        "\nfrom " +
        moment(span.from) +
        " to " +
        moment(span.to),
    };
  }
  const list = run.disk.get(part.lane) || [],
    k = search(list, (op) => op.at, view.time(x - 3));
  if (k >= list.length || list[k].at > view.time(x + 3)) return null;
  return {
    event: -1,
    text:
      moment(list[k].at) +
      "  " +
      run.name(part.lane) +
      " disk: " +
      run.data.texts[list[k].text] +
      (list[k].error ? "\nfails: " + run.data.texts[list[k].error] : ""),
  };
}

function startPointer(app) {
  const {canvas, view} = app,
    tip = byId("tip");
  let drag = null;
  const local = (e) => {
    const box = canvas.getBoundingClientRect();
    return [e.clientX - box.left, e.clientY - box.top + view.scroll];
  };
  canvas.addEventListener(
    "wheel",
    (e) => {
      const [x] = local(e);
      if (x < view.gutter) return; // over the names, the wheel scrolls
      e.preventDefault();
      if (e.shiftKey || Math.abs(e.deltaX) > Math.abs(e.deltaY)) view.move((e.deltaX || e.deltaY) / view.width);
      else view.zoom(Math.exp(-Math.max(-120, Math.min(120, e.deltaY)) / 300), x);
      tip.hidden = true;
      app.redraw();
    },
    {passive: false},
  );
  canvas.addEventListener("pointerdown", (e) => {
    drag = {x: e.clientX, y: e.clientY, from: view.from, to: view.to, scroll: view.scroll, moved: false};
    canvas.setPointerCapture(e.pointerId);
  });
  canvas.addEventListener("pointermove", (e) => {
    if (drag) {
      const dx = e.clientX - drag.x,
        dy = e.clientY - drag.y;
      drag.moved = drag.moved || Math.hypot(dx, dy) > 4;
      if (!drag.moved) return;
      app.dragging = true;
      canvas.classList.add("dragging");
      const by = (-dx / view.width) * (drag.to - drag.from);
      view.show(drag.from + by, drag.to + by);
      byId("scroll").scrollTop = drag.scroll - dy;
      app.redraw();
      return;
    }
    const [x, y] = local(e),
      thing = thingAt(app, x, y);
    tip.hidden = !thing;
    canvas.style.cursor = thing && thing.event >= 0 ? "pointer" : "";
    if (!thing) return;
    tip.textContent = thing.text;
    tip.style.left = Math.max(4, Math.min(e.clientX + 14, window.innerWidth - tip.offsetWidth - 8)) + "px";
    tip.style.top = (e.clientY + 18 + tip.offsetHeight > window.innerHeight ? e.clientY - tip.offsetHeight - 10 : e.clientY + 18) + "px";
  });
  canvas.addEventListener("pointerup", (e) => {
    canvas.classList.remove("dragging");
    const clicked = drag && !drag.moved;
    drag = null;
    app.dragging = false;
    app.redraw();
    if (!clicked) return;
    const thing = thingAt(app, ...local(e));
    if (thing && thing.event >= 0) app.select(thing.event);
  });
  canvas.addEventListener("pointerleave", () => {
    tip.hidden = true;
  });
}

function startOverview(app) {
  const {overview, view, run} = app;
  let held = false;
  const center = (e) => {
    const t = run.from + ((e.clientX - overview.getBoundingClientRect().left - view.gutter) / view.width) * (run.to - run.from),
      half = (view.to - view.from) / 2;
    view.show(t - half, t + half);
    app.redraw();
  };
  overview.addEventListener("pointerdown", (e) => {
    held = true;
    overview.setPointerCapture(e.pointerId);
    center(e);
  });
  overview.addEventListener("pointermove", (e) => {
    if (held) center(e);
  });
  overview.addEventListener("pointerup", () => {
    held = false;
  });
}

// Closes open menus and pictures. It reports whether there were any.
function closeMenus() {
  const open = document.querySelectorAll(".menu[open], .picture");
  for (const menu of open) {
    if (menu.matches(".picture")) menu.remove();
    else menu.open = false;
  }
  return open.length > 0;
}

function startKeys(app) {
  const {view} = app,
    middle = () => view.gutter + view.width / 2,
    scroll = (by) => {
      byId("scroll").scrollTop += by;
    };
  const keys = {
    "+": () => view.zoom(1.5, middle()),
    "=": () => view.zoom(1.5, middle()),
    "-": () => view.zoom(1 / 1.5, middle()),
    ArrowLeft: () => view.move(-0.15),
    ArrowRight: () => view.move(0.15),
    ArrowUp: () => scroll(-60),
    ArrowDown: () => scroll(60),
    PageUp: () => view.move(-0.9),
    PageDown: () => view.move(0.9),
    Home: () => view.show(app.run.from, app.run.from + view.to - view.from),
    End: () => view.show(app.run.to - view.to + view.from, app.run.to),
    n: () => app.step(1),
    p: () => app.step(-1),
    v: () => app.toViolation(),
    0: () => view.show(view.first, view.last),
    Escape: () => closeMenus() || app.toExplanation(),
  };
  document.addEventListener("keydown", (e) => {
    const typing = /^(INPUT|IFRAME)$/.test(e.target.tagName),
      own = e.target === app.canvas || e.target === document.body;
    if (e.ctrlKey || e.metaKey || e.altKey || typing) return;
    if (e.key === "/") {
      e.preventDefault();
      byId("query").focus();
      return;
    }
    // Arrow keys in a list move through the list.
    if (!own && /^Arrow(Up|Down)$/.test(e.key) && e.target.closest("#history")) {
      const item = e.target.parentElement,
        next = e.key === "ArrowUp" ? item.previousElementSibling : item.nextElementSibling;
      e.preventDefault();
      if (next && next.firstChild.focus) {
        next.firstChild.focus();
        next.firstChild.click();
      }
      return;
    }
    if (!keys[e.key] || (!own && /^(Arrow|Page|Home|End)/.test(e.key))) return;
    e.preventDefault();
    keys[e.key]();
    app.redraw();
  });
}
