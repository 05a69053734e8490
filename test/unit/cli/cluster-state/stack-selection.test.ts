import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { select } from "../../../../src/cli/cluster-state/stack-selection.ts";
import { UsageError } from "../../../../src/cli/command-line/arguments.ts";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { fleet } from "../../../support/fleet.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { requestOf } from "../../../support/run-request.ts";
import { sharedValue } from "../../../support/site.ts";

const stacksOf = (line: string) => select(fleet, requestOf(`${line} --lab`.split(" "))).stacks;

describe("cli/selection", () => {
  const cases: [string, string[]][] = [
    ["up", ["shared", "luna", "sol", "terra"]],
    ["up luna", ["shared", "luna"]],
    ["preview terra shared", ["shared", "terra"]],
    ["up luna --only", ["luna"]],
    ["preview shared --only", ["shared"]],
    ["destroy luna", ["luna"]],
    ["status sol", ["sol"]],
  ];
  for (const [line, stacks] of cases) {
    it(`"${line}" works on ${stacks.join(", ")}`, () => assert.deepEqual(stacksOf(line), stacks));
  }

  it("suggests a similar stack", () => {
    assert.throws(() => stacksOf("up lunar"), /unknown stack "lunar".*did you mean "luna"/);
  });

  it("names a misspelled orrery:cluster, and continues with the other stacks", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-selection-"));
    try {
      writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": sharedValue() } }));
      writeFileSync(join(folder, "Pulumi.luna.yaml"), stringify({ config: { "orery:cluster": { id: 102 } } }));
      writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify({ config: { "shop:cluster": { id: 101 } } }));
      const hint = /did you mean orrery:cluster instead of orery:cluster\?/;
      const [luna = "", sol = ""] = select(folder, requestOf(["up", "--lab"])).skipped;
      assert.match(luna, hint);
      assert.match(sol, /restore it/);
      assert.throws(() => select(folder, requestOf(["up", "luna", "--lab"])), hint);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("reports invalid settings, missing secrets and credentials, and problems of other stacks together", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-selection-"));
    const { PROXMOX_VE_ENDPOINT, PROXMOX_VE_API_TOKEN, PROXMOX_VE_USERNAME } = process.env;
    try {
      const object = (key: string, value: object) => stringify({ config: { [`orrery:${key}`]: value } });
      const machine = { patches: [{ machine: { env: { https_proxy: referenceTo("proxy") } } }] };
      const luna = { id: 102, release: "stabel", machine };
      writeFileSync(join(folder, "Pulumi.shared.yaml"), object("shared", sharedValue()));
      writeFileSync(join(folder, "Pulumi.luna.yaml"), object("cluster", luna));
      writeFileSync(join(folder, "Pulumi.sol.yaml"), object("cluster", { id: 101, release: "stabel" }));
      for (const name of ["ENDPOINT", "API_TOKEN", "USERNAME"]) delete process.env[`PROXMOX_VE_${name}`];
      const found = problemLines(() => select(folder, requestOf(["preview", "luna"])));
      assert.deepEqual(
        found.map((line) => line.replace(/ \(.*/, "")),
        [
          "Pulumi.luna.yaml: orrery:cluster.release: release does not exist",
          "Pulumi.luna.yaml: orrery:proxy: is missing, and orrery:cluster.machine.patches[0].machine.env.https_proxy needs it",
          "PROXMOX_VE_ENDPOINT: environment variable is missing",
          "PROXMOX_VE_API_TOKEN: environment variable is missing",
          "Pulumi.sol.yaml: orrery:cluster.release: release does not exist",
        ],
      );
      writeFileSync(join(folder, "Pulumi.luna.yaml"), object("cluster", { ...luna, release: "stable" }));
      writeFileSync(join(folder, "Pulumi.sol.yaml"), object("cluster", { id: 101, release: "stable" }));
      const status = select(folder, requestOf(["status", "luna"]));
      assert.deepEqual(status.stacks, ["luna"], "status needs no secrets");
    } finally {
      const before = { PROXMOX_VE_ENDPOINT, PROXMOX_VE_API_TOKEN, PROXMOX_VE_USERNAME };
      for (const [name, value] of Object.entries(before)) if (value !== undefined) process.env[name] = value;
      rmSync(folder, { recursive: true });
    }
  });

  it("explains how to destroy a cluster without its file", () => {
    assert.throws(
      () => stacksOf("destroy mars"),
      new UsageError(
        'unknown stack "mars": Pulumi.mars.yaml does not exist; available: shared, luna, sol, terra; destroying a cluster requires its stack file; restore Pulumi.mars.yaml',
      ),
    );
  });
});
