// For tests/perf/report.py: prints the milliseconds until the console's report shows this number of STATs, once for each run.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { Phone } from "./phone.mjs";
import { BIN, Ward } from "./ward.mjs";

const [socket, stats, runs] = process.argv.slice(2);
const ward = new Ward();
const server = spawn(join(BIN, "wardpostctl"), ["console", "--socket", socket], { stdio: ["ignore", "pipe", "inherit"] });
try {
  const admin = new Phone(ward, { viewport: { width: 1280, height: 860 } });
  for await (const line of createInterface(server.stdout)) {
    if (!line.includes("http://")) continue;
    await admin.launch(line.trim());
    break;
  }
  const open = (name) => admin.page.getByRole("link", { name, exact: true }).click();
  for (let run = 0; run < Number(runs); run++) {
    await open("Cluster");
    await admin.sees("Gateway");
    const start = performance.now();
    await open("Report");
    await admin.page.getByRole("cell", { name: stats }).first().waitFor();
    console.log((performance.now() - start).toFixed(0));
  }
} finally {
  server.kill();
  await ward.stop();
}
