import assert from "node:assert/strict";
import type { DeploymentResource } from "../../../../src/cli/state/format.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { type FlaggedRun, flagErrors } from "../../../lab/days/flag-checks.ts";

function resource(chain: string[], name: string): DeploymentResource {
  const urn = urnOf({ project: "orrery", stack: "luna" }, chain, name);
  return { urn, type: chain.at(-1), id: name, created: "1", modified: "1" } as DeploymentResource;
}

const stack = { ...resource([types.stack], "orrery-luna"), outputs: { release: "stable" } };
const node = resource([types.talosCluster, types.configurationApply], "lunawk01");
const upgrade = resource([types.talosCluster, types.localCommand], "luna-upgrade");
const before = [stack, node, upgrade];

const updated = (resource: DeploymentResource) => ({
  after: before.map((each) => (each === resource ? { ...each, modified: "2" } : each)),
});
const shows = ({ urn }: DeploymentResource, isUncertain = false) => ({
  table: [{ op: "update" as const, urn, isUncertain }],
});
const reboot = { records: [{ atMs: 0, kind: "node.reboot", subject: "lunawk01" }] };
const refused = { failure: "no", failedPreview: "no" };
const late = { ...refused, ...updated(node), failure: 'before hook "own-object-creation" failed: no' };
const newOutputs = { after: [{ ...stack, outputs: { release: "candidate" } }, node, upgrade] };

describe("checks of a run with Pulumi's flags", () => {
  const cases: [title: string, run: Partial<FlaggedRun>, ...errors: string[]][] = [
    ["allow a step of the table", { ...shows(node), ...updated(node), ...reboot }],
    ["allow a refusal", refused],
    ["allow an upgrade of a selected node", { ...shows(upgrade), ...updated(upgrade), ...reboot }],
    ["allow an uncertain update to be none", shows(node, true)],
    ["allow new outputs if nothing is left out", { ...newOutputs, exclude: "**::other" }],
    [
      "find a step that was left out",
      shows(node),
      "a step of the table was left out: update ConfigurationApply lunawk01",
    ],
    ["find a hidden update", updated(node), "the table does not show a step: update ConfigurationApply lunawk01"],
    ["find a hidden deletion", { after: [stack, node] }, "the table does not show a step: delete Command luna-upgrade"],
    ["find a hidden reboot", reboot, "a node without a step has changed: lunawk01"],
    [
      "find an upgrade of an excluded node",
      { ...shows(upgrade), ...updated(upgrade), ...reboot, exclude: "**::lunawk01" },
      "a node without a step has changed: lunawk01",
    ],
    [
      "find changes before a refusal",
      { ...refused, ...updated(node), records: [{ atMs: 0, kind: "helm.upgrade", subject: "minio/minio" }] },
      "a refused run has made changes: update ConfigurationApply lunawk01, helm.upgrade minio/minio",
    ],
    [
      "allow other steps before the user's refused one, without a preview",
      { ...late, ...shows(node), skipPreview: true },
    ],
    [
      "find them after a preview",
      { ...late, ...shows(node) },
      "a refused run has made changes: update ConfigurationApply lunawk01",
    ],
    [
      "find them if the table lacks them",
      { ...late, skipPreview: true },
      "the table does not show a step: update ConfigurationApply lunawk01",
    ],
    ["find a failure that is not a refusal", { failure: "broken" }, "the run fails, but its preview passes: broken"],
    ["find an ignored refusal", { failedPreview: "no" }, "the run succeeds, but its preview fails: no"],
    [
      "find outputs of a partial run",
      { ...newOutputs, target: "**::lunawk01" },
      "a run that leaves out resources has changed an output: release",
    ],
  ];
  for (const [title, run, ...errors] of cases) {
    it(title, () => {
      const idle = { table: [], failedPreview: "", failure: "", before, after: before, records: [] };
      assert.deepEqual(flagErrors({ ...idle, ...run }), errors);
    });
  }
});
