import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const root = join(import.meta.dirname, "../../../..");

const program = `import { Config, getStack, runtime, StackReference } from "@pulumi/pulumi";
import { Cluster, program } from ${JSON.stringify(join(root, "src/program/public.ts"))};

export default async () => {
  const stack = getStack();
  const config = new Config("acme");
  if (!config.get("id")) return program({ folder: import.meta.dirname });
  const other = () => new StackReference("other");
  let purpose = config.get("purpose") ?? other().getOutput("purpose");
  if (config.get("awaits") && (await other().getOutputValue("isLive"))) purpose = "production";
  if (config.get("calls")) purpose = runtime.invoke("acme:index:getTier", {}).then(({ tier }) => tier ?? "staging");
  const owner = config.get("refers") && other().getOutput("owner");
  new Cluster(stack, { id: config.getNumber("id"), release: "stable", network: { mode: "vlan" }, purpose, owner });
};
`;

describe("a cluster defined in code, before its first `up` and without a backend", function () {
  this.timeout(120_000);
  let folder: string;
  const write = (stack: string, config: object) =>
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), `config: ${JSON.stringify(config)}\n`);
  const orrery = (...words: string[]) =>
    spawnSync(process.execPath, [join(root, "src/cli/main.ts"), ...words, "--folder", folder], { encoding: "utf8" });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-stages-"));
    cpSync(join(root, "Pulumi.shared.yaml"), join(folder, "Pulumi.shared.yaml"));
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
    writeFileSync(join(folder, "index.ts"), program);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("is in its stage, or else is named", () => {
    write("x", { "acme:id": 50, "acme:purpose": "staging" });
    write("unknown", { "acme:id": 51 });
    write("empty", {});
    write("sol", { "orrery:cluster": { id: 52, release: "stable", network: { mode: "vlan" }, after: "x" } });
    const { stdout, stderr } = orrery("stages", "--json");
    assert.equal(stdout, '{"staging":["x"],"production":["sol","unknown"]}\n', stderr);
    assert.match(stderr, /^warning: .*stack empty is in no stage/m);
    assert.match(stderr, /^warning: .*cluster unknown counts as production/m);
  });

  it("needs an approval if a value that the mocks don't have can make it production", () => {
    const staging = (id: number, more = {}) => ({ "acme:id": id, "acme:purpose": "staging", ...more });
    write("awaits", staging(50, { "acme:awaits": true }));
    write("calls", staging(51, { "acme:calls": true }));
    writeFileSync(join(folder, "Pulumi.esc.yaml"), JSON.stringify({ environment: ["live"], config: staging(52) }));
    write("refers", staging(53, { "acme:refers": true }));
    const { stdout, stderr } = orrery("stages", "--json");
    assert.equal(stdout, '{"staging":["refers"],"production":["awaits","calls","esc"]}\n', stderr);
    assert.match(stderr, /^warning: .*cluster esc counts as production.* from ESC/m);
  });

  it("is validated", () => {
    write("x", { "acme:id": 999, "acme:purpose": "staging" });
    const { status, stdout } = orrery("validate");
    assert.equal(status, 2);
    assert.match(stdout, /arguments of Cluster in stack x: id: .*found 999/);
  });

  for (const [fault, text, expected] of [
    ["has a syntax error", "export default {", /doesn't provide one: .*(Expected|Unexpected)/],
    ["throws", 'export default () => { throw new Error("no tier"); };', /doesn't provide one: no tier/],
    ["exports no function", "export {};", /must export a function/],
    ["exits", "export default () => process.exit(3);", /has ended without creating a Cluster/],
  ] as const) {
    it(`is not valid if the program ${fault}`, () => {
      write("x", {});
      writeFileSync(join(folder, "index.ts"), text);
      const { status, stdout } = orrery("validate");
      assert.equal(status, 2, stdout);
      assert.match(stdout, expected);
    });
  }

  it("is not valid if the entry point cannot be determined", () => {
    write("x", {});
    rmSync(join(folder, "package.json"));
    mkdirSync(join(folder, "package.json"));
    const { status, stdout } = orrery("validate");
    assert.equal(status, 2, stdout);
    assert.match(stdout, /^error: .*EISDIR/m);
  });

  it("is skipped by validate if its arguments come from another stack", () => {
    write("x", { "acme:id": 51 });
    const { status, stdout } = orrery("validate");
    assert.equal(status, 0, stdout);
    assert.match(stdout, /stack x: .*provides no arguments of Cluster without a backend/);
  });
});
