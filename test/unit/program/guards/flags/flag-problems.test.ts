import assert from "node:assert/strict";
import { Output } from "@pulumi/pulumi";
import { engineCommandOf } from "../../../../../src/model/engine-command.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { sparedNodes } from "../../../../../src/operations/nodes/repairs.ts";
import { withStoredPlan } from "../../../../../src/program/cluster/record.ts";
import {
  destroysAll,
  excludedNodesProblem,
  isOfOrrery,
  leavesOut,
  partialCreationProblem,
  partialDestroyProblem,
  replacementProblems,
  skippedInstallersProblem,
  targetedStackProblem,
} from "../../../../../src/program/guards/flags/flag-problems.ts";

const urn = (name, ...chain) => urnOf({ project: "orrery", stack: "x" }, chain, name);
const command = (line) => engineCommandOf(line.split(" "));
/** The state after a first `up` that has failed. */
const unfinished = [
  urn("orrery-x", types.stack),
  urn("default", types.proxmoxProvider),
  urn("bucket", "aws:s3:Bucket"),
  urn("mine", types.vm),
  urn("x", types.talosCluster),
  urn("x-secrets", types.talosCluster, types.secrets),
  urn("x-upgrade", types.talosCluster, types.localCommand),
  ...["xcp01", "xwk01"].flatMap((name) => [
    urn(name, types.talosCluster, types.vm),
    urn(name, types.talosCluster, types.configurationApply),
  ]),
  urn("x-cilium", types.platformAddons, types.helmRelease),
];
const deployed = [
  ...unfinished,
  urn("deletion-guard", types.deletionGuard),
  urn("whole-stack", types.deletionGuard, types.localCommand),
];

