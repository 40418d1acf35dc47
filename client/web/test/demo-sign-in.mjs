// Adds single sign-on to the running playground of `make demo-sign-in`, until it gets SIGTERM.
//
// Usage: node demo-sign-in.mjs PLAYGROUND USER...
import { rmdirSync } from "node:fs";
import { join, resolve } from "node:path";

import { SignOn } from "./sign-on.mjs";
import { Ward } from "./ward.mjs";

const [playground, ...users] = process.argv.slice(2);
const ward = new Ward();
rmdirSync(ward.folder);
ward.cluster = resolve(playground);
ward.app = join(ward.cluster, "web");

async function stop(status) {
  for (const close of ward.closers) await close();
  process.exit(status);
}

process.on("SIGTERM", () => stop(0));
try {
  ward.info = await ward.ctl("playground", "status");
  const signOn = await SignOn.start(ward, users);
  console.log(`ready ${ward.info.gateways[0].web}/ ${signOn.url}`);
} catch (error) {
  console.error(error);
  await stop(1);
}
