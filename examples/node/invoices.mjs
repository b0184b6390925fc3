// @ts-check
// A service that hands out invoice numbers, and keeps the last one in a file.

import { open, readFile, rename } from "node:fs/promises";
import { createServer } from "node:http";

const folder = "/var/lib";
const file = `${folder}/last-invoice`;
const syncFolder = process.env.SYNC_FOLDER === "true";

/** @returns {Promise<number>} the last number that was saved, or 0 */
async function load() {
  try {
    return JSON.parse(await readFile(file, "utf8"));
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === "ENOENT") return 0;
    throw error;
  }
}

/**
 * Replaces the file atomically.
 * @param {number} number
 * @returns {Promise<void>}
 */
async function save(number) {
  const draft = await open(`${file}.tmp`, "w");
  await draft.writeFile(JSON.stringify(number));
  await draft.sync();
  await draft.close();
  await rename(`${file}.tmp`, file);
  if (syncFolder) {
    const names = await open(folder, "r");
    await names.sync();
    await names.close();
  }
}

// Each request waits for the one before it. An error of the disk ends the process.
let last = Promise.resolve(await load());
createServer(async (_, response) => {
  last = last.then(async (number) => {
    await save(number + 1);
    return number + 1;
  });
  response.end(String(await last));
}).listen(8080);
