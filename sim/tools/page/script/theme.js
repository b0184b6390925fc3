// Reads the colours of the style sheet, which depend on the scheme that the reader prefers.
function readTheme() {
  const style = getComputedStyle(document.documentElement),
    ink = {};
  for (const name of [
    "paper",
    "shade",
    "edge",
    "ink",
    "soft",
    "faint",
    "accent",
    "accent-paper",
    "bad",
    "bad-paper",
    "good",
    "good-paper",
    "fault",
    "fault-paper",
    "found",
  ]) {
    ink[name] = style.getPropertyValue("--" + name).trim();
  }
  ink.terms = [0, 1, 2, 3, 4].map((n) => style.getPropertyValue("--term" + n).trim());
  ink.text = getComputedStyle(document.body).fontFamily;
  ink.hatch = hatch(ink.fault, 0.35, 6);
  ink.down = hatch(ink.soft, 0.45, 5);
  ink.waits = hatch(ink.soft, 0.9, 4);
  return ink;
}

// Returns a pattern of diagonal lines, which can be told apart without colours.
function hatch(color, alpha, step) {
  const tile = document.createElement("canvas"),
    c = tile.getContext("2d");
  tile.width = tile.height = step;
  c.strokeStyle = color;
  c.globalAlpha = alpha;
  c.beginPath();
  for (const shift of [-step, 0, step]) {
    c.moveTo(shift - 1, step + 1);
    c.lineTo(shift + step + 1, -1);
  }
  c.stroke();
  return c.createPattern(tile, "repeat");
}

// Makes the bitmap of a canvas as sharp as the screen and returns its context.
function fit(canvas, width, height) {
  const scale = Math.max(window.devicePixelRatio || 1, document.documentElement.classList.contains("printing") ? 2 : 1);
  canvas.width = Math.round(width * scale);
  canvas.height = Math.round(height * scale);
  canvas.style.width = width + "px";
  canvas.style.height = height + "px";
  const c = canvas.getContext("2d");
  c.setTransform(scale, 0, 0, scale, 0, 0);
  return c;
}

// Draws a text that is cut off after the given width, with a halo if its colour is given. It returns
// the width that the text took.
function label(c, text, x, y, width, halo) {
  if (width < 12) return 0;
  let full = c.measureText(text).width;
  if (full > width) {
    let keep = Math.floor((text.length * (width - 8)) / full);
    while (keep > 0 && c.measureText(text.slice(0, keep) + "…").width > width) keep--;
    if (keep < 2) return 0;
    text = text.slice(0, keep) + "…";
    full = width;
  }
  if (halo) {
    c.strokeStyle = halo;
    c.lineWidth = 3;
    c.lineJoin = "round";
    c.strokeText(text, x, y);
  }
  c.fillText(text, x, y);
  return full;
}
