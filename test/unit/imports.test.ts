import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { nodeFlags } from "../../tools/node-flags.js";

/** A folder can only import from later ones. */
const folders = ["stacks", "components", "catalogue", "operations", "machines", "facts", "config"];
const root = resolve(import.meta.dirname, "../..");

describe("imports", () => {
  for (const [position, folder] of folders.entries()) {
    it(`of ${folder} only point in one direction`, () => {
      const allowed = folders.slice(position);
      const wrong = globSync(`${folder}/**/*.ts`, { cwd: root }).flatMap((file) => {
        const imports = readFileSync(resolve(root, file), "utf8").matchAll(/from "(\.\.\/[^"]+)"/g);
        const others = [...imports]
          .map(([, path = ""]) => join(dirname(file), path).split(sep)[0] ?? "")
          .filter(isTopLevel);
        return others.filter((name) => !allowed.includes(name)).map((name) => `${file} imports from ${name}`);
      });
      assert.deepEqual(wrong, []);
    });
  }

  it("of the clients for kubectl and talosctl are only in operations, which acts on running clusters", () => {
    const clients =
      /from "[./]+\/operations\/clients\/(kubectl|talosctl|cluster-tools|kubernetes-nodes)\.ts"|\bquickKubectl\b|(?<!\bcli)\("kubectl",/;
    // Pulumi runs the files in `lifecycle` as programs. They cannot move, because states contain their paths.
    const files = globSync("{stacks,components,catalogue,fleet}/**/*.ts", { cwd: root, exclude: ["**/lifecycle/*"] });
    assert.deepEqual(
      files.filter((file) => clients.test(readFileSync(resolve(root, file), "utf8"))),
      [],
    );
  });

  it("do not load the Pulumi SDK until an engine starts, so that unchanged stacks are skipped immediately", () => {
    const code = `
      await import("./fleet/run/run.ts");
      (await import("./catalogue/addons/index.ts")).catalogue();
      const { createRequire } = await import("node:module");
      console.log(Object.keys(createRequire(import.meta.url).cache).filter((file) => file.endsWith("@pulumi/pulumi/index.js")).length);`;
    const args = [...nodeFlags, "--input-type=module", "--eval", code];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.equal(stdout.trim(), "0", stderr);
  });
});

function isTopLevel(name: string): boolean {
  return [...folders, "fleet", "lab", "tools", "test"].includes(name);
}
