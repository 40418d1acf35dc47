// The key of the device's small files. IndexedDB holds it, wrapped by a WebCrypto key that scripts cannot export.

const DATABASE = "wardpost-device";
const STORE = "keys";
const NAME = "files";
const KEY_SIZE = 32;
const IV_SIZE = 12;

interface Wrapped {
  wrapper: CryptoKey;
  iv: Uint8Array<ArrayBuffer>;
  sealed: ArrayBuffer;
}

/** Resolves when the transaction is on disk. */
function transact<T>(mode: IDBTransactionMode, action: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  return new Promise<IDBDatabase>((resolve, reject) => {
    const opening = indexedDB.open(DATABASE);
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error ?? new Error("IndexedDB did not open"));
  }).then(
    (database) =>
      new Promise<T>((resolve, reject) => {
        const transaction = database.transaction(STORE, mode, { durability: "strict" });
        const request = action(transaction.objectStore(STORE));
        transaction.oncomplete = () => resolve(request.result);
        transaction.onabort = () => reject(transaction.error ?? new Error("IndexedDB aborted"));
        database.close(); // It waits for the transaction.
      }),
  );
}

/** Creates the key only if none is stored. A failed read rejects, because a new key would lose the device. */
export async function loadKey(): Promise<Uint8Array> {
  const found = await transact("readonly", (store) => store.get(NAME) as IDBRequest<Wrapped | undefined>);
  if (found !== undefined)
    return new Uint8Array(await crypto.subtle.decrypt({ name: "AES-GCM", iv: found.iv }, found.wrapper, found.sealed));
  const key = crypto.getRandomValues(new Uint8Array(KEY_SIZE));
  const iv = crypto.getRandomValues(new Uint8Array(IV_SIZE));
  const wrapper = await crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
  const wrapped: Wrapped = { wrapper, iv, sealed: await crypto.subtle.encrypt({ name: "AES-GCM", iv }, wrapper, key) };
  await transact("readwrite", (store) => store.add(wrapped, NAME));
  return key;
}

export async function deleteKey(): Promise<void> {
  await transact("readwrite", (store) => store.delete(NAME));
}
