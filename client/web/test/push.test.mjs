// Notifications. Chromium subscribes only through its vendor's service, so PushManager is replaced, and what the mock
// service has decrypted is injected through the DevTools protocol.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { Camera } from "./camera.mjs";
import { replacePushManager } from "./notifications.mjs";
import { Phone } from "./phone.mjs";
import { BIN, eventually, ROOT, run, Ward } from "./ward.mjs";

const WARNING = "This device will not ring";
const ward = new Ward();
const mock = spawn(join(ROOT, "client/web/test/push-service/run"), [ward.folder], { stdio: ["pipe", "pipe", "inherit"] });
const lines = createInterface({ input: mock.stdout })[Symbol.asyncIterator]();
let ann, lab, devtools, worker, subscription;

async function service(...command) {
  if (command.length > 0) mock.stdin.write(`${JSON.stringify(command)}\n`);
  return JSON.parse((await lines.next()).value);
}

const origin = () => new URL(ward.url).origin;
const permit = (setting) => devtools.send("Browser.setPermission", { origin: origin(), permission: { name: "notifications" }, setting });
const listed = (state) => eventually(async () => assert.equal((await ward.ctl("device", "list", "ann")).devices[0].push, state));
const inject = (data) =>
  devtools.send("ServiceWorker.deliverPushMessage", { origin: origin(), registrationId: worker.registrationId, data });
const wakeUp = (kind) =>
  eventually(async () => (await service("requests", subscription.clientHash)).find(({ text }) => text.includes(`"${kind}"`)).text);

// Polling getNotifications() can delete a notification that is about to appear, so the browser's own log is used.
const titles = [];
const times = (title) => titles.filter((other) => other === title).length;
const standing = (title) =>
  ann.page.evaluate(
    async (wanted) => (await (await navigator.serviceWorker.ready).getNotifications()).filter((one) => one.title === wanted).length,
    title,
  );
