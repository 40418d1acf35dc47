// Runs one test program, with a private /tmp and the file imports of client/wasm/imports.h.
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { WASI } from "node:wasi";

const folder = fs.mkdtempSync(join(tmpdir(), "wp-wasm-"));
process.on("exit", () => fs.rmSync(folder, { recursive: true }));
const wasi = new WASI({ version: "preview1", env: { CMOCKA_TEST_ABORT: "1" }, preopens: { "/tmp": folder }, returnOnExit: true });

const bytes = (at, size) => Buffer.from(instance.exports.memory.buffer, at, size);
const text = (at) => bytes(at, bytes(at).indexOf(0)).toString();
const descriptors = new Map(); // By inode, because tests delete files and the module never closes one.

const host = {
  file_open(name) {
    const path = join(folder, text(name).replace(/^\/tmp/, ""));
    if (!fs.existsSync(join(path, ".."))) return -1;
    const known = descriptors.get(fs.statSync(path, { throwIfNoEntry: false })?.ino);
    const file = known ?? fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT);
    descriptors.set(fs.fstatSync(file).ino, file);
    return file;
  },
  file_size: (file) => fs.fstatSync(file).size,
  file_read: (file, at, size, offset) => fs.readSync(file, bytes(at, size), 0, size, offset),
  file_write: (file, at, size, offset) => fs.writeSync(file, bytes(at, size), 0, size, offset) === size,
  file_truncate: (file, size) => fs.ftruncateSync(file, size) ?? true,
  file_flush: () => true, // These tests simulate no power failure.
  log: (_level, event, details) => console.error(`event=${text(event)} ${text(details)}`),
};

const { instance } = await WebAssembly.instantiate(fs.readFileSync(process.argv[2]), { wasi_snapshot_preview1: wasi.wasiImport, host });
process.exitCode = wasi.start(instance);
