// The device's files in the origin-private file system. Opening one is asynchronous, so all are opened at the start.
import { DeviceError } from "../device";

const FOLDER = /^wardpost(-\d+)?$/;
const NAMES = ["slots", "store.db", "store.db-wal", "store.db-journal"];
const RELEASE_WAIT_MS = 5000;
const RETRY_MS = 50;

export const isFull = (error: unknown) => error instanceof DOMException && error.name === "QuotaExceededError";

/** A worker that has just been ended keeps its files for a moment. Safari reports that as an invalid state. */
async function openWhenReleased(file: FileSystemFileHandle): Promise<FileSystemSyncAccessHandle> {
  const end = performance.now() + RELEASE_WAIT_MS;
  for (;;) {
    try {
      return await file.createSyncAccessHandle();
    } catch (error) {
      if (!(error instanceof DOMException && ["NoModificationAllowedError", "InvalidStateError"].includes(error.name))) throw error;
      if (performance.now() > end) {
        throw new DeviceError("unavailable", "Wardpost's data is still in use. Close its other tabs, or restart the browser.");
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/**
 * Returns the oldest folder, or creates one with a new name. If site data is cleared while a file is open, Chromium
 * keeps that path locked until it restarts.
 */
async function openFolder(root: FileSystemDirectoryHandle): Promise<FileSystemDirectoryHandle> {
  const names = [];
  for await (const name of root.keys()) if (FOLDER.test(name)) names.push(name);
  return root.getDirectoryHandle(names.sort()[0] ?? `wardpost-${Date.now()}`, { create: true });
}

export class Files {
  private constructor(private readonly handles: FileSystemSyncAccessHandle[]) {}

  static async open(): Promise<Files> {
    const root = await navigator.storage.getDirectory().catch(() => undefined);
    if (!root || !("createSyncAccessHandle" in FileSystemFileHandle.prototype)) {
      throw new DeviceError("unsupported", "This browser does not let Wardpost store messages. Leave private mode, or update the browser.");
    }
    const folder = await openFolder(root);
    const handles = [];
    for (const name of NAMES) handles.push(await openWhenReleased(await folder.getFileHandle(name, { create: true })));
    return new Files(handles);
  }

  /** Returns the number of the file, or -1. */
  find(path: string): number {
    return NAMES.indexOf(path.slice(path.lastIndexOf("/") + 1));
  }

  get(file: number): FileSystemSyncAccessHandle {
    const handle = this.handles[file];
    if (!handle) throw new RangeError(`no file has the number ${file}`);
    return handle;
  }

  /** Returns false if storage is full. Every other error is thrown. */
  change(file: number, action: (handle: FileSystemSyncAccessHandle) => boolean | void): boolean {
    try {
      return action(this.get(file)) ?? true;
    } catch (error) {
      if (isFull(error)) return false;
      throw error;
    }
  }

  erase(): void {
    for (const handle of this.handles) {
      handle.truncate(0);
      handle.flush();
    }
  }
}
