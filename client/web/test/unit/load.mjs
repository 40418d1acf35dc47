// Loads a module of the app into Node, which cannot import TypeScript in the versions that Debian has.
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

import { buildSync } from "esbuild";

const SOURCES = fileURLToPath(new URL("../../src", import.meta.url));

/** Returns the exports of the named modules of src/. They must be pure: none may import a package or the device's session. */
export async function load(...names) {
  const contents = names.map((name) => `export * from "./${name}";`).join("\n");
  const { outputFiles, metafile } = buildSync({
    stdin: { contents, resolveDir: SOURCES },
    absWorkingDir: SOURCES,
    bundle: true,
    format: "esm",
    write: false,
    metafile: true,
  });
  const impure = Object.keys(metafile.inputs).filter((file) => file === "session.ts" || file.includes("node_modules/"));
  assert.deepEqual(impure, [], `${names.join(", ")} must not depend on ${impure.join(", ")}`);
  // Without a name, a stack trace would quote the whole bundle.
  const code = `${outputFiles[0].text}//# sourceURL=bundle:${names.join("+")}`;
  return import(`data:text/javascript,${encodeURIComponent(code)}`);
}
