import assert from "node:assert/strict";
import { types } from "../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { partialUpgradeProblem, selectedParts } from "../../../../src/operations/upgrade/partial-upgrade.ts";

describe("an upgrade with selected resources", () => {
  const urn = (name, ...chain) => urnOf({ project: "orrery", stack: "x" }, chain, name);
  const stored = [
    ...["xcp01", "xwk01", "xwk02"].flatMap((name) =>
      [types.vm, types.configurationApply].map((type) => urn(name, types.talosCluster, type)),
    ),
    urn("x-cilium", types.platformAddons, types.helmRelease),
    urn("xwk01", types.vm),
  ];
  const upgrade = {
    urn: urn("x-upgrade", types.talosCluster, types.localCommand),
    isChanged: true,
    cluster: urn("x", types.talosCluster),
    nodes: ["xwk01", "xwk02"],
    stored,
  };
  const cases = [
    ["no selection", {}, undefined],
    ["an excluded node", { excludes: ["**::xwk02"] }, "xwk02"],
    ["its excluded VM", { excludes: ["**VmLegacy::xwk02"] }, "xwk02"],
    ["a user's excluded VM with its name", { excludes: [urn("xwk01", types.vm)] }, undefined],
    ["an excluded node that keeps its system", { excludes: ["**::xcp01"] }, undefined],
    ["the same with its dependents", { excludes: ["**::xcp01"], withDependents: true }, "xcp01"],
    ["an excluded add-on with its dependents", { excludes: ["**::x-cilium"], withDependents: true }, undefined],
    ["its own resource excluded", { excludes: ["**::x-upgrade"] }, "x-upgrade"],
    ["the same after an interruption", { excludes: ["**::x-upgrade"] }, undefined, { isChanged: false }],
    ["all its nodes excluded", { excludes: ["**::xwk*"] }, "xwk01, xwk02"],
    ["all of it excluded", { excludes: ["**::xwk*", "**::x-upgrade"] }, undefined],
    ["one node as the target", { targets: ["**::xwk01"] }, "x-upgrade, xwk02"],
    ["its own resource as the target", { targets: ["**::x-upgrade"] }, "xwk01, xwk02"],
    ["all of it as the target", { targets: ["**::xwk*", "**::x-upgrade"] }, undefined],
    ["its nodes as the target after an interruption", { targets: ["**::xwk*"] }, undefined, { isChanged: false }],
    ["a leaving node excluded", { excludes: ["**::xcp01"] }, "xcp01", { leaving: ["xcp01"] }],
    ["all of it but a leaving node", { targets: ["**::xwk*", "**::x-upgrade"] }, "xcp01", { leaving: ["xcp01"] }],
    ["only a leaving node as the target", { targets: ["**::xcp01"] }, undefined, { leaving: ["xcp01"] }],
    ["an add-on as the target", { targets: ["**::x-cilium"] }, undefined],
    ["the component as the target", { targets: ["**::x"] }, undefined],
    ["the component and a node as targets", { targets: ["**::x", "**::xwk01"] }, "x-upgrade, xwk02"],
    ["the component with its dependents", { targets: ["**::x"], withDependents: true }, undefined],
    ["a VM with its dependents", { targets: ["**VmLegacy::xcp01"], withDependents: true }, "x-upgrade, xwk01, xwk02"],
  ];
  for (const [title, selection, skipped, changes] of cases) {
    it(`is ${skipped ? "refused" : "allowed"} with ${title}`, () => {
      const parts = selectedParts({ targets: [], excludes: [], ...selection }, { ...upgrade, ...changes });
      assert.equal(partialUpgradeProblem("x", parts)?.match(/leaves out (.*); run .*`rollout\.canaries`$/)[1], skipped);
    });
  }
});
