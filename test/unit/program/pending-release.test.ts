import assert from "node:assert/strict";
import { repositoryObjects } from "../../../src/features/downstream/resources/cluster-plan.ts";
import { deployedDownstream } from "../../../src/features/downstream/resources/deployed.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { describeReboots } from "../../../src/operations/upgrade/upgrade-preview.ts";
import { outputsAfterShared, pendingReleaseWarning } from "../../../src/program/cluster/pending-release.ts";
import { releaseWarnings } from "../../../src/program/plan/guards/upgrades/version-changes.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { viewOf } from "../../../src/program/summary/comparison.ts";
import { planLines } from "../../../src/program/summary/plan-text.ts";
import { testCluster, testShared } from "../../support/site.ts";

const old = { talos: "v1.13.8", kubernetes: "1.34.3", cilium: "1.19.5", image: { source: "factory" } };

describe("the warning about a release that is not published", () => {
  function warning(edits, writeAs = "cluster-api", settings = {}, state = {}): string[] {
    const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
    const clusters = { media: { id: 1, release: "other" } };
    const downstream = { proxmox: { url: "https://pve01.example.net:8006" }, clusters, writeAs };
    const sol = testCluster({ addons, downstream, ...settings });
    const filesWith = ({ stable = {}, other = {} }) => ({
      shared: testShared({ releases: { stable: { ...old, ...stable }, other: { ...old, ...other } } }),
      clusters: { sol },
    });
    const published = outputsAfterShared({ releases: {}, images: {} }, filesWith({}).shared);
    const { plan, problems } = checkCluster("sol", filesWith({}), { published });
    assert.deepEqual(problems, []);
    const { release, nodes } = plan.facts;
    const deployed = {
      ...deployedIn(StoredResources.none),
      release: { ...release, name: "stable", published: published.images.stable },
      nodes: new Map(nodes.map((node) => [node.name, { address: node.addresses[0], role: node.role }])),
      downstream: deployedDownstream(repositoryObjects(plan.downstream)),
      ...state,
    };
    return pendingReleaseWarning("sol", filesWith(edits), published, { deployed })?.split("\n  ").slice(1);
  }
  const noReboot = "no new Talos image, so no node of sol reboots for an upgrade";

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`names a downstream ${writeAs} whose machines are replaced`, () => {
      const replaced = "new machines for the downstream cluster media";
      assert.deepEqual(warning({ other: { kubernetes: "1.34.4" } }, writeAs), [
        noReboot,
        `${replaced}: Kubernetes 1.34.3 -> 1.34.4`,
      ]);
      for (const other of [{ talos: "v1.13.9" }, { extensions: [{ name: "siderolabs/iscsi-tools" }] }])
        assert.ok(warning({ other }, writeAs)[1]?.startsWith(replaced), JSON.stringify(other));
      assert.deepEqual(warning({ other: { cilium: "1.19.6" } }, writeAs), [noReboot]);
    });
  }

  it("does not deny the reboots after a failed upgrade", () => {
    const upgradingTo = { talos: "v1.13.9", kubernetes: old.kubernetes };
    assert.deepEqual(warning({ stable: { talos: "v1.13.10" } }, undefined, {}, { upgradingTo }), [
      "Talos v1.13.8 -> v1.13.10",
      "a drain and a reboot of each node that runs another Talos image",
    ]);
  });

  it("says that canaries delay the reboots", () => {
    const lines = warning({ stable: { talos: "v1.13.9" } }, undefined, { rollout: { canaries: ["solcp01"] } });
    assert.match(lines[1], /^a drain and a reboot of solcp01.* \(paused by rollout\.canaries\)$/, lines.join("\n"));
  });
});

describe("the lines of a large upgrade", () => {
  const names = Array.from({ length: 60 }, (_, index) => `solwk${index + 1}`);
  const charts = (version: string) => Object.fromEntries(names.map((name) => [`${name}-chart`, version]));
  const [before, after] = ["1.0.0", "1.1.0"].map((version) => ({ stable: { ...old, charts: charts(version) } }));

  it("are short in the summary, and keep every name", () => {
    const urnOf = (name: string) => `urn:pulumi:sol::site::${types.configurationApply}::${name}`;
    const plan = {
      stack: "sol",
      changes: names.map((name) => ({ urn: urnOf(name), operation: "update", properties: [], effect: "new versions" })),
      upgrade: describeReboots(names.map((name) => [name])),
      comparison: { before: viewOf({ releases: before }), after: viewOf({ releases: after }) },
      warnings: [],
      moves: [],
    };
    const text = planLines(plan, true).join("\n");
    assert.doesNotMatch(text, /^.{240}/m);
    for (const name of names) assert.equal(text.match(new RegExp(`\\b${name}\\b`, "g")).length, 3, name);
  });

  it("are short in the warning of a preview with the deployed shared", () => {
    const [text] = releaseWarnings(testCluster(), { releases: after }, { releases: before, images: {} });
    assert.match(text, /1\.1\.0 and 56 more\)/);
    assert.ok(text.length < 400, text);
  });
});
