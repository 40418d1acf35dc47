// No module of the app or the console imports itself through others. An import of types counts too.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import ts from "typescript";

const OPTIONS = { moduleResolution: ts.ModuleResolutionKind.Bundler, resolveJsonModule: true };

/** The files that `file` imports or exports from, without packages. */
function importsOf(file) {
  const names = ts.preProcessFile(readFileSync(file, "utf8")).importedFiles.map(({ fileName }) => fileName);
  return names
    .filter((name) => name.startsWith("."))
    .map((name) => {
      const { resolvedModule } = ts.resolveModuleName(name, file, OPTIONS, ts.sys);
      assert.ok(resolvedModule, `${file} imports ${name}, which was not found`);
      return resolvedModule.resolvedFileName;
    });
}

/** One line for each import that closes a cycle. */
function cyclesIn(folder) {
  const files = ts.sys.readDirectory(folder, [".ts", ".tsx"]);
  assert.notEqual(files.length, 0, `${folder} has no modules`);
  const cycles = new Set();
  const done = new Set();
  function visit(file, importers) {
    const path = [...importers, file];
    if (importers.includes(file)) {
      const names = path.slice(path.indexOf(file)).map((each) => relative(folder, each));
      cycles.add(names.join(" -> "));
    } else if (!done.has(file)) {
      for (const imported of importsOf(file)) visit(imported, path);
      done.add(file);
    }
  }
  for (const file of files) visit(file, []);
  return [...cycles];
}

test("the app and the console have no import cycle", () => {
  assert.deepEqual(cyclesIn(fileURLToPath(new URL("../../src", import.meta.url))), []);
});

test("a cycle is found, whether it goes through a value, a type, a re-export or a dynamic import", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "wardpost-imports-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const write = (name, text) => writeFileSync(join(folder, name), text);
  write("a.tsx", 'import { b } from "./b"; import { c } from "./c";');
  write("b.ts", 'import type { C } from "./c";');
  write("c.ts", 'export { d } from "./d";');
  write("d.ts", 'import { h } from "preact";');
  assert.deepEqual(cyclesIn(folder), []);

  write("d.ts", 'await import("./a");');
  assert.deepEqual(cyclesIn(folder), ["a.tsx -> b.ts -> c.ts -> d.ts -> a.tsx"]);
});
