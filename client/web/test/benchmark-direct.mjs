// The time from a tap on Send to the other page, with 40 ms of round trip to the gateway and none between the phones.
import { setTimeout as sleep } from "node:timers/promises";

import { Pair } from "./pair.mjs";

const ROUNDS = 5;
const MESSAGES = 7;
const PAUSE_MS = 900; // Receipts of the previous message have settled.
const cases = [
  { name: "direct", policy: "on", ratioMax: 0.5, times: [] },
  { name: "policy off", policy: "off", times: [] },
  { name: "peer traffic blocked", policy: "on", blocked: true, ratioMax: 1.1, times: [] },
];
const median = ({ times }) => times.sort((one, other) => one - other)[times.length >> 1];

const pair = new Pair();
try {
  await pair.start();
  await pair.lab("bad_wire", "cluster", "--delay", "20");
  for (let round = 0; round < ROUNDS; round++) {
    for (const { name, policy, blocked, times } of cases) {
      await (blocked ? pair.lab("cut", "ann", "bob") : pair.lab("heal"));
      await pair.ward.ctl("policy", "set", "direct_path", policy);
      await pair.reopen();
      await pair.linked(name === "direct");
      for (let number = 0; number < MESSAGES; number++) {
        await sleep(PAUSE_MS);
        times.push(await pair.deliver(`${name} ${round}.${number}`));
      }
    }
  }
  for (const one of cases) {
    const ratio = median(one) / median(cases[1]);
    const verdict = one.ratioMax ? `, ratio ${ratio.toFixed(2)} (target: at most ${one.ratioMax})` : "";
    console.log(`${one.name}: median ${median(one)} ms (${one.times[0]} to ${one.times.at(-1)})${verdict}`);
    if (ratio > one.ratioMax) process.exitCode = 1;
  }
} finally {
  await pair.stop();
}
