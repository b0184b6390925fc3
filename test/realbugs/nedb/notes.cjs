// @ts-check
// Adds documents to NeDB. It does not sync them, so only those from before the run are checked.

const { appendFileSync } = require("node:fs");
const { promisify } = require("node:util");
const Datastore = require("nedb");

const oldDocuments = 100;
const db = new Datastore({ filename: "/data/notes.db" });

async function main() {
  await promisify(db.loadDatabase).call(db);
  if (process.argv[2] === "fill") {
    db.insert(Array.from({ length: oldDocuments }, (_, number) => ({ old: true, number })));
    return;
  }
  const left = await promisify(db.count).call(db, { old: true });
  const name = '"old documents survive"';
  appendFileSync("/dev/lockstep", left === oldDocuments ? `always ${name}\n` : `broken ${name} notes.cjs "${left} are left"\n`);
  db.persistence.setAutocompactionInterval(5000);
  setInterval(() => db.insert({ written: Date.now() }), 500);
}

main();
