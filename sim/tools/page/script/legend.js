// Fills the list of partitions. A partition is a raft group, or has a single copy.
function fillGroups(app) {
  const {run, view} = app,
    list = byId("groupList");
  const title = () => {
    byId("groups").firstElementChild.textContent = "Partitions (" + view.groups.size + " of " + run.groups.length + ")";
  };
  byId("groups").hidden = run.groups.length < 2;
  list.replaceChildren();
  run.groups.forEach((group, place_) => {
    const line = element("label"),
      box = element("input");
    box.type = "checkbox";
    box.checked = view.groups.has(place_ + 1);
    box.addEventListener("change", () => {
      if (box.checked) view.groups.add(place_ + 1);
      else view.groups.delete(place_ + 1);
      title();
      app.arrange();
      showState(app);
    });
    line.append(box, " " + group.name + (group.name.startsWith("group") ? "" : " (group " + group.id + ")"));
    list.append(line);
  });
  title();
}

// Fills a bar of the legend.
function bar(c, color, y, height, x = 0, width = 44) {
  c.fillStyle = color;
  c.fillRect(x, y, width, height);
}

// Draws a request in the legend. The end of its bar has the colour of the outcome.
function requestBar(c, back, end) {
  bar(c, back, 2, 12);
  bar(c, end, 2, 12, 41, 3);
}

function dashed(c, color, dash, paint) {
  c.strokeStyle = color;
  c.setLineDash(dash);
  paint();
  c.setLineDash([]);
}

// What the legend shows beside the signs of events: a text, and how its sample is drawn.
const samples = [
  ["leader; a colour for each term", (c, ink) => bar(c, ink.terms[1], 1, 14)],
  ["follower in that term", (c, ink) => bar(c, ink.terms[1], 11, 3)],
  ["candidate", (c, ink) => dashed(c, ink.terms[1], [3, 2], () => c.strokeRect(1, 2, 42, 12))],
  ["down or out of service", (c, ink) => bar(c, ink.down, 1, 14)],
  ["fault in force", (c, ink) => [ink["fault-paper"], ink.hatch].forEach((color) => bar(c, color, 1, 14))],
  ["request, answered", (c, ink) => requestBar(c, ink["good-paper"], ink.good)],
  ["request, refused or failed", (c, ink) => requestBar(c, ink["bad-paper"], ink.bad)],
  ["request without an answer", (c, ink) => bar(c, ink.waits, 2, 12)],
  ["message; zoom in to see them", sampleMessage],
  ["message that never arrived", sampleLoss],
  ["disk: a sync, a write", (c, ink) => [bar(c, ink.soft, 2, 12, 12, 1), bar(c, ink.faint, 8, 4, 30, 1)]],
];

function sampleMessage(c, ink) {
  c.strokeStyle = c.fillStyle = ink.soft;
  shape(c, false, [2, 3], [42, 13]);
  arrowHead(c, 2, 3, 42, 13, 6);
}

function sampleLoss(c, ink) {
  dashed(c, ink.bad, [4, 3], () => shape(c, false, [2, 3], [32, 9]));
  signs.crash(c, 34, 9);
}

const keyHelp = {
  "+ −": "zoom, as the wheel does",
  "← →": "move, as dragging does",
  "n p": "next, previous event",
  v: "violation",
  0: "whole run",
  "/": "search",
  Esc: "back to the explanation",
};

function fillLegend(app) {
  const sheet = byId("legendSheet"),
    {ink} = app;
  const add = (width, text, paint) => {
    const line = element("div"),
      canvas = element("canvas");
    paint(fit(canvas, width, 16), ink);
    line.append(canvas, text);
    sheet.append(line);
  };
  sheet.replaceChildren();
  const programs = app.run.names;
  const ofAnyGuest = app.run.requests.size ? /^(fault|request|message|disk)/ : /^(fault|message|disk)/;
  for (const [text, paint] of samples) if (!programs || ofAnyGuest.test(text)) add(44, text, paint);
  for (const [kind, text] of Object.entries(programs ? programMeanings : meanings)) add(44, text, (c) => sign(c, ink, kind, 22, 8));
  for (const [key, text] of Object.entries(keyHelp)) {
    const line = element("div");
    line.append(element("kbd", key), text);
    sheet.append(line);
  }
}

// Lists the pictures. Each is a page of its own, so it is shown in a frame that cannot reach this
// page.
function fillPictures(app) {
  const pictures = app.run.data.pictures || [];
  byId("pictures").hidden = !pictures.length;
  for (const picture of pictures) {
    const open = element("button", picture.Title);
    open.addEventListener("click", () => {
      const box = element("div", undefined, "picture"),
        close = element("button", "Close"),
        frame = element("iframe");
      frame.setAttribute("sandbox", "allow-scripts");
      frame.title = picture.Title;
      frame.srcdoc = picture.HTML;
      close.addEventListener("click", () => {
        box.remove();
        open.focus();
      });
      box.append(close, frame);
      document.body.append(box);
      byId("pictures").open = false;
      close.focus();
    });
    byId("pictureList").append(open);
  }
}
