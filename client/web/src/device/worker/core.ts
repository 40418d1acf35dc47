// An instance of the WebAssembly module. client/wasm/imports.h and exports.c document its functions.

export const SALT_SIZE = 16;
export const HASH_SIZE = 32;

const WASI_BAD_DESCRIPTOR = 8;
const RANDOM_BYTES_MAX = 65536; // The limit of getRandomValues.

/** Pointers and booleans are numbers. */
export interface Imports {
  file_open(name: number): number;
  file_size(file: number): number;
  file_read(file: number, bytes: number, size: number, offset: number): number;
  file_write(file: number, bytes: number, size: number, offset: number): boolean;
  file_truncate(file: number, size: number): boolean;
  file_flush(file: number): boolean;
  stream_open(patienceMs: number): void;
  stream_write(bytes: number, size: number): void;
  stream_close(flush: number): void;
  clocks(values: number): void;
  hash(pin: number, salt: number): void;
  tell(program: number, json: number): void;
  log(level: number, event: number, details: number): void;
}

interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  allocate(size: number): number;
  release(block: number): void;
  start(program: number, key: number, deviceName: number): number;
  request(program: number, json: number): void;
  stream_ready(): void;
  stream_data(bytes: number, size: number): void;
  stream_end(why: number, reached: boolean, more: boolean): void;
  hashed(hash: number): void;
  hurry(): void;
  turn(): number;
  pin_hash(pin: number, salt: number, hash: number): number;
}

export class Core {
  private constructor(readonly exports: Exports) {}

  /** The module reaches only `host`, random numbers and the time. Every other call to WASI fails. */
  static async create(module: WebAssembly.Module, host: Partial<Imports>): Promise<Core> {
    const known: Record<string, unknown> = {
      ...host,
      random_get(at: number, size: number) {
        for (let done = 0; done < size; done += RANDOM_BYTES_MAX) {
          crypto.getRandomValues(core.bytes(at + done, Math.min(size - done, RANDOM_BYTES_MAX)));
        }
        return 0;
      },
      // The C library exits if it cannot read the environment, which is empty.
      environ_sizes_get(countAt: number, sizeAt: number) {
        for (const at of [countAt, sizeAt]) core.view().setUint32(at, 0, true);
        return 0;
      },
      clock_time_get(_clock: number, _precision: bigint, at: number) {
        core.view().setBigUint64(at, BigInt(Date.now()) * 1_000_000n, true);
        return 0;
      },
    };
    const imports: Record<string, WebAssembly.ModuleImports> = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module)) {
      (imports[from] ??= {})[name] = (known[name] as WebAssembly.ImportValue | undefined) ?? (() => WASI_BAD_DESCRIPTOR);
    }
    const instance = await WebAssembly.instantiate(module, imports);
    const core = new Core(instance.exports as unknown as Exports);
    core.exports._initialize();
    return core;
  }

  /** Views are valid until the next call into the module, which may grow its memory. */
  bytes(at: number, size?: number): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.exports.memory.buffer, at, size);
  }

  view(): DataView {
    return new DataView(this.exports.memory.buffer);
  }

  text(at: number): string {
    return new TextDecoder().decode(this.bytes(at, this.bytes(at).indexOf(0)));
  }

  /** Copies a value into the module, with a NUL after it, for the duration of `use`. */
  lend<T>(value: string | Uint8Array, use: (at: number) => T): T {
    const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
    const at = this.exports.allocate(bytes.length + 1);
    if (!at) throw new Error("out of memory");
    const copy = this.bytes(at, bytes.length + 1);
    copy.set(bytes);
    copy[bytes.length] = 0;
    const result = use(at);
    this.exports.release(at);
    return result;
  }
}
