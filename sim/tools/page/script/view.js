// View is what the reader has chosen to see. All of it is in the address, after the #.
class View {
  constructor(run) {
    Object.assign(this, {from: run.from, to: run.to, first: run.from, last: run.to, scroll: 0, gutter: 92, width: 1000});
    this.root = -1; // the event whose causes are listed; -1 for the explanation of the violation
    this.at = -1; // the event whose state is shown
    this.groups = new Set();
    this.query = "";
  }

  x(t) {
    return this.gutter + ((t - this.from) / (this.to - this.from)) * this.width;
  }

  time(x) {
    return this.from + ((x - this.gutter) / this.width) * (this.to - this.from);
  }

  // Shows a range of time. It stays within the run and is at least 20 µs wide.
  show(from, to) {
    const wide = Math.min(Math.max(to - from, 20), this.last - this.first),
      middle = (from + to) / 2;
    this.from = Math.min(Math.max(middle - wide / 2, this.first), this.last - wide);
    this.to = this.from + wide;
  }

  // Makes the range narrower by a factor. The time at x stays where it is.
  zoom(factor, x) {
    const t = this.time(x),
      share = (x - this.gutter) / this.width,
      wide = Math.min(Math.max((this.to - this.from) / factor, 20), this.last - this.first);
    this.show(t - share * wide, t + (1 - share) * wide);
  }

  move(share) {
    const by = share * (this.to - this.from);
    this.show(this.from + by, this.to + by);
  }

  // Moves the range, if needed, so that a time is in view.
  reveal(t) {
    const wide = this.to - this.from;
    if (t < this.from + wide * 0.03 || t > this.to - wide * 0.06) this.show(t - wide * 0.6, t + wide * 0.4);
  }

  write() {
    const parts = ["t=" + Math.round(this.from) + "-" + Math.round(this.to), "g=" + [...this.groups].join(",")];
    if (this.root >= 0) parts.push("e=" + this.root);
    if (this.at >= 0) parts.push("s=" + this.at);
    if (this.query) parts.push("q=" + encodeURIComponent(this.query));
    return "#" + parts.join("&");
  }

  // Takes over an address. It ignores what does not fit the run, and reports whether there was a
  // range of time in it.
  read(hash, run) {
    const found = new Map(
      hash
        .replace(/^#/, "")
        .split("&")
        .map((part) => [part.slice(0, 1), part.slice(2)]),
    );
    const range = /^(\d+)-(\d+)$/.exec(found.get("t") || "");
    if (!range) return false;
    const event = (name) => {
      const n = Number(found.get(name) || -1);
      return Number.isInteger(n) && n >= 0 && n < run.count ? n : -1;
    };
    this.show(Number(range[1]), Number(range[2]));
    this.root = event("e");
    this.at = event("s");
    const groups = (found.get("g") || "")
      .split(",")
      .map(Number)
      .filter((g) => g >= 1 && g <= run.groups.length);
    if (groups.length) this.groups = new Set(groups);
    try {
      this.query = decodeURIComponent(found.get("q") || "");
    } catch {
      this.query = "";
    }
    return true;
  }
}
