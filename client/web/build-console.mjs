// Bundles the administrator's console into build/console. ctl/console/server.c lists the same four files.
import { fileURLToPath } from "node:url";

import { buildSync } from "esbuild";

buildSync({
  absWorkingDir: fileURLToPath(new URL(".", import.meta.url)),
  entryPoints: ["src/console/console.tsx", "src/console/console.css", "src/console/index.html", "static/icon.svg"],
  entryNames: "[name]",
  loader: { ".html": "copy", ".svg": "copy" },
  outdir: "../../build/console",
  bundle: true,
  minify: true,
  target: ["chrome110", "safari16.4", "firefox115"],
});
