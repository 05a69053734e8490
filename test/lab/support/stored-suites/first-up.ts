import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Outdated } from "../../../../src/cli/outdated/outdated.ts";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { runCommand } from "../command-line.ts";
import { storedSite } from "../stored-site.ts";

/** A second profile for the namespace of Capsule, which Sveltos refused. The namespace stays. */
const secondOwner = ["clusterprofile", "configmap"].map(
  (kind) => `delete sol-${kind}-downstream-capsule-proxy-namespace`,
);

/** `stored-update.test.ts` has stricter checks for version 1.2. */
export const earlyReleases = [
  {
    commit: "ab304d04",
    // Values of a chart that the Gateway API's own release has replaced.
    deleted: [...secondOwner, "delete sol-configmap-downstream-gateway-api-values"],
    // The stack file has an extension without a digest.
    edit: (text: string) => text.replace("frr-talos-extension:v1.0.18", `$&@sha256:${"a".repeat(64)}`),
  },
  { commit: "87616047", deleted: secondOwner },
  { commit: "009051c7", deleted: secondOwner },
  { commit: "28cedeac", deleted: [] },
  { commit: "f477332a", deleted: [] },
  { commit: "0349232c", deleted: [], hasOutage: true },
];

function namesOf(stacks: Record<string, StackOutcome>, ...operations: string[]): string[] {
  return Object.values(stacks)
    .flatMap(({ changes }) => changes.filter(({ operation }) => operations.includes(operation)))
    .map(({ urn, operation }) => `${operation} ${urn.split("::").at(-1)}`)
    .sort();
}

/** Deploys the stacks of a release before 1.4 with the current code. */
export function describeFirstUp({ commit, deleted, edit, hasOutage }: (typeof earlyReleases)[number]): void {
  describe(`the stacks that ${commit} has stored`, () => {
    const { site, records, interrupted, duringOutage } = storedSite(commit);

    if (hasOutage) {
      it("are deployed while a downstream cluster is off and a worker is down", async () => {
        const stacks = await duringOutage(() => site.succeed("up sol"));
        assert.deepEqual(namesOf(stacks, "replace", "delete"), []);
        assert.doesNotMatch(String(namesOf(stacks, "update")), /podinfo/);
        assert.match(String(stacks.sol?.warnings), /cluster dev are off.*solwk03/s);
        assert.doesNotMatch(String(stacks.sol?.warnings), /after \d+ seconds/);
      });
    }

    it("are deployed without a replacement or a reboot", async () => {
      const stacks = await site.succeed("up sol");
      await site.pass(1800);
      assert.deepEqual(namesOf(stacks, "replace", "delete"), deleted);
      assert.deepEqual(interrupted(), []);
      const removed = records("kubernetes.delete");
      assert.deepEqual(
        removed.filter(({ details }) => details?.kind === "Namespace"),
        [],
      );
      const summary = stacks.sol?.summary;
      assert.ok(summary?.kind === "cluster");
      assert.deepEqual(
        summary.nodes.map(({ state }) => state),
        Array(6).fill("ready"),
      );
    });

    if (commit === "0349232c") {
      it("have kept the version of each chart, and of Cluster API", async () => {
        const { versions, defaults }: Outdated = await runCommand(site, 0, "outdated", "sol");
        assert.equal(versions.find(({ name }) => name === "cluster-api")?.running, "v1.12.10");
        const { checkpoint } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json"));
        const [{ type, outputs }] = checkpoint.latest.resources;
        assert.equal(type, "pulumi:pulumi:Stack");
        assert.equal(outputs.chartChanges, undefined);
        assert.match(String(defaults?.[0]?.changes), /cluster-api v1.12.10 -> v1.14/);
      });
    }

    it(`have no changes afterwards${edit ? ", even if an extension gets a digest" : ""}`, async () => {
      const text = site.read("Pulumi.shared.yaml");
      if (edit) assert.notEqual(edit(text), text);
      writeFileSync(join(site.folder, "Pulumi.shared.yaml"), edit?.(text) ?? text);
      const stacks = await site.succeed("preview sol");
      assert.deepEqual(namesOf(stacks, "create", "update", "replace", "delete"), []);
    });

    if (commit === "0349232c") {
      it("get the boot timeout that a warning proposes, without a reboot", async () => {
        const proposal = /set machine.bootTimeoutSeconds to 120/;
        assert.match(String((await site.succeed("preview sol --only")).sol?.warnings), proposal);
        site.edit("sol", (config) => {
          config.machine = { ...(config.machine as object), bootTimeoutSeconds: 120 };
        });
        const warnings = String((await site.succeed("up sol --only")).sol?.warnings);
        assert.doesNotMatch(warnings, proposal);
        assert.match(warnings, /set downstream.clusters.media.bootTimeoutSeconds to 120/);
        const machines = Object.values(site.world().parts.talos?.machines ?? {});
        assert.deepEqual(
          machines.flatMap(({ persisted }) => (persisted?.uplink?.bootTimeout ? persisted.clusterName : [])),
          Array(6).fill("sol"),
        );
        assert.deepEqual(interrupted(), []);
      });
    }

    if (commit !== "009051c7") return;
    it("get no downstream control planes with the old names", async () => {
      site.edit("sol", ({ downstream }) =>
        Object.assign((downstream as { clusters: { media: object } }).clusters.media, { controlPlanes: 3 }),
      );
      await assert.rejects(
        site.succeed("up sol --only"),
        /media: would get a new control plane without the name of its VM/,
      );
      assert.deepEqual(interrupted(), []);
      site.edit("sol", ({ downstream }) =>
        Object.assign((downstream as { proxmox: object }).proxmox, { controlPlaneNames: "vm" }),
      );
      const { sol } = await site.succeed("preview sol --only");
      assert.match(sol?.warnings.join() ?? "", /the cluster media replaces machines/);
    });
  });
}
