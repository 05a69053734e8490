import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineLoop } from "../../../../components/downstream-clusters/services/machines.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { LossSettings } from "../../../../operations/downstream/machine-loss.ts";
import { lastCopyHook, parseMachines } from "../../../../operations/downstream/machines.ts";

/** Answers with the file of a resource type, and fails without one. */
const kubectl = `#!/bin/sh
case $1 in --kubeconfig) shift 3 ;; esac
case $1 in get) cat "$ANSWERS/$2" ;; annotate) echo "$3 $5" >>"$ANSWERS/changes" ;; patch) echo "$3 $7" >>"$ANSWERS/changes" ;; esac`;

describe("the script that keeps machines with the only copy of a volume", () => {
  /** Runs one round. Returns the changes of the hook. */
  function round(machines: string[], answers: Record<string, string[]>, settings: LossSettings = {}): string[] {
    const folder = mkdtempSync(join(tmpdir(), "orrery-loop-"));
    try {
      const files = { ...answers, "machines.cluster.x-k8s.io": machines, changes: [] };
      for (const [name, lines] of Object.entries(files)) writeFileSync(join(folder, name), lines.join("\n"));
      writeFileSync(join(folder, "kubectl"), kubectl, { mode: 0o755 });
      writeFileSync(join(folder, "sleep"), '#!/bin/sh\nkill "$PPID"', { mode: 0o755 });
      const container = valueAt(machineLoop("media", settings, undefined, true).at(-1), [
        "spec",
        "template",
        "spec",
        "containers",
        0,
      ]);
      const { command, env } = container as { command: string[]; env: { name: string; value: string }[] };
      const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
      const PATH = `${folder}:${process.env.PATH}`;
      spawnSync("sh", command.slice(1), { env: { ...variables, PATH, ANSWERS: folder }, timeout: 60_000 });
      return readFileSync(join(folder, "changes"), "utf8").replaceAll(lastCopyHook, "hook").split("\n").slice(0, -1);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
  const deleted = (name: string): string => `2026-01-01T00:00:00Z,${name},,,,${name},False,,unchecked`;
  const local = (phase = "Bound", policy = "Delete", nodes = "a"): Record<string, string[]> => ({
    persistentvolumes: [`volume,pvc-1,,${phase},${policy},shop/db,,,${nodes} `],
  });
  const longhorn = (...replicas: string[]): Record<string, string[]> => ({
    persistentvolumes: ["volume,pvc-1,,Bound,Delete,shop/db,driver.longhorn.io,pvc-1, "],
    "replicas.longhorn.io": replicas.map((replica) => `replica,pvc-1,${replica}`),
  });
  const kept = (name = "a", volume = "shop/db"): string =>
    `${name} hook=it has the only copy of the volumes of ${volume}`;

  it("gives each node the hook once, but not one from which a user has removed it", () => {
    const machines = [",a,,,,a,True,,", ",b,,,,b,True,,unchecked", ",new,,,,,,,", "2026-01-01T00:00:00Z,c,,,,c,,,"];
    assert.deepEqual(round(machines, {}), ["a hook=its volumes have not been checked yet"]);
  });

  it("only releases machines without a local volume that is in use or retained", () => {
    assert.deepEqual(round([deleted("a"), deleted("aa")], local()), [kept(), "aa hook-"]);
    assert.deepEqual(round([deleted("a")], local("Bound", "Delete", "zone a")), [kept()]);
    assert.deepEqual(round([deleted("a")], local("Released", "Retain")), [kept("a", "pvc-1")]);
    assert.deepEqual(round([deleted("a")], local("Released")), ["a hook-"]);
  });

  it("keeps the health check away from a failed node for as long as it has an only copy", () => {
    const machine = (ready: string, skipped = ""): string[] => [`,a,,,,a,${ready},${skipped},unchecked`];
    const [spared, exposed] = ["=orrery", "-"].map((change) => [`a cluster.x-k8s.io/skip-remediation${change}`]);
    assert.deepEqual(round(machine("Unknown"), local()), spared);
    assert.deepEqual(round(machine("Unknown"), local("Released")), []);
    assert.deepEqual(round(machine("True", "orrery"), local()), exposed);
    assert.deepEqual(round(machine("False", "orrery"), local(), { allowDataLoss: ["downstream/media/a"] }), exposed);
    assert.deepEqual(round(machine("False", "orrery"), {}), [], "a failed request changes nothing");
    assert.deepEqual(round(machine("True", "by-hand"), local()), []);
  });

  it("needs a healthy replica of Longhorn on a node that stays", () => {
    assert.deepEqual(round([deleted("a")], longhorn("a,1,", "b,1,")), ["a hook-"]);
    assert.deepEqual(round([deleted("a")], longhorn("a,1,", "b,,", "c,1,2")), [kept()]);
    assert.deepEqual(round([deleted("a"), deleted("b")], longhorn("a,1,", "b,1,")), [kept(), kept("b")]);
  });

  it("needs the quorum of Ceph, and the OSDs of all other nodes", () => {
    const ceph = (mons: string[], osds: string[], size = 3): Record<string, string[]> => ({
      persistentvolumes: ["volume,pvc-1,,Bound,Delete,shop/db,rook-ceph.rbd.csi.ceph.com,1, "],
      deployments: [...mons.map((each) => `rook-ceph-mon,${each}`), ...osds.map((each) => `rook-ceph-osd,${each}`)],
      "cephblockpools.ceph.rook.io": [`pool,${size}`],
    });
    const [whole, hurt] = [
      ["a,", "b,1", "c,1"],
      ["a,1", "b,", "c,1"],
    ];
    assert.deepEqual(round([deleted("a")], ceph(whole, whole)), ["a hook-"]);
    for (const answers of [ceph(hurt, whole), ceph(whole, hurt), ceph(whole, whole, 1), ceph(["a,1"], ["b,1"])])
      assert.deepEqual(round([deleted("a"), deleted("d")], answers), [kept(), "d hook-"]);
    assert.deepEqual(round([deleted("a"), deleted("b")], ceph([], ["a,1", "b,1", "c,1"])), [kept(), kept("b")]);
  });

  it("takes the dependencies from profiles of Sveltos that are being removed and leave their objects", () => {
    const summaries = [
      "now,old,LeavePolicies,a b",
      ",live,LeavePolicies,a",
      "now,foreign,WithdrawPolicies,a",
      "now,root,LeavePolicies,",
      "",
    ];
    assert.deepEqual(round([], { "clustersummaries.config.projectsveltos.io": summaries }), [
      'old {"spec":{"clusterProfileSpec":{"dependsOn":null}}}',
    ]);
  });

  it("keeps the hook if a request fails", () => {
    const unknown = ["a hook=its volumes are unknown, because the cluster does not answer"];
    assert.deepEqual(round([deleted("a")], {}), unknown);
    assert.deepEqual(round([deleted("a")], { persistentvolumes: longhorn().persistentvolumes ?? [] }), unknown);
    assert.deepEqual(round([deleted("a")], {}, { trustedVolumeDrivers: ["*"] }), ["a hook-"]);
  });

  it("releases a machine with the entry of allowDataLoss that the status names", () => {
    const metadata = { name: "a", deletionTimestamp: "now", annotations: { [lastCopyHook]: "it has shop/db" } };
    const [machine] = parseMachines(JSON.stringify({ items: [{ metadata, spec: { clusterName: "media" } }] }));
    const [, entry = ""] = /because it has shop\/db; .*\[(.*)\]/.exec(machine?.message ?? "") ?? [];
    assert.deepEqual(round([deleted("a")], local(), { allowDataLoss: [entry] }), ["a hook-"]);
    const others = ["downstream/media", "downstream/dev/a", "downstream/media/aa"];
    assert.deepEqual(round([deleted("a")], local(), { allowDataLoss: others }), [kept()]);
  });
});
