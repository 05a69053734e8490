import assert from "node:assert/strict";
import { mock } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { keepEarlierKeys } from "../../../../../src/features/backups/guards/earlier-keys.ts";
import { rehearsalProblem } from "../../../../../src/features/backups/guards/rehearsal-isolation.ts";
import { checkRetiredKeys } from "../../../../../src/features/backups/guards/retired-keys.ts";
import { historyIn } from "../../../../../src/features/backups/operations/retired-keys.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { rehearsalVariable } from "../../../../../src/operations/snapshots/rehearsal.ts";
import { withHooks } from "../../../../support/guards.ts";
import { logged } from "../../../../support/logged.ts";
import { resolved, runMocked } from "../../../../support/mocks.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { table } from "../../../../support/tables.ts";

table("the history of backup keys", historyIn, [
  ["is empty at first", {}, { deployed: [], retired: [] }],
  [
    "comes from the outputs of shared",
    { publicKeys: ["a", "b"], retiredKeys: ["c"] },
    { deployed: ["a", "b"], retired: ["c"] },
  ],
  ["comes from the bucket of a cluster", { backupStore: { publicKey: "a" } }, { deployed: ["a"], retired: [] }],
]);

const refusal = /^error: [\s\S]*publicKey has the retired key old, so/;
table(
  "a backup key",
  async ({ deployed = [], retired = [], ofSite = undefined, settings }) => {
    const shared = ofSite && { getOutputDetails: async () => ({ value: ofSite }) };
    let after: string[];
    const check = async () => {
      after = await checkRetiredKeys("x", { deployed, retired }, settings, shared);
    };
    const warnings = await logged(() => withHooks(check));
    return [...after, ...warnings.map((text) => text.replace(/, so .*/, ""))];
  },
  [
    ["is retired when it leaves the stack file", { deployed: ["old", "new"], settings: { publicKey: "new" } }, ["old"]],
    ["stays retired", { retired: ["old"], settings: { publicKey: "new" } }, ["old"]],
    ["is not retired when the backups end", { deployed: ["new"], retired: ["old"], ofSite: ["other"] }, ["old"]],
    ["is refused once it is retired", { retired: ["old"], settings: { publicKey: ["new", "old"] } }, refusal],
    ["can be used again on purpose", { retired: ["old"], settings: { publicKey: "old", allowRetiredKeys: true } }, []],
    ["is refused if the site has retired it", { ofSite: ["old"], settings: { publicKey: "old" } }, refusal],
    [
      "only gets a warning for that if the cluster already uses it",
      { deployed: ["old"], ofSite: ["old"], settings: { publicKey: "old" } },
      ["warning: publicKey has the retired key old"],
    ],
  ],
);

const record = (step?: string) => ({
  resources: stateOf({ keys: { type: types.earlierKeys, outputs: { step, passwords: ["a"] } } }),
});
table(
  "a cluster that is getting new keys",
  async (run) => {
    const warnings = await logged(() => withHooks(() => keepEarlierKeys("x", { mode: { kind: "up" }, ...run })));
    return warnings.map((text) => text.replace(/;.*/, ""));
  },
  [
    [
      "is refused until its machines are deleted",
      { deployed: record("deleting") },
      /^error: [\s\S]*is getting new keys/,
    ],
    ["can be destroyed", { deployed: record("deleting"), mode: { kind: "destroy" } }, []],
    ["gets a reminder while it is built", { deployed: record("building") }, ["warning: cluster x is getting new keys"]],
    ["gets none in the recovery itself", { deployed: record("building"), mode: { kind: "recover" } }, []],
    ["gets none afterwards", { deployed: record() }, []],
    ["differs from one without a state", { deployed: { resources: StoredResources.none } }, []],
  ],
);

describe("the passwords of earlier backups", () => {
  it("stay in the state as a secret", async () => {
    const register = mock.method(pulumi.ComponentResource.prototype, "registerOutputs");
    const { resources } = await runMocked(() =>
      keepEarlierKeys("x", { deployed: record(), mode: { kind: "up" } }),
    ).finally(() => register.mock.restore());
    const [{ passwords }] = register.mock.calls[0].arguments;
    assert.deepEqual(
      resources.map(({ type }) => type),
      [types.earlierKeys],
    );
    assert.deepEqual([await pulumi.isSecret(passwords), await resolved(passwords)], [true, ["a"]]);
  });
});

describe("a rehearsal", () => {
  afterEach(() => delete process.env[rehearsalVariable]);
  const [tunnel, backups, harmless] = ["cloudflared", "talos-backup", "reloader"].map((name) => ({ name, values: {} }));
  const ownSecret = { addons: { "talos-backup": { existingSecrets: true } } };
  const disturbs = (effect: string) =>
    `a rehearsal would disturb production: ${effect}; disable these add-ons in the stack files of this clone`;
  const ofTunnel = disturbs("cloudflared takes requests from the tunnel");
  table(
    "refuses",
    ({ isRehearsal = true, ...plan }) => {
      if (isRehearsal) process.env[rehearsalVariable] = "1";
      return rehearsalProblem({ addons: [], config: { addons: {} }, ...plan });
    },
    [
      ["an add-on that acts outside the cluster", { addons: [harmless, tunnel] }, ofTunnel],
      ["nothing in production", { addons: [tunnel], isRehearsal: false }, undefined],
      ["it once in downstream clusters", { managed: [{ addons: [tunnel] }, { addons: [tunnel] }] }, ofTunnel],
      ["no other add-on", { addons: [harmless, backups, { name: "mine" }] }, undefined],
      [
        "a key of the bucket that it cannot withhold",
        { addons: [harmless, backups], config: ownSecret },
        disturbs("talos-backup gets the bucket's key from another tool"),
      ],
      ["no such key without backups", { addons: [harmless], config: ownSecret }, undefined],
    ],
  );
});