const hide = (value) =>
  ann.page.evaluate((hidden) => {
    Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, value);
// The DevTools protocol cannot send this event.
const changeSubscription = () =>
  ann.context
    .serviceWorkers()
    .at(-1)
    .evaluate(() => self.dispatchEvent(Object.assign(new Event("pushsubscriptionchange"), { waitUntil() {} })));
const displayed = (title) => eventually(() => assert.ok(titles.includes(title), `${title} is not in ${titles}`));

async function closeDialogs() {
  await ann.choose("Close");
  await ann.button("Test again").waitFor({ state: "detached" });
  await ann.choose("Close");
}

before(async () => {
  const { host } = await service();
  await ward.start();
  const key_file = join(ward.folder, "push.key");
  await run(join(BIN, "wardpostctl"), ["keygen", "push", key_file]);
  const push = { key_file, contact: "mailto:it@ward.example", hosts: host, ca_file: join(ward.folder, "push-ca.pem") };
  appendFileSync(join(ward.cluster, "gateway-1/gateway.yaml"), `push: ${JSON.stringify(push)}\n`);
  await ward.gateways("kill");
  await ward.gateways("start");
  lab = await ward.integration("lab");
  ann = await Phone.enrolled(ward, "ann", { pin: "" });
  await ann.installed();
  await ward.ctl("backup", "create", join(ward.folder, "backup"));
  await ann.context.exposeFunction(
    "mockSubscribe",
    async (key) => (subscription = await service("subscribe", Buffer.from(key).toString("base64url"))),
  );
  await ann.context.addInitScript(replacePushManager);
  devtools = await ann.context.newCDPSession(ann.page);
  devtools.on("ServiceWorker.workerVersionUpdated", ({ versions }) => (worker = versions.at(-1) ?? worker));
  devtools.on("BackgroundService.backgroundServiceEventReceived", ({ backgroundServiceEvent: event }) => {
    if (event.eventName === "Notification displayed") titles.push(...event.eventMetadata.map(({ value }) => value));
  });
  await devtools.send("ServiceWorker.enable");
  await devtools.send("BackgroundService.startObserving", { service: "notifications" });
  await devtools.send("BackgroundService.setRecording", { service: "notifications", shouldRecord: true });
});
after(() => {
  mock.stdin.end();
  return ward.stop();
});

test("a phone that cannot be woken tells its owner and the operator", async () => {
  await permit("denied");
  await ann.page.reload();
  await ann.sees("Sound is off"); // Nobody has touched the reloaded page.
  await ann.sees("Also: Keep Wardpost open, or it will not ring");
  await ann.audit();
  await ann.page.getByText("Tap to turn it on").tap();
  await ann.page.getByText(WARNING).click();
  await ann.sees("Notifications are blocked");
  await listed("denied");
});

test("notifications are turned on and tested in the settings", async () => {
  await permit("prompt");
  await ann.page.reload();
  await ann.page.getByText("Tap to turn it on").tap(); // A second after the start, this banner hides the warning.
  await ann.page.getByText(WARNING).click();
  await ann.sees("Notifications are off");
  // The user agrees when the app asks. If the permission came earlier, the app could notice and remove the button.
  await ann.page.exposeFunction("agree", () => permit("granted"));
  await ann.page.evaluate(() => void (Notification.requestPermission = () => window.agree().then(() => "granted")));
  await ann.tap("Turn on notifications");
  await ann.tap("Test my ring");
  await inject(await wakeUp("test"));
  await ann.sees("The test arrived");
  await displayed("Test notification");
  await ann.sees("Notification cooldown");
  if (process.env.WP_WEB_PICTURES) await new Camera(ann).single("ring-test");
  assert.equal(await ann.page.getByText(WARNING).count(), 0);
  await ann.audit();
});

// Only the full suite runs the tests below.

test("a changed subscription reaches the cluster", async () => {
  await closeDialogs();
  const old = subscription;
  await ann.page.evaluate(() => localStorage.removeItem("push"));
  await hide(true);
  await changeSubscription();
  await eventually(() => assert.notEqual(subscription, old));
  await hide(false);
  await ann.tap("Settings");
  await ann.tap("Test my ring");
  await inject(await wakeUp("test"));
  await ann.sees("The test arrived");
  await closeDialogs();
});

test("an open app notifies although its tone plays, which ignores an iPhone's silent switch", async () => {
  await ann.page.evaluate(() => {
    window.sessions = [];
    navigator.audioSession = Object.defineProperty({}, "type", {
      set(type) {
        window.sessions.push(type);
      },
    });
  });
  await lab("ann", "lactate 4", "urgent");
  await displayed("Urgent message");
  await ann.page.waitForFunction(() => window.sessions.join() === "playback,auto");
  await lab("ann", "analyser is back");
  await displayed("New message");
  await ann.openPage("lactate 4");
  await ann.status("lactate 4", "Done");
  await ann.toList();
});

test("a muted chat is silent in an open app, but its sender's page is not", async () => {
  await ann.row("lab").dispatchEvent("contextmenu");
  await ann.choose("Mute");
  await ann.choose("Always");
  await ann.page.getByRole("img", { name: "Muted" }).waitFor();
  titles.length = 0;
  await hide(true);
  await lab("ann", "analyser is down");
  await ann.sees("analyser is down");
  await lab("ann", "lactate 6", "urgent");
  await displayed("Urgent message");
  assert.equal(times("New message"), 0);
  await lab("ann", "fridge is warm", "routine", "fridge"); // With an alert key, it would wake a closed app.
  await displayed("New message");
  await hide(false);
  await ann.openPage("lactate 6");
  await ann.status("lactate 6", "Done");
  await ann.toList();
});

test("a page whose sound has stopped says so, and notifies instead", async () => {
  await ann.page.evaluate(() => Object.defineProperty(AudioContext.prototype, "currentTime", { value: 0, configurable: true }));
  await (
    await ward.integration("monitor")
  )("ann", "asystole", "stat");
  await displayed("STAT message");
  await ann.sees("Sound is off");
  await ann.audit();
  await ann.page.evaluate(() => delete AudioContext.prototype.currentTime);
  await ann.allBanners(); // Any tap turns it on.
  await ann.page.locator(".banner", { hasText: "Sound is off" }).waitFor({ state: "detached" });
});

test("each STAT keeps one notification until it is acknowledged", async () => {
  for (const tag of ["stat-1", "stat-1", "stat-2", "stat-1"]) {
    const before = times("STAT message");
    await inject(JSON.stringify({ notification: { data: "stat" }, tag }));
    await eventually(() => assert.ok(times("STAT message") > before, "each repeat rings"));
  }
  await eventually(async () => assert.equal(await standing("STAT message"), 2));
  await ann.tap("Take");
  await eventually(async () => assert.equal(await standing("STAT message"), 0));
  titles.length = 0;
});

test("a push is shown in its own words, and always sounds", async () => {
  const shown = await ann.context
    .serviceWorkers()
    .at(-1)
    .evaluate(async () => {
      const all = [];
      self.registration.showNotification = async (title, { silent, renotify }) => void all.push([title, !silent && renotify]);
      for (const notification of [{ data: "urgent" }, { data: "urgent" }, { data: "resend", title: "From the gateway", body: "" }]) {
        const event = new self.PushEvent("push", { data: JSON.stringify({ notification }) });
        await new Promise((waitUntil) => self.dispatchEvent(Object.assign(event, { waitUntil })));
      }
      delete self.registration.showNotification;
      return all;
    });
  assert.deepEqual(
    shown,
    ["Urgent message", "Urgent message", "From the gateway"].map((title) => [title, true]),
  );
});

test("a STAT that has not left when the app is hidden warns its writer", async () => {
  await ward.terminal("cy");
  await ann.find("cy");
  await ward.gateways("kill");
  await ann.send("bed 6 now", "STAT");
  await ann.sees("Your STAT has not been sent yet");
  await ann.audit();
  await hide(true);
  await displayed("STAT not sent yet");
  await ward.gateways("start");
  await ann.status("bed 6 now", "Waiting for cy");
  await eventually(async () => assert.equal(await standing("STAT not sent yet"), 0));
  await hide(false);
  await ann.toList();
});

test("a routine page that has not left when the app is hidden warns too, but not one that leaves at once", async () => {
  const UNSENT = "Page or reply not sent yet";
  await ward.ctl("role", "add", "night", "--name", "Night doctor");
  await ward.ctl("role", "assign", "night", "cy", "--until", "8h");
  await ann.find("Night doctor");
  await ann.field.fill("bed 7 laxative");
  await ann.button("Send").evaluate((send) => {
    send.click();
    Object.defineProperty(document, "hidden", { value: true, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  });
  await sleep(4000);
  assert.equal(times(UNSENT), 0);
  await hide(false);

  await ann.find("Night doctor");
  await ward.gateways("kill");
  await ann.send("bed 8 paracetamol");
  await hide(true);
  await displayed(UNSENT);
  await ward.gateways("start");
  await eventually(async () => assert.equal(await standing(UNSENT), 0));
  assert.equal(times(UNSENT), 1);
  await hide(false);
  await ann.toList();
});

test("a hidden page that still receives shows the notification itself", async () => {
  await hide(true);
  await lab("ann", "sodium 128", "urgent");
  await displayed("Urgent message");
});

test("a wake-up starts the stopped service worker, which displays it", async () => {
  await ann.page.goto("about:blank");
  await changeSubscription();
  await displayed("Open Wardpost");
  await eventually(async () => {
    await devtools.send("ServiceWorker.stopAllWorkers");
    assert.equal(worker.runningStatus, "stopped");
  });
  await lab("ann", "potassium 6.9", "stat");
  await inject(await wakeUp("stat"));
  await displayed("STAT message");
  await inject("not JSON");
  await displayed("New message");
});

test("the app replaces a subscription that is gone, and has every message", async () => {
  await service("answer", subscription.clientHash, { status: 410 });
  await lab("ann", "repeat sample", "urgent");
  await listed("gone");
  await ann.page.goto(ward.url);
  await listed("on");
  await ann.lists(["asystole", "bed 6 now", "bed 7 laxative", "bed 8 paracetamol", "potassium 6.9", "repeat sample", "sodium 128"]);
});

test("a hidden app waits for a restore, and renews the subscription that the backup lacks", async () => {
  await ann.page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }));
  await ward.ctl("playground", "kill", "--node", "router-1");
  rmSync(join(ward.cluster, "router-1/data"), { recursive: true });
  await ward.ctl("playground", "start", "--node", "router-1");
  await ann.sees(/Also: .*Not connected/);
  await ann.allBanners();
  await ann.sees("do not know this device");
  await ann.audit();
  await ward.ctl("backup", "restore", join(ward.folder, "backup"));
  await ward.ctl("device", "release", "--all");
  await listed("on");
  await lab("ann", "after the restore");
  await ann.sees("after the restore");
});

