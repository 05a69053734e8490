import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { nodeFlags } from "../../tools/node-flags.js";

/** A folder can only import from later ones. */
const folders = ["stacks", "components", "catalogue", "operations", "machines", "model", "config", "setup"];
const root = resolve(import.meta.dirname, "../..");

describe("imports", () => {
  for (const [position, folder] of folders.entries()) {
    it(`of ${folder} only point in one direction`, () => {
      const allowed = folders.slice(position);
      const wrong = globSync(`${folder}/**/*.{ts,js}`, { cwd: root }).flatMap((file) => {
        const others = importsOf(file)
          .map((path) => path.split(sep)[0] ?? "")
          .filter(isTopLevel);
        return others.filter((name) => !allowed.includes(name)).map((name) => `${file} imports from ${name}`);
      });
      assert.deepEqual(wrong, []);
    });
  }

  for (const folder of ["operations", "cli"]) {
    it(`inside ${folder} follow the order in contributing.md`, () => {
      const page = readFileSync(resolve(root, "docs/contributing.md"), "utf8");
      const rows = page.matchAll(new RegExp(`^\\| \`${folder}\` \\| (\`[^|]+) \\|`, "gm"));
      const order = [...rows].flatMap(([, names]) => names.replaceAll("`", "").split(", "));
      const files = globSync(`${folder}/*/**/*.ts`, { cwd: root });
      const subfolderOf = (file) => file.split(sep)[1];
      assert.deepEqual(order.toSorted(), [...new Set(files.map(subfolderOf))].sort());
      const wrong = files.flatMap((file) =>
        importsOf(file)
          .filter((other) => other.startsWith(folder + sep))
          .filter((other) => order.indexOf(subfolderOf(other)) < order.indexOf(subfolderOf(file)))
          .map((other) => `${file} imports ${other}`),
      );
      assert.deepEqual(wrong, []);
    });
  }

  it("of stacks/guards are not in the folders that make the plan, which the guards examine", () => {
    const wrong = globSync("stacks/{plan,read,charts,staging}/**/*.ts", { cwd: root }).flatMap((file) =>
      importsOf(file)
        .filter((other) => other.startsWith(join("stacks", "guards") + sep))
        .map((other) => `${file} imports ${other}`),
    );
    assert.deepEqual(wrong, []);
  });

  it("of the clients for kubectl and talosctl are only in operations, which acts on running clusters", () => {
    const clients =
      /from "[./]+\/operations\/clients\/(kubectl|talosctl|cluster-tools|kubernetes-nodes)\.ts"|\bquickKubectl\b|(?<!\bcli|\bimageOf)\("kubectl",/;
    // Pulumi runs the files in `lifecycle` as programs. They cannot move, because states contain their paths.
    const files = globSync("{stacks,components,catalogue,cli}/**/*.ts", { cwd: root, exclude: ["**/lifecycle/*"] });
    assert.deepEqual(
      files.filter((file) => clients.test(readFileSync(resolve(root, file), "utf8"))),
      [],
    );
  });

  it("do not load the Pulumi SDK until an engine starts, so that unchanged stacks are skipped immediately", () => {
    const code = `
      await import("./cli/run/run.ts");
      await import("./machines/proxmox/api.ts");
      (await import("./catalogue/addons/index.ts")).catalogue();
      const { createRequire } = await import("node:module");
      console.log(Object.keys(createRequire(import.meta.url).cache).filter((file) => file.endsWith("@pulumi/pulumi/index.js")).length);`;
    const args = [...nodeFlags, "--input-type=module", "--eval", code];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.equal(stdout.trim(), "0", stderr);
  });
});

/** Includes imports of types, and those that load a module later. */
function importsOf(file: string): string[] {
  const imports = readFileSync(resolve(root, file), "utf8").matchAll(/(?:from |import[ (]\s*)"(\.\.\/[^"]+)"/g);
  return [...imports].map(([, path = ""]) => join(dirname(file), path));
}

function isTopLevel(name: string): boolean {
  return [...folders, "cli", "lab", "tools", "test"].includes(name);
}
