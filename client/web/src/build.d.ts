// Constants that build.mjs defines. File names are relative to the page and contain a hash of the contents.
declare const WASM_FILE: string;
declare const ARGON_FILE: string;
declare const WORKER_FILE: string;
/** Service worker only: every file of the app with its integrity metadata, and a hash of them all. */
declare const APP_FILES: Record<string, string>;
declare const APP_VERSION: string;
