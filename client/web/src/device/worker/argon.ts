// Hashes one PIN. The page then ends this worker, which is the only way to give Argon2's 64 MiB back.
import type { HashJob } from "../protocol";
import { Core, HASH_SIZE } from "./core";

async function hash({ module, pin, salt }: HashJob): Promise<Uint8Array | null> {
  const core = await Core.create(module, {});
  const at = core.exports.allocate(HASH_SIZE);
  const hashed = at && core.lend(pin, (pinAt) => core.lend(salt, (saltAt) => core.exports.pin_hash(pinAt, saltAt, at)));
  return hashed ? core.bytes(at, HASH_SIZE).slice() : null;
}

self.onmessage = async ({ data }: MessageEvent<HashJob>) => self.postMessage(await hash(data).catch(() => null));
