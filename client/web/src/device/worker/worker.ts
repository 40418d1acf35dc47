// Runs the device. Inputs that arrive together share one turn, and so one commit.
//
// After a trap or an I/O error the module's state is unknown. It is never entered again, and the page replaces the worker.
import { DeviceError } from "../device";
import { type FromWorker, START, type ToWorker } from "../protocol";
import { readClocks } from "./clocks";
import { Core, type Imports, SALT_SIZE } from "./core";
import { Files, isFull } from "./files";
import { deleteKey, loadKey } from "./key";
import { Transport } from "./transport";

const LOG_WARN = 2;

const post = (message: FromWorker) => self.postMessage(message);
const turns = new MessageChannel(); // Unlike a timer, it is never throttled.
let running: Core | undefined;
let turnQueued = false;
let timer: number | undefined;

function enter(action: (core: Core) => void): void {
  try {
    if (running) action(running);
  } catch (error) {
    running = undefined;
    post({ kind: "crashed", why: String(error) });
  }
}

function queueTurn(): void {
  if (!turnQueued) turns.port2.postMessage(null);
  turnQueued = true;
}

function input(action: (core: Core) => void): void {
  enter(action);
  queueTurn();
}

turns.port1.onmessage = () => {
  turnQueued = false;
  clearTimeout(timer);
  enter((core) => {
    const delayMs = core.exports.turn();
    if (delayMs === 0) queueTurn();
    else timer = setTimeout(queueTurn, delayMs);
  });
};

const transport = new Transport({
  ready: () => input((core) => core.exports.stream_ready()),
  data: (bytes) => input((core) => core.lend(bytes, (at) => core.exports.stream_data(at, bytes.length))),
  end: (why, reached, more) => input((core) => core.lend(why, (at) => core.exports.stream_end(at, reached, more))),
});

async function instantiate(module: WebAssembly.Module, files: Files): Promise<Core> {
  const imports: Imports = {
    file_open: (name) => files.find(core.text(name)),
    file_size: (file) => files.get(file).getSize(),
    file_read: (file, bytes, size, at) => files.get(file).read(core.bytes(bytes, size), { at }),
    file_write: (file, bytes, size, at) => files.change(file, (handle) => handle.write(core.bytes(bytes, size), { at }) === size),
    file_truncate: (file, size) => files.change(file, (handle) => handle.truncate(size)),
    file_flush: (file) => files.change(file, (handle) => handle.flush()),
    stream_open: (patienceMs) => transport.open(patienceMs),
    stream_write: (bytes, size) => transport.write(core.bytes(bytes, size).slice()),
    stream_close: (flush) => transport.close(flush !== 0),
    clocks: (values) => readClocks().forEach((ms, i) => core.view().setFloat64(values + 8 * i, ms, true)),
    hash: (pin, salt) => post({ kind: "hash", pin: core.text(pin), salt: core.bytes(salt, SALT_SIZE).slice() }),
    tell: (number, json) => post({ kind: "line", number, json: core.text(json) }),
    log: (level, event, details) => console[level >= LOG_WARN ? "warn" : "debug"](`event=${core.text(event)} ${core.text(details)}`),
  };
  const core = await Core.create(module, imports);
  return core;
}

async function start(module: WebAssembly.Module, deviceName: string, erase: boolean): Promise<void> {
  const files = await Files.open();
  if (erase) {
    files.erase();
    await deleteKey();
  }
  const [core, key] = await Promise.all([instantiate(module, files), loadKey()]);
  const started = core.lend(key, (keyAt) => core.lend(deviceName, (nameAt) => core.exports.start(START, keyAt, nameAt)));
  key.fill(0);
  if (!started) return; // The module has replied.
  running = core;
  post({ kind: "line", number: START, json: "{}" });
  queueTurn();
}

function refuseStart(cause: unknown): void {
  const { slug, message } =
    cause instanceof DeviceError
      ? cause
      : isFull(cause)
        ? new DeviceError("no-space", "Storage is full. Free some space and try again.")
        : new DeviceError("io", `Wardpost cannot open its storage (${String(cause)}).`);
  post({ kind: "line", number: START, json: JSON.stringify({ error: slug, message }) });
}

self.onmessage = ({ data }: MessageEvent<ToWorker>) => {
  switch (data.kind) {
    case "start":
      return void start(data.module, data.deviceName, data.erase).catch(refuseStart);
    case "request":
      return input((core) => core.lend(data.json, (at) => core.exports.request(data.number, at)));
    case "hashed":
      input((core) => (data.hash ? core.lend(data.hash, (at) => core.exports.hashed(at)) : core.exports.hashed(0)));
      return void data.hash?.fill(0);
    case "hurry":
      return input((core) => core.exports.hurry());
  }
};
