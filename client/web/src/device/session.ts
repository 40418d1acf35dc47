// One life of the device's worker, as the page sees it.
import { DeviceError, type DeviceEvent, type Request } from "./device";
import { EVENT, type FromWorker, type HashJob, START, type ToWorker } from "./protocol";

interface Waiting {
  resolve(reply: unknown): void;
  reject(error: DeviceError): void;
}

export interface SessionOptions {
  module: WebAssembly.Module;
  erase: boolean;
  onEvent(event: DeviceEvent): void;
  /** The session has ended by itself. */
  onCrash(): void;
}

export const closedError = () => new DeviceError("closed", "Wardpost was interrupted. Try again.");

/** UTF-8 cannot hold half of a surrogate pair, and the core takes no NUL. */
const storable = (_name: string, value: unknown) => (typeof value === "string" ? value.replace(/\p{Surrogate}|\0/gu, "\ufffd") : value);

export class Session {
  /** Ask nothing before it resolves. */
  readonly started: Promise<unknown>;
  private readonly worker = new Worker(WORKER_FILE);
  private readonly waiting = new Map<number, Waiting>();
  private hasher: Worker | undefined;
  private last = START;
  private ended = false;

  constructor(private readonly options: SessionOptions) {
    this.worker.onmessage = ({ data }: MessageEvent<FromWorker>) => this.receive(data);
    this.worker.onerror = (event) => this.crash(event.message ?? "it did not load");
    this.started = this.replyTo(START);
    const deviceName = navigator.userAgent.includes("Mobi") ? "phone" : "browser";
    this.post({ kind: "start", module: options.module, deviceName, erase: options.erase });
  }

  ask(request: Request): Promise<unknown> {
    if (this.ended) return Promise.reject(closedError());
    this.post({ kind: "request", number: ++this.last, json: JSON.stringify(request, storable) });
    return this.replyTo(this.last);
  }

  hurry(): void {
    this.post({ kind: "hurry" });
  }

  /** As in a crash, everything that has been answered is on disk. */
  end(): void {
    this.ended = true;
    this.worker.terminate();
    this.hasher?.terminate();
    for (const waiting of this.waiting.values()) waiting.reject(closedError());
    this.waiting.clear();
  }

  private post(message: ToWorker): void {
    this.worker.postMessage(message);
  }

  private replyTo(number: number): Promise<unknown> {
    return new Promise((resolve, reject) => this.waiting.set(number, { resolve, reject }));
  }

  private crash(why: string): void {
    if (this.ended) return;
    console.warn(`event=worker_failed ${why}`);
    this.end();
    this.options.onCrash();
  }

  private receive(message: FromWorker): void {
    if (this.ended) return;
    if (message.kind === "crashed") return this.crash(message.why);
    if (message.kind === "hash") return this.hash({ module: this.options.module, pin: message.pin, salt: message.salt });
    const line = JSON.parse(message.json) as Record<string, unknown>;
    if (message.number === EVENT) return this.options.onEvent(line as DeviceEvent);
    const waiting = this.waiting.get(message.number);
    this.waiting.delete(message.number);
    if (typeof line.error === "string") waiting?.reject(new DeviceError(line.error, String(line.message)));
    else waiting?.resolve(line);
  }

  private hash(job: HashJob): void {
    const hasher = (this.hasher = new Worker(ARGON_FILE));
    const finish = (hash: Uint8Array | null) => {
      hasher.terminate();
      this.post({ kind: "hashed", hash });
      hash?.fill(0);
    };
    hasher.onmessage = ({ data }: MessageEvent<Uint8Array | null>) => finish(data);
    hasher.onerror = () => finish(null);
    hasher.postMessage(job);
  }
}
