import assert from "node:assert/strict";
import { differencesOf, explain } from "../../../../src/cli/drift/differences.ts";
import type { Change } from "../../../../src/cli/progress/tracker.ts";
import { emptyOutcome } from "../../../../src/cli/summary/outcome.ts";
import { types } from "../../../../src/model/resource-types.ts";

const urnOf = (type: string, name: string) => `urn:pulumi:luna::orrery::${type}::${name}`;
const web = urnOf("kubernetes:apps/v1:Deployment", "web");
const [up, refresh] = ["`npx orrery up luna`", "`npx orrery up luna --refresh`"];

function previewOf(changes: Partial<Change>[], paths: string[] = [], warnings = []) {
  const complete = changes.map((each) => ({ urn: web, operation: "create", properties: [], ...each }));
  return differencesOf(
    { ...emptyOutcome("luna"), result: "planned", changes: complete },
    new Map([[web, paths]]),
    warnings,
  );
}

const updateOf = (...paths: string[]) => previewOf([{ operation: "update", properties: ["spec"] }], paths);
const plainOf = (differences, isUnfinished = false) => ({ differences, isUnfinished });
const textsOf = (refreshed, plain?) => explain("luna", refreshed, plain).map(({ text }) => text);

describe("a difference that drift finds", () => {
  const created = previewOf([{}]);
  for (const [origin, plain, text] of [
    ["files", plainOf(created), `is new; to deploy the stack files, run ${up}`],
    ["unfinished", plainOf(created, true), `is missing; the last \`up\` has not finished; run ${up} again`],
    ["outside", plainOf([]), `is missing; it was changed outside of Orrery; to restore it, run ${refresh}`],
    [
      "restore",
      { ...plainOf([]), isRestored: true },
      `is missing; etcd was restored after the last \`up\`; to deploy what has changed since its snapshot, run ${refresh}`,
    ],
    ["unknown", undefined, `is missing; to apply the stack files, run ${refresh}`],
  ]) {
    it(`has its cause and its command: ${origin}`, () => {
      assert.deepEqual(explain("luna", created, plain), [{ origin, text: `Deployment web ${text}` }]);
    });
  }

  it("is not hidden by an undeployed change of the same resource", () => {
    const merged = updateOf("spec.replicas");
    const originOf = (refreshed) => explain("luna", refreshed, plainOf(merged))[0].origin;
    const all = [merged, updateOf("spec.replicas", "spec.paused"), created];
    assert.deepEqual(all.map(originOf), ["files", "outside", "outside"]);
  });

  it("is only due to an import if it updates an imported resource", () => {
    const originOf = (refreshed, imported) => explain("luna", refreshed, { ...plainOf([]), imported })[0].origin;
    const origins = [originOf(updateOf(), [web]), originOf(updateOf(), [`${web}2`]), originOf(created, [web])];
    assert.deepEqual(origins, ["import", "outside", "outside"]);
  });

  it("only counts other outputs as undeployed if a plain preview has changes too", () => {
    const outputs = previewOf([]);
    const origins = [outputs, []].map((plain) => explain("luna", outputs, plainOf(plain))[0].origin);
    assert.deepEqual(origins, ["files", "outside"]);
  });

  it("warns that a missing PVC or database comes back empty", () => {
    for (const type of ["kubernetes:core/v1:PersistentVolumeClaim", "kubernetes:postgresql.cnpg.io/v1:Cluster"])
      assert.match(
        textsOf(previewOf([{ urn: urnOf(type, "a") }]), plainOf([]))[0],
        /is missing, and comes back empty;/,
      );
  });

  it("names each repair of a node, which is never an undeployed change", () => {
    const cluster = urnOf(types.talosCluster, "luna");
    const text = "lunawk01 has left cluster luna: `up` reboots it, and it joins again";
    const warnings = [
      { urn: cluster, text },
      { urn: cluster, text: "lunawk02 also has the extension btrfs; `up` leaves it unchanged" },
      { urn: cluster, text: "cannot check which system lunawk03 runs" },
      { urn: web, text: "`up` restarts its pods" },
    ];
    const step = [{ urn: urnOf(types.localCommand, "luna-repairs") }];
    const found = previewOf(step, [], warnings);
    assert.deepEqual(explain("luna", found, plainOf(found)), [{ origin: "repair", text: `${text}; run ${refresh}` }]);
    assert.deepEqual(textsOf(previewOf(step)), [`\`up\` has work left on the nodes; run ${refresh}`]);
  });

  it("only names a step without an effect if nothing else has the same cause", () => {
    const step = { urn: urnOf(types.localCommand, "luna-machines-start") };
    const both = previewOf([step, {}]);
    assert.deepEqual(textsOf(both, plainOf(both)), [`Deployment web is new; to deploy the stack files, run ${up}`]);
    assert.equal(textsOf(both, plainOf(previewOf([{}]))).length, 2);
    const alone = previewOf([step]);
    assert.match(textsOf(alone, plainOf(alone))[0], /^step luna-machines-start must run; to deploy/);
  });

  it("has the effect of a step on one line", () => {
    const found = previewOf([{ urn: urnOf(types.localCommand, "s"), effect: "backs up a\nbacks up b" }, {}]);
    assert.match(textsOf(found, plainOf(found))[0], /^step s must run: backs up a, backs up b; to deploy/);
  });
});
