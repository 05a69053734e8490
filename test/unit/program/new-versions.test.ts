import assert from "node:assert/strict";
import { aboutStack } from "../../../src/config/hint-context.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { releaseWarnings } from "../../../src/program/plan/guards/upgrades/version-changes.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { viewOf } from "../../../src/program/summary/comparison.ts";
import { planLines } from "../../../src/program/summary/plan-text.ts";
import { followersOf } from "../../../src/program/summary/version-changes.ts";
import { fleet } from "../../support/fleet.ts";

describe("new versions in Pulumi.shared.yaml", () => {
  const { shared, clusters } = readStackFiles(fleet);
  const stable = { ...shared.releases.stable, talos: "v1.14.1", kubernetes: "1.36.8", cilium: "1.20.5" };
  const before = { stable, downstream: stable };

  function lines(after: object, published: object = before): string[] {
    const followers = followersOf({ ...clusters, sol: { ...clusters.sol, after: "luna" } });
    const comparison = { before: viewOf({ releases: published }), after: viewOf({ releases: after }), followers };
    return planLines({ stack: "shared", changes: [], warnings: [], moves: [], comparison }, true);
  }

  it("are in the summary of shared, with the clusters that follow", () => {
    assert.deepEqual(
      lines({ stable: { ...stable, kubernetes: "1.36.9" }, downstream: { ...stable, talos: "v1.14.2" } }),
      [
        "  release downstream: Talos v1.14.1 -> v1.14.2",
        "    clusters that follow with their next up: sol/media, sol/dev",
        "  release stable: Kubernetes 1.36.8 -> 1.36.9",
        "    clusters that follow with their next up: luna, sol (after luna), terra",
      ],
    );
  });

  it("include the defaults, charts, images and extensions", () => {
    const versions = (n: number) => ({
      ...stable,
      gatewayApi: `1.6.${n}`,
      defaults: `v1.${n}`,
      charts: { reloader: `2.2.${n}` },
      extensions: [{ name: "crun", image: `crun:${n}` }],
    });
    assert.equal(
      lines({ stable: { ...versions(6), imageTags: { coredns: "1.14.0" } } }, { stable: versions(5) })[0],
      "  release stable: Gateway API 1.6.5 -> 1.6.6, defaults v1.5 -> v1.6, chart reloader 2.2.5 -> 2.2.6, image coredns unset -> 1.14.0, extension crun crun:5 -> crun:6",
    );
  });

  it("include added and removed releases", () => {
    assert.deepEqual(lines({ stable, next: stable }), [
      "  release downstream: removed",
      "  release next: Talos v1.14.1, Kubernetes 1.36.8, Cilium 1.20.5",
      "    no stack file selects it",
    ]);
  });

  it("add no line to an unchanged site or a new one", () => {
    assert.deepEqual([lines(before), lines(before, {})], [[], []]);
  });

  it("wait in the preview of a management cluster, even if only its downstream clusters get them", () => {
    const releases = { stable, downstream: { ...stable, kubernetes: "1.36.9", kernelArguments: ["quiet"] } };
    const warnings = (hasArguments: boolean) =>
      aboutStack({ name: "sol", hasArguments }, () =>
        releaseWarnings(clusters.sol, { ...shared, releases }, { releases: before, images: {} }),
      );
    const waiting =
      'release "downstream" has changes that stack "shared" has not published (Kubernetes 1.36.8 -> 1.36.9, kernelArguments); after `pulumi up -s shared`, the next `up` of this cluster applies them to media, dev';
    assert.deepEqual(warnings(false), [`${waiting}; to see the whole upgrade now, run \`npx orrery preview sol\``]);
    assert.deepEqual(warnings(true), [waiting]);
  });

  it("name extensions that come and go", () => {
    const withExtension = (name: string) => ({ stable: { ...stable, extensions: [{ name }] } });
    assert.equal(
      lines(withExtension("new"), withExtension("old"))[0],
      "  release stable: extension new added, extension old removed",
    );
  });

  describe("for a cluster that waits for staging and has canaries", () => {
    const sol = structuredClone({ ...clusters.sol, after: "luna" });
    sol.rollout.canaries = ["solwk01"];
    Object.assign(sol.downstream?.clusters.dev ?? {}, { release: undefined });
    const delay = "(after luna, then paused by rollout.canaries)";
    const next = { ...stable, talos: "v1.14.2" };
    const warnings = (isHeld: boolean) =>
      releaseWarnings(
        sol,
        { ...shared, releases: { stable: next, downstream: next } },
        { releases: before, images: {} },
        isHeld,
      );

    it("don't promise the upgrade for the next up", () => {
      assert.deepEqual(followersOf({ sol }), {
        stable: [`sol ${delay}`, `sol/dev ${delay}`],
        downstream: ["sol/media"],
      });
      const [own, other] = warnings(false);
      assert.ok(own?.includes(`\`, this cluster applies them to all nodes, dev ${delay};`), own);
      assert.match(String(other), /the next `up` of this cluster applies them to media;/);
    });

    it("still wait in its preview if they are for a downstream cluster with another release", () => {
      assert.deepEqual(warnings(true), warnings(false).slice(1));
    });
  });

  it("are reported as unpublished if they are in a new release of a downstream cluster", () => {
    const { problems } = checkCluster("sol", { shared, clusters }, { published: { releases: { stable }, images: {} } });
    assert.deepEqual(
      problems.map(({ path, message }) => `${path}: ${message}`),
      ["media", "dev"].map((name) => `orrery:cluster.downstream.clusters.${name}.release: is not published yet`),
    );
    assert.match(String(problems[0]?.hint), /first: pulumi up -s shared; .* run `npx orrery preview sol`$/);
  });
});
