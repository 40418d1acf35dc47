// Saves and restores a recording: what the app stored in one browser, with its stopped cluster and its colleagues' terminals.
//
// A recording is an archive with these members:
//
//   facts.json      the time of the recording, and the values that the recorder noted
//   browser.json    cookies, localStorage, sessionStorage and IndexedDB, as the web's own interfaces return them
//   opfs/           the files of the origin-private file system
//   cluster/        the playground
//   homes/          the terminals
//
// The service worker's cache is left out, because it holds only the release's own files and config.json.
//
// The cluster's state and the terminals' identities contain ports, so a recording is replayed in a network namespace.
// Every clock is set back to the time of the recording, so no lease, shift, deadline or retention period ever runs out.
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";

import { Phone, PHONE } from "./phone.mjs";
import { run } from "./ward.mjs";

/** Logs, process IDs and sockets belong to the machine that made the recording. */
const OMITTED = /^(log|log\.start|pid|LOG|LOG\.old\..*|agent\.log|.*\.sock)$/;
const WITH_PATHS = /\.(yaml|json)$/;
const FOLDER_MARK = "@folder@";
const WORKER = /\/worker-\w+\.js$/;
const SERVER_FOLDERS = ["cluster", "homes"];

const archiveOf = (name) => join(import.meta.dirname, "recordings", `${name}.tar.xz`);
const readJson = (file) => JSON.parse(readFileSync(file, "utf8"));

function entriesBelow(folder) {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => !entry.isDirectory()).map((entry) => join(entry.parentPath, entry.name));
}

function replaceIn(file, text, replacement) {
  writeFileSync(file, readFileSync(file, "utf8").replaceAll(text, replacement));
}

/** Runs in the page or the worker. */
function shiftClock(skewMs) {
  const { now } = Date;
  Date.now = () => now() + skewMs;
}

/** Runs in the worker. The app's key is normally not extractable, and `writeStorage` restores it that way. */
function makeKeysExtractable() {
  const generateKey = crypto.subtle.generateKey.bind(crypto.subtle);
  crypto.subtle.generateKey = (algorithm, _extractable, usages) => generateKey(algorithm, true, usages);
}

/** Runs in the page. It throws on a value or a schema that `writeStorage` could not restore. */
async function readStorage() {
  const result = (request) =>
    new Promise((onsuccess, onerror) => Object.assign(request, { onsuccess, onerror })).then(() => request.result);

  async function encode(value) {
    if (["string", "number", "boolean"].includes(typeof value)) return value;
    if (value instanceof Uint8Array) return { bytes: value.toBase64() };
    if (value instanceof ArrayBuffer) return { buffer: new Uint8Array(value).toBase64() };
    if (value instanceof CryptoKey) return { jwk: await crypto.subtle.exportKey("jwk", value), algorithm: value.algorithm };
    if (value?.constructor !== Object) throw new Error(`cannot record the IndexedDB value ${value}`);
    const members = {};
    for (const [name, member] of Object.entries(value)) members[name] = await encode(member);
    return { members };
  }

  const databases = [];
  for (const { name, version } of await indexedDB.databases()) {
    const database = await result(indexedDB.open(name));
    const stores = {};
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      if (store.keyPath || store.autoIncrement || store.indexNames.length > 0) throw new Error(`cannot record the schema of ${storeName}`);
      const [keys, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
      stores[storeName] = await Promise.all(keys.map(async (key, index) => [await encode(key), await encode(values[index])]));
    }
    database.close();
    databases.push({ name, version, stores });
  }

  const files = {};
  async function readFolder(folder, prefix) {
    for await (const [name, entry] of folder) {
      if (entry.kind === "directory") await readFolder(entry, `${prefix}${name}/`);
      else files[prefix + name] = (await (await entry.getFile()).bytes()).toBase64();
    }
  }
  await readFolder(await navigator.storage.getDirectory(), "");
  return { local: { ...localStorage }, session: { ...sessionStorage }, databases, files };
}

/** Runs in the page. It takes what `readStorage` returns. */
async function writeStorage({ local, session, databases, files }) {
  async function decode(value) {
    if (typeof value !== "object") return value;
    if ("bytes" in value) return Uint8Array.fromBase64(value.bytes);
    if ("buffer" in value) return Uint8Array.fromBase64(value.buffer).buffer;
    if ("jwk" in value) return crypto.subtle.importKey("jwk", value.jwk, value.algorithm, false, value.jwk.key_ops);
    const object = {};
    for (const [name, member] of Object.entries(value.members)) object[name] = await decode(member);
    return object;
  }

  Object.assign(localStorage, local);
  Object.assign(sessionStorage, session);
  for (const { name, version, stores } of databases) {
    const records = {};
    for (const [storeName, pairs] of Object.entries(stores)) {
      records[storeName] = await Promise.all(pairs.map((pair) => Promise.all(pair.map(decode))));
    }
    const opening = indexedDB.open(name, version);
    opening.onupgradeneeded = () => {
      for (const [storeName, pairs] of Object.entries(records)) {
        const store = opening.result.createObjectStore(storeName);
        for (const [key, value] of pairs) store.add(value, key);
      }
    };
    await new Promise((onsuccess, onerror) => Object.assign(opening, { onsuccess, onerror }));
    opening.result.close();
  }

  for (const [path, base64] of Object.entries(files)) {
    const names = path.split("/");
    let folder = await navigator.storage.getDirectory();
    for (const name of names.slice(0, -1)) folder = await folder.getDirectoryHandle(name, { create: true });
    const stream = await (await folder.getFileHandle(names.at(-1), { create: true })).createWritable();
    await stream.write(Uint8Array.fromBase64(base64));
    await stream.close();
  }
}

