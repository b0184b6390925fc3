// Reads the data of the run, which the page contains as compressed JSON in base64.
async function unpack(text) {
  const packed = atob(text.trim());
  const bytes = new Uint8Array(packed.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = packed.charCodeAt(i);
  const plain = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return JSON.parse(await new Response(plain).text());
}

// Turns a column of differences back into values.
function values(differences) {
  const out = new Float64Array(differences.length);
  let last = 0;
  for (let i = 0; i < out.length; i++) out[i] = last += differences[i];
  return out;
}

// Returns the first place in a sorted list whose time is at least t. Only places from low up to high
// are searched.
function search(list, timeOf, t, low = 0, high = list.length) {
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(list[middle]) < t) low = middle + 1;
    else high = middle;
  }
  return low;
}

// Formats a time of the run like the text of sim explain does.
function moment(us) {
  return (us / 1e6).toFixed(6) + "s";
}

// Formats a length of time with three digits.
function duration(us) {
  const [value, unit] = us < 1000 ? [us, "µs"] : us < 1e6 ? [us / 1000, "ms"] : [us / 1e6, "s"];
  return Number(value.toPrecision(3)) + " " + unit;
}
