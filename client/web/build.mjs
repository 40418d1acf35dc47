// Bundles the app into build/web. Run tools/build-web, which first builds the WebAssembly core and Help.
// It prints the bundled source files, from which tools/notices.py collects the licence notices.
//
// A file whose name contains a hash never changes, so a server may let browsers keep it. Files are written before
// those that name them, and old ones are removed last, so a running server always has a complete version.
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";

import { buildSync } from "esbuild";

const here = dirname(fileURLToPath(import.meta.url));
const out = process.argv[2] ?? join(here, "../../build/web");
const wasm = join(here, "../../build/wasm/wardpost.wasm");
const help = join(here, "../../build/help");

/** @type {Map<string, Uint8Array>} */
const files = new Map();

/** @param {Uint8Array | string} bytes */
const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");
const sums = () => [...files].map(([name, bytes]) => `${sha256(bytes)}  ${name}\n`).join("");

/**
 * Adds a file under a name with its hash, and returns that name.
 * @param {string} name
 * @param {Uint8Array} bytes
 */
function addHashed(name, bytes) {
  const hashed = name.replace(".", `-${sha256(bytes).slice(0, 16)}.`);
  files.set(hashed, bytes);
  return hashed;
}

/**
 * @param {string} entry
 * @param {Record<string, unknown>} constants Declared in src/build.d.ts.
 */
function bundle(entry, constants = {}) {
  const { outputFiles, metafile } = buildSync({
    entryPoints: [join(here, "src", entry)],
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
    format: "iife",
    target: ["chrome110", "safari16.4", "firefox115"],
    define: Object.fromEntries(Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)])),
  });
  const [output] = outputFiles;
  console.log(Object.keys(metafile.inputs).join("\n"));
  if (!output) throw new Error(`${entry} produced no output`);
  return output.contents;
}

/**
 * @param {string} name
 * @param {Uint8Array | string} bytes
 */
function write(name, bytes) {
  writeFileSync(join(out, `${name}.new`), bytes);
  renameSync(join(out, `${name}.new`), join(out, name));
  return name;
}

const WASM_FILE = addHashed("wardpost.wasm", readFileSync(wasm));
const ARGON_FILE = addHashed("argon.js", bundle("device/worker/argon.ts", { WASM_FILE }));
const WORKER_FILE = addHashed("worker.js", bundle("device/worker/worker.ts", { WASM_FILE, ARGON_FILE }));
const script = addHashed("app.js", bundle("main.tsx", { WASM_FILE, ARGON_FILE, WORKER_FILE }));
const style = addHashed("app.css", bundle("style/app.css"));
for (const name of readdirSync(join(here, "static")).sort()) files.set(name, readFileSync(join(here, "static", name)));
const page = readFileSync(join(here, "src/index.html"), "utf8");
files.set("index.html", Buffer.from(page.replace("app.js", script).replace("app.css", style)));
const APP_FILES = Object.fromEntries(
  [...files].map(([name, bytes]) => [name, `sha256-${createHash("sha256").update(bytes).digest("base64")}`]),
);
files.set("sw.js", bundle("service-worker/sw.ts", { APP_FILES, APP_VERSION: sha256(sums()) }));
// Help comes after the service worker, which therefore neither stores it nor sees a new version when it changes.
for (const name of readdirSync(help).sort()) files.set(name, readFileSync(join(help, name)));

mkdirSync(out, { recursive: true });
const written = new Set();
for (const [name, bytes] of files) {
  if (extname(name) !== ".png") written.add(write(`${name}.gz`, gzipSync(bytes, { level: 9 })));
  written.add(write(name, bytes));
}
written.add(write("SHA256SUMS", sums()));
for (const name of readdirSync(out)) if (!written.has(name)) rmSync(join(out, name));