/**
 * Starts the ward with a copy of its app whose worker first runs `script`, because Playwright's init scripts do not reach workers.
 * The service worker checks the hash of each file, so it gets the new one.
 */
async function startWithWorkerScript(ward, script) {
  const copy = join(ward.folder, "instrumented");
  cpSync(ward.web, copy, { recursive: true, dereference: true, filter: (file) => !file.endsWith(".gz") });
  const worker = entriesBelow(copy).find((file) => WORKER.test(file));
  const original = readFileSync(worker, "utf8");
  const changed = `${script};\n${original}`;
  writeFileSync(worker, changed);
  replaceIn(join(copy, "sw.js"), hash("sha256", original, "base64"), hash("sha256", changed, "base64"));
  ward.web = copy;
  await ward.start();
}

/** Opens an empty page of the app's origin, which needs no server. */
async function openEmptyPage({ page, ward }) {
  const url = new URL("empty", ward.url).href;
  await page.route(url, (route) => route.fulfill({ contentType: "text/html", body: "" }));
  await page.goto(url);
}

/** Starts the ward, and returns a phone that can be recorded. It has not opened the app yet. */
export async function startRecording(ward) {
  await startWithWorkerScript(ward, `(${makeKeysExtractable})()`);
  const phone = new Phone(ward);
  await phone.launch("about:blank");
  return phone;
}

/** Leaves the app as a closed tab does, without a last checkpoint of its store, and returns what the browser keeps. */
export async function closeAndRead(phone) {
  await openEmptyPage(phone);
  // The browser releases the device's lock when it has ended the app's page.
  await phone.page.evaluate(() => navigator.locks.request("wardpost-device", () => undefined));
  const storage = { cookies: await phone.context.cookies(), ...(await phone.page.evaluate(readStorage)) };
  await phone.close();
  return storage;
}

/** Stops the cluster and writes the recording. The terminals must have stopped. Returns the archive's path. */
export async function save(ward, name, { files, ...browser }, noted = {}) {
  await ward.ctl("playground", "down");
  writeFileSync(join(ward.folder, "facts.json"), JSON.stringify({ timeMs: Date.now(), noted }, null, 2));
  writeFileSync(join(ward.folder, "browser.json"), JSON.stringify(browser, null, 2));
  for (const [path, base64] of Object.entries(files)) {
    const file = join(ward.folder, "opfs", path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, base64, "base64");
  }

  rmSync(join(ward.cluster, "web"));
  for (const file of SERVER_FOLDERS.flatMap((folder) => entriesBelow(join(ward.folder, folder)))) {
    if (OMITTED.test(basename(file))) {
      rmSync(file);
      continue;
    }
    if (WITH_PATHS.test(file)) replaceIn(file, ward.folder, FOLDER_MARK);
    assert.ok(!readFileSync(file).includes(ward.folder), `${file} contains the path of the playground`);
  }

  const archive = archiveOf(name);
  mkdirSync(dirname(archive), { recursive: true });
  const anonymous = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  await run("tar", ["-cJf", archive, ...anonymous, "-C", ward.folder, "facts.json", "browser.json", "opfs", ...SERVER_FOLDERS]);
  rmSync(join(ward.cluster, "playground.json")); // Its paths are gone, so `Ward.stop` must not use it.
  return archive;
}

/**
 * Unpacks a recording into a new ward, whose `inside` must enter an unused network namespace, and starts the ward's programs on it.
 * Returns the values that the recorder noted, and a phone that has the recorded storage but has not opened the app yet.
 */
export async function replay(ward, name) {
  await run("tar", ["-xJpf", archiveOf(name), "--no-same-owner", "-C", ward.folder]);
  for (const file of SERVER_FOLDERS.flatMap((folder) => entriesBelow(join(ward.folder, folder)))) {
    if (WITH_PATHS.test(file)) replaceIn(file, FOLDER_MARK, ward.folder);
  }
  const { timeMs, noted } = readJson(join(ward.folder, "facts.json"));
  const skewMs = timeMs - Date.now();
  ward.env.WARDPOST_CLOCK_SKEW_MS = skewMs;
  const shift = `(${shiftClock})(${skewMs})`;
  await startWithWorkerScript(ward, shift);

  const executablePath = join(ward.folder, "chromium");
  writeFileSync(executablePath, `#!/bin/sh\nexec ${ward.inside.join(" ")} /usr/bin/chromium "$@"\n`, { mode: 0o700 });
  const phone = new Phone(ward, { ...PHONE, executablePath });
  await phone.launch("about:blank");
  await phone.context.addInitScript(shift);

  const { cookies, ...storage } = readJson(join(ward.folder, "browser.json"));
  const opfs = join(ward.folder, "opfs");
  const files = Object.fromEntries(entriesBelow(opfs).map((file) => [relative(opfs, file), readFileSync(file, "base64")]));
  await openEmptyPage(phone);
  await phone.page.evaluate(writeStorage, { ...storage, files });
  // The browser expires cookies by its real clock, so these last until it closes.
  await phone.context.addCookies(cookies.map((cookie) => ({ ...cookie, expires: -1 })));
  return { phone, noted };
}
