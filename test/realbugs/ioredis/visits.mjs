// @ts-check
// Counts visits in Redis. Once a command after the faults has its answer, no earlier one may still wait.

import { open } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";

/** @param {Error} error */
const report = (error) => console.log(error.message);

const device = await open("/dev/lockstep", "r+");
const redis = new Redis("redis://redis").on("error", report);
let waiting = 0;
const visits = setInterval(async () => {
  waiting++;
  await redis.incr("visits").catch(report);
  waiting--;
}, 200);

await device.write("wait faults\n");
await device.read(Buffer.alloc(100));
clearInterval(visits);

// By default there is no timeout, so a silent connection may hold up all commands. That is not checked.
if (await Promise.race([redis.ping().catch(report), sleep(60_000)])) {
  await sleep(10_000);
  await device.write(`${waiting === 0 ? "always" : "broken"} "each command gets an answer or an error"\n`);
}
process.exit();