test("an app with a PIN deposits the key share that a restore has lost", async () => {
  await ann.close();
  const ben = await Phone.enrolled(ward, "ben");
  const lost = async () => (await ward.ctl("device", "list", "ben")).devices[0].share_lost;
  await ward.ctl("backup", "create", join(ward.folder, "backup-2"));
  await ben.page.goto("about:blank");
  await ward.ctl("playground", "kill", "--node", "router-1");
  for (const name of ["data", "data.vault"]) rmSync(join(ward.cluster, "router-1", name), { recursive: true });
  await ward.ctl("backup", "restore", join(ward.folder, "backup-2"));
  await ward.ctl("device", "release", "--all");
  assert.equal(await lost(), true);
  await ben.page.goto(ward.url);
  await ben.unlock();
  await eventually(async () => assert.equal(await lost(), false));
});

test("a hand-over of five pages and a role sounds once in an open app, and an urgent page that nobody has taken rings too", async () => {
  const [dee, eve] = [await ward.terminal("dee"), await ward.terminal("eve")];
  const tom = await Phone.enrolled(ward, "tom", { pin: "" });
  await ward.ctl("role", "add", "day");
  await ward.ctl("role", "eligible", "day", "dee", "tom");
  await ward.ctl("role", "assign", "day", "dee", "--until", "8h");
  async function page(text, lane, isTaken) {
    await eve.wardpost("send", "%day", text, "--lane", lane);
    const { id } = await eventually(async () => JSON.parse((await dee.wardpost("search", text, "-o", "json")).split("\n")[0]));
    if (isTaken) await dee.wardpost("ack", id);
    return id;
  }
  const followers = [await page("sleeping tablet", "routine"), await page("laxative", "routine")];
  const taken = [await page("fluids", "routine", true), await page("potassium", "urgent", true), await page("collapse", "stat", true)];
  await tom.context.grantPermissions(["notifications"]);
  await tom.installed();
  await tom.page.evaluate(() => {
    window.rang = [];
    navigator.serviceWorker.controller.postMessage = ({ notify }) => notify && window.rang.push(notify);
  });
  const rang = () => tom.page.evaluate(() => window.rang);
  for (const id of followers) await dee.wardpost("forward", id, "tom", "--hand-over");
  await dee.wardpost("role", "day", "give", "tom", "--yes");
  for (const id of taken) await dee.wardpost("forward", id, "tom", "--hand-over");
  await tom.sees("collapse");
  await sleep(2000);
  assert.match((await rang()).join(), /^(hand-over|role)$/);

  await eve.wardpost("send", "dee", "chest pain", "--lane", "urgent");
  const { id } = await eventually(async () => JSON.parse((await dee.wardpost("search", "chest pain", "-o", "json")).split("\n")[0]));
  await dee.wardpost("forward", id, "tom", "--hand-over");
  await eventually(async () => assert.deepEqual((await rang()).slice(1), ["urgent"]));
});
