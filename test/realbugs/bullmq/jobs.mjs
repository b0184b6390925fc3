// @ts-check
// A worker of BullMQ, and a producer that checks that its jobs are run.

import { randomUUID } from "node:crypto";
import { writeFileSync, writeSync } from "node:fs";
import { open } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue, Worker } from "bullmq";

const patienceMs = 180_000; // a stalled job returns to the queue within a minute
const connection = { host: "redis", port: 6379 };
const device = await open("/dev/lockstep", "r+");

/** @param {string} line */
const say = (line) => writeSync(device.fd, `${line}\n`);

/** @param {Error} error */
const report = (error) => console.log(error.message);

/** @param {number} drainDelay @param {number} concurrency */
async function work(drainDelay, concurrency) {
  /** @param {import("bullmq").Job} job */
  const run = async (job) => {
    const take = randomUUID();
    say(`take ${take} jobs\nok ${take} ${job.name}`);
  };
  const worker = new Worker("jobs", run, { connection, drainDelay, concurrency, maxStalledCount: 100 });
  await worker.on("error", report).waitUntilReady();
  writeFileSync("/tmp/ready", "");
}

async function produce() {
  const queue = new Queue("jobs", { connection }).on("error", report);
  const [pauseMs, size] = [[500, 10], [100, 10], [5000, 10], [500, 100_000]][Math.floor(4 * Math.random())]; // at most one extreme
  let items = 0;
  const add = async () => {
    const item = items++;
    say(`add ${item} jobs ${item}`);
    const outcome = await queue.add(`${item}`, "x".repeat(size), { removeOnComplete: true }).then(() => "ok", () => "unknown");
    say(`${outcome} ${item}`);
  };

  say("queue jobs at-least-once\nwait faults");
  let over = false;
  const faults = device.read(Buffer.alloc(100)).then(() => (over = true));
  while (!over) {
    await Promise.race([faults, add()]);
    await Promise.race([faults, sleep(Math.random() < 0.97 ? 2 * pauseMs * Math.random() : 10_000)]);
  }
  for (let i = 0; i < 3; i++) {
    await sleep(2000);
    await add();
  }

  const name = '"the worker empties the queue once the faults are over"';
  const deadline = performance.now() + patienceMs;
  while (await queue.getJobCountByTypes("waiting", "active").catch(() => 1)) {
    if (performance.now() > deadline) {
      say(`broken ${name}`);
      return;
    }
    await sleep(2000);
  }
  say(`always ${name}\ndrain last jobs\nok last`);
}

const [role, drainDelay, concurrency] = process.argv.slice(2);
if (role === "work") {
  await work(Number(drainDelay), Number(concurrency));
} else {
  await produce();
  process.exit();
}
