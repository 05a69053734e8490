import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { nodeFlags } from "../../tools/node-flags.ts";

/** The layers of the core. A folder can only import from its own layer and from later ones. */
const layers = [
  ["src/program"],
  ["components"],
  ["src/catalogue", "src/addons"],
  ["src/operations"],
  ["src/talos", "src/proxmox"],
  ["src/util"],
  ["src/model"],
  ["src/config"],
  ["src/setup"],
];
const root = resolve(import.meta.dirname, "../..");

describe("imports", () => {
  for (const folder of layers.flat()) {
    it(`of ${folder} only point in one direction`, () => {
      const position = layers.findIndex((layer) => layer.includes(folder));
      const forbidden = [...layers.slice(0, position).flat(), "src/cli", "src/lab", "tools", "test"];
      const wrong = globSync(`${folder}/**/*.{ts,js}`, { cwd: root }).flatMap((file) =>
        importsOf(file)
          .filter((other) => forbidden.some((name) => other.startsWith(name + sep)))
          .map((other) => `${file} imports ${other}`),
      );
      assert.deepEqual(wrong, []);
    });
  }

  it("of src/cli, tools and tests are only in the folder cli of a feature", () => {
    const files = globSync("src/features/*/!(cli)/**/*.ts", { cwd: root });
    assert.notEqual(files.length, 0);
    const wrong = files.flatMap((file) =>
      importsOf(file)
        .filter((other) => ["src/cli", "tools", "test"].some((name) => other.startsWith(name + sep)))
        .map((other) => `${file} imports ${other}`),
    );
    assert.deepEqual(wrong, []);
  });

  for (const folder of ["src/operations", "src/cli"]) {
    it(`inside ${folder} follow the order in contributing.md`, () => {
      const page = readFileSync(resolve(root, "docs/development/contributing.md"), "utf8");
      const rows = page.matchAll(new RegExp(`^\\| \`${folder}\` \\| (\`[^|]+) \\|`, "gm"));
      const order = [...rows].flatMap(([, names]) => names.replaceAll("`", "").split(", "));
      const files = globSync(`${folder}/*/**/*.ts`, { cwd: root });
      const subfolderOf = (file) => file.split(sep)[2];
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

  it("of src/program/guards are not in the folders that make the plan, which the guards examine", () => {
    const wrong = globSync("src/program/{plan,read,charts,staging}/**/*.ts", { cwd: root }).flatMap((file) =>
      importsOf(file)
        .filter((other) => other.startsWith(join("src", "program", "guards") + sep))
        .map((other) => `${file} imports ${other}`),
    );
    assert.deepEqual(wrong, []);
  });

  it("of the clients are only in operations: other code may pass on a LiveCluster, but composes no commands", () => {
    const clients = [
      /"[./]+\/(?:src\/)?operations\/clients\/(kubectl|(maintenance-)?talosctl|kubernetes-nodes|write-objects|leases)\.ts"/,
      /\bkubectl\(|\btalosctl\.(call|tryCall)\(/,
      /(?<!\bcli|\bimageOf)\("kubectl",/,
    ];
    // Pulumi runs the files in `lifecycle` as programs. They cannot move, because states contain their paths.
    const files = globSync("{components,src/{program,addons,catalogue,cli,features}}/**/*.ts", {
      cwd: root,
      exclude: ["**/lifecycle/*", "src/features/*/operations"],
    });
    assert.deepEqual(filesWith(files, ...clients), []);
  });

  it("of runKubectl and of the constructors of Talosctl are only in live-cluster.ts", () => {
    const files = globSync("{components,src}/**/*.ts", { cwd: root });
    const starts = /(?<!function )\brunKubectl\b|\bnew \w*Talosctl\(/;
    assert.deepEqual(filesWith(files, starts), [join("src", "operations", "clients", "live-cluster.ts")]);
  });

  it("of resourcesOf are only in code that needs Pulumi's own format: other commands read `storedIn`", () => {
    const editors = [
      "src/cli/{state,state-repair}/**",
      "src/cli/backend/any-salt.ts",
      "src/cli/run/{git-managed,refresh}.ts",
      "src/features/backups/cli/{recover/**,recovery-file/versions.ts}",
      "src/features/hosts/cli/forget-hosts.ts",
      "src/features/import/cli/**",
      "src/features/rotation/cli/stored-rotation.ts",
    ];
    // A resource that is about to be deleted still exists, and has its secrets.
    const readersOfDeletions = [
      "src/cli/run/{destroy,images/unreadable-images,images/unused-images}.ts",
      "src/cli/secrets/store.ts",
      "src/cli/support/bundle.ts",
    ];
    const files = globSync("{components,src}/**/*.ts", { cwd: root });
    const importers = filesWith(files, /\bresourcesOf\b[^;]*\} from "[^"]*\/format\.ts"/);
    assert.notEqual(importers.length, 0);
    const allowed = globSync([...editors, ...readersOfDeletions], { cwd: root });
    const wrong = importers.filter((file) => !allowed.includes(file));
    assert.deepEqual(wrong, []);
  });

  it("do not load the Pulumi SDK until an engine starts, so that unchanged stacks are skipped immediately", () => {
    const code = `
      await import("./src/cli/run/run.ts");
      (await import("./src/cli/run/deploy-steps.ts")).deploySteps();
      (await import("./src/cli/run/status/feature-status.ts")).statusOfFeatures();
      (await import("./src/program/plan/planning.ts")).planningSteps("amend");
      (await import("./src/addons/plan/feature-addons.ts")).addonParts();
      (await import("./src/cli/context/feature-context.ts")).contextOfFeatures();
      await import("./src/proxmox/api.ts");
      (await import("./src/catalogue/index.ts")).catalogue();
      const { createRequire } = await import("node:module");
      console.log(Object.keys(createRequire(import.meta.url).cache).filter((file) => file.endsWith("@pulumi/pulumi/index.js")).length);`;
    const args = [...nodeFlags, "--input-type=module", "--eval", code];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.equal(stdout.trim(), "0", stderr);
  });

  it("do not hash the program for the privileges of features, which `tokens` and `secrets` ask for", () => {
    const code = `
      const { registerHooks } = await import("node:module");
      const loaded = [];
      registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
      (await import("./src/cli/doctor/doctor.ts")).doctorParts();
      console.log(["/downstream/cli/status.ts", "/last-up.ts"].map((end) => loaded.some((url) => url.endsWith(end))).join());`;
    const args = [...nodeFlags, "--input-type=module", "--eval", code];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.equal(stdout.trim(), "true,false", stderr);
  });
});

function filesWith(files: string[], ...patterns: RegExp[]): string[] {
  return files.filter((file) => {
    const text = readFileSync(resolve(root, file), "utf8");
    return patterns.some((pattern) => pattern.test(text));
  });
}

/** Includes imports of types, and those that load a module later. */
function importsOf(file: string): string[] {
  const imports = readFileSync(resolve(root, file), "utf8").matchAll(/(?:from |import[ (]\s*)"(\.\.\/[^"]+)"/g);
  return [...imports].map(([, path = ""]) => join(dirname(file), path));
}
