// @ts-check
// Asks for invoice numbers, and checks that it never gets one twice.

import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** @returns {Promise<number>} a new number, after as many attempts as that takes */
async function nextNumber() {
  for (;;) {
    try {
      const post = request("http://invoices:8080", { method: "POST", signal: AbortSignal.timeout(2000) });
      const [response] = await once(post.end(), "response");
      return JSON.parse(await text(response));
    } catch (error) {
      console.log(`the request is repeated after ${error}`);
      await sleep(500);
    }
  }
}

/** @type {Set<number>} */
const seen = new Set();
while (seen.size < 15) {
  const number = await nextNumber();
  if (seen.has(number)) {
    console.error(`invoice number ${number} was given out twice`);
    process.exit(1);
  }
  seen.add(number);
  await sleep(200);
}