describe("Pulumi's flags", () => {
  // With `engine`, the engine and the hooks decide.
  for (const [line, ofDeployed, ofUnfinished = ofDeployed] of [
    ["destroy", "whole"],
    ["down --skip-preview --continue-on-error", "whole"],
    ["destroy --target **", "refused"],
    ["destroy --target **::orrery-x --target-dependents", "refused"],
    ["destroy --exclude **::absent", "whole"],
    ["destroy --target **::xwk01", "refused"],
    ["destroy --target **::x-cilium --target-dependents", "refused"],
    ["destroy --target **::x --target-dependents", "refused"],
    ["destroy --exclude **::x-secrets", "refused"],
    ["destroy --exclude **::bucket", "refused"],
    ["destroy --exclude **::x-secrets --exclude-protected", "refused"],
    ["destroy --exclude-protected", "engine", "refused"],
    ["destroy --target **::bucket --target-dependents", "engine", "refused"],
    ["destroy --target **::bucket", "engine"],
    ["destroy --exclude **::orrery:**", "engine"],
    ["up --target **::xwk01", "engine"],
    ["up", "engine"],
    ["refresh", "engine"],
    ["stack ls", "engine"],
  ]) {
    it(`make \`${line}\` a destroy that is ${ofDeployed}, and ${ofUnfinished} after a failed first up`, () => {
      const resultFor = (urns) => {
        const problem = partialDestroyProblem(command(line), urns);
        if (problem) assert.match(problem, /^nothing was deleted: a cluster can only be destroyed as a whole/);
        return [problem && "refused", destroysAll(command(line), urns) && "whole"].filter(Boolean).join() || "engine";
      };
      assert.deepEqual([deployed, unfinished].map(resultFor), [ofDeployed, ofUnfinished]);
    });
  }

  for (const [flags, ...expected] of [
    ["--replace **::x-secrets", /^secrets the secrets of cluster x cannot be replaced/],
    ["--replace **VmLegacy::xwk01", /^machines xwk01 cannot be replaced in place/],
    ["--target-replace **Apply::xwk01", /^configuration-replacement the configuration of xwk01 cannot be replaced/],
    ["--replace **Apply::* --exclude **::xwk01", /^configuration-replacement .* xcp01 /],
    ["--replace **::deletion-guard", /^record-replacement the deletion guard cannot be replaced$/],
    ["--replace **::whole-stack", /^record-replacement /],
    ["--replace **::xwk01 --target **::x-cilium"],
    ["--replace **::x-cilium --replace **::x-upgrade --replace **::mine --replace **::bucket"],
    ["--target **::xwk01"],
  ]) {
    it(`${expected.length > 0 ? "refuse" : "allow"} \`up ${flags}\``, () => {
      const problems = replacementProblems("x", command(`up ${flags}`).selection, deployed);
      assert.equal(problems.length, expected.length);
      for (const [index, { guard, text }] of problems.entries()) assert.match(`${guard} ${text}`, expected[index]);
    });
  }

  for (const [line, keepsOutputs, ...spared] of [
    ["up --skip-preview --continue-on-error --replace **::x-cilium", false],
    ["up --exclude **::bucket --exclude **::mine", false],
    ["up --target **::orrery:**", false],
    ["up --target **::orrery-x --target-dependents", false],
    ["up --target **::xwk01 --exec-agent orrery/laptop/1", false],
    ["refresh --exec-agent orrery/laptop/1", false],
    ["refresh", true],
    ["up --exclude **::x-cilium", true],
    ["up --exclude **VmLegacy::xwk01", true, "xwk01"],
    ["up --exclude **::bucket --exclude-dependents", true, "xcp01", "xwk01"],
    ["up --target **VmLegacy::xwk01", true, "xcp01"],
    ["up --target **::x-cilium --target-dependents", true, "xcp01", "xwk01"],
  ]) {
    it(`${keepsOutputs ? "keep" : "update"} the outputs in \`${line}\`, and spare ${spared.join() || "no node"}`, () => {
      assert.equal(leavesOut(command(line), deployed.filter(isOfOrrery)), keepsOutputs);
      assert.deepEqual([...sparedNodes(command(line).selection, deployed)], spared);
    });
  }

  it("cannot leave out a provider", () => {
    assert.equal(leavesOut(command("up --exclude **::default"), deployed), false);
  });

  it("only refuse to create a part of a cluster", () => {
    const refused = ["up --target a", "up --exclude a", "preview --target a"];
    const others = ["up", "up --replace a", "preview", "preview -t a --exec-kind auto.local", "destroy -t a"];
    assert.deepEqual(
      [...refused, ...others].filter((line) => partialCreationProblem("x", command(line))),
      refused,
    );
  });

  it("only refuse to exclude a node that is new", () => {
    const refused = ["up --exclude **::xwk02", "up --exclude **Apply::*"];
    const others = ["up --exclude **::xwk01", "up --exclude **::xwk02 --exclude-dependents", "up --target **::xwk01"];
    assert.deepEqual(
      [...refused, ...others].filter((line) => excludedNodesProblem(command(line), deployed, ["xwk01", "xwk02"])),
      refused,
    );
  });

  it("only refuse to leave out an installer if it is new, and the run configures one of its nodes", () => {
    const stored = [...deployed, urn("x", types.talosImage)];
    // The state does not have xwk02 yet.
    const installers = [{ image: "x", type: types.schematic, name: "x-new-schematic", nodes: ["xwk01", "xwk02"] }];
    const problemOf = (line, urns = stored) => skippedInstallersProblem(command(line), urns, installers);
    const refused = [
      "up --target **:TalosCluster$**",
      "up --target **::xwk01",
      "up --target **::xwk02",
      "up --exclude **Schematic::*",
      "up --target **:TalosCluster::x --target-dependents",
      "up --target **VmLegacy::xwk01 --target-dependents",
      "up --exclude **Schematic::* --exclude-dependents",
      "up --exclude **:TalosImage::x --exclude-dependents",
    ];
    const others = [
      "up --target **::xcp01",
      "up --target **::xwk01 --target **Schematic::*",
      "up --target **:TalosCluster::x",
      "up --exclude **::x-cilium",
      "up --target **::x-cilium --target-dependents",
      "up --target **::orrery-x --target-dependents",
      "up --target **::xwk01 --target **:TalosImage::x --target-dependents",
      "up --exclude **::x-cilium --exclude-dependents",
      "up --exclude **Schematic::* --exclude **VmLegacy::xwk* --exclude-dependents",
    ];
    assert.deepEqual(
      [...refused, ...others].filter((line) => problemOf(line)),
      refused,
    );
    assert.equal(
      problemOf(refused[0], [...stored, urn("x-new-schematic", types.talosImage, types.schematic)]),
      undefined,
    );
  });

  it("only refuse a destroy of `shared` that targets the stack itself", () => {
    const refused = ["destroy --target **", "destroy --target **::orrery-x --target-dependents"];
    const others = ["destroy", "destroy --target **::bucket", "destroy --exclude **::orrery-x", "up --target **"];
    assert.deepEqual(
      [...refused, ...others].filter((line) => targetedStackProblem(command(line), unfinished)),
      refused,
    );
  });

  it("keep the outputs that describe the plan, but not credentials or the user's own", () => {
    const planned = { addons: ["new"], downstream: {}, routerConfiguration: "new", url: "new", talosconfig: "new" };
    const stored = { addons: ["old"], owner: "old", routerConfiguration: "old", url: "old", talosconfig: "old" };
    const expected = { addons: ["old"], owner: "old", routerConfiguration: "new", url: "new", talosconfig: "new" };
    assert.deepEqual(withStoredPlan(planned, stored), expected);
    assert.ok(Output.isInstance(withStoredPlan({}, { backupStore: { key: "secret" } }).backupStore));
  });
});
