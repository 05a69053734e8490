import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { valueAt } from "../../../../../src/config/schema-tree.ts";
import type { LossSettings } from "../../../../../src/features/downstream/operations/machine-loss.ts";
import {
  lastCopyScript,
  machineLabeler,
  machineLoop,
} from "../../../../../src/features/downstream/resources/services/machines.ts";
import { printFields, reasonToKeep } from "../../../../../src/lab/kubernetes/cluster-api/last-copy.ts";
import { volumeLoss } from "../../../../../src/operations/guards/volume-loss.ts";
import { lastCopyHook, machineOf, parseMachines } from "../../../../../src/operations/managed/machines.ts";
import { readVolumeCopies, remoteDrivers } from "../../../../../src/operations/observed/storage/volume-copies.ts";
import { type Situation, situations, typeOf } from "../../../../support/volume-table.ts";

/** Answers with the file of a resource type, and fails without one. */
const kubectl = `#!/bin/sh
case $1 in --kubeconfig) shift 3 ;; esac
case "$*" in *scale-down-disabled}*) set -- get marks ;; esac
case "$*" in "get pods"*"--selector app=files,role=server "*) ;; "get pods"*) exit 1 ;; esac
case $1 in get) cat "$ANSWERS/$2" ;; annotate | label) echo "$3 $5" >>"$ANSWERS/changes" ;; patch) echo "$3 $7" >>"$ANSWERS/changes" ;; esac`;

describe("the script that keeps machines with the only copy of a volume", () => {
  /** Runs one round. Returns the changes of the hook. */
  function round(
    machines: string[],
    answers: Record<string, string[]>,
    settings: LossSettings = {},
    hasMarks = false,
  ): string[] {
    const folder = mkdtempSync(join(tmpdir(), "orrery-loop-"));
    try {
      const files = { ...answers, "machines.cluster.x-k8s.io": machines, changes: [] };
      for (const [name, lines] of Object.entries(files)) writeFileSync(join(folder, name), lines.join("\n"));
      writeFileSync(join(folder, "kubectl"), kubectl, { mode: 0o755 });
      writeFileSync(join(folder, "sleep"), '#!/bin/sh\nkill "$PPID"', { mode: 0o755 });
      const container = valueAt(
        machineLoop(
          { release: {} },
          "media",
          settings,
          hasMarks ? machineLabeler("site") : undefined,
          true,
          hasMarks,
        ).at(-1),
        ["spec", "template", "spec", "containers", 0],
      );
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
  const ofType = (objects: Situation["objects"], type: string) => objects.filter((each) => typeOf(each) === type);
  function answersOf(title: string): Record<string, string[]> {
    const { objects } = situations.find((each) => each.title === title) ?? assert.fail(title);
    const lists = [...lastCopyScript.matchAll(/rows (\S+) '([^']+)'/g)].map(([, type = "", fields]) => [
      type,
      [...ofType(objects, type).map((each) => printFields(`${type},${fields}`, each)), ""],
    ]);
    return { ...Object.fromEntries(lists), customresourcedefinitions: ["replicas.longhorn.io"] };
  }
  const local = () => answersOf("a local volume");
  const kept = (): string => "a hook=it can have the only copy of the volumes of shop/db";

  for (const { title, verdict, objects, leaving, trusted: trustedVolumeDrivers } of situations) {
    it(`agrees with the guard and the lab: ${title} (${verdict})`, async () => {
      const value = await readVolumeCopies(async (_, type = "") => JSON.stringify({ items: ofType(objects, type) }));
      const loss = volumeLoss({ isKnown: true, value }, { node: "a", leaving, trustedVolumeDrivers });
      assert.equal(loss !== undefined, verdict === "loss", loss);
      const variables = { REMOTE: remoteDrivers.join(" "), TRUSTED: trustedVolumeDrivers.join(" ") };
      const inLab = reasonToKeep((type) => ofType(objects, type), "a", leaving, variables);
      assert.equal(inLab === undefined, verdict === "safe", inLab);
      const [change] = round(leaving.map(deleted), answersOf(title), { trustedVolumeDrivers });
      assert.equal(change, inLab ? `a hook=${inLab}` : "a hook-");
    });
  }

  it("gives each node the hook once, but not one from which a user has removed it", () => {
    const machines = [",a,,,,a,True,,", ",b,,,,b,True,,unchecked", ",new,,,,,,,", "2026-01-01T00:00:00Z,c,,,,c,,,"];
    assert.deepEqual(round(machines, {}), ["a hook=its volumes have not been checked yet"]);
  });

  it("causes no hint to delete data before it has checked a machine", () => {
    const messageFor = (reason) =>
      machineOf({
        metadata: { name: "a", deletionTimestamp: "2026-01-01T00:00:00Z", annotations: { [lastCopyHook]: reason } },
        spec: { clusterName: "media" },
      }).message;
    const [, first] = round([",a,,,,a,True,,"], {})[0].split("=");
    assert.match(messageFor(first), /not been checked yet by the Deployment media-machines or by `up`$/);
    assert.match(messageFor("it has data"), /^it is kept, because it has data; run `up`.*allowDataLoss/);
  });

  it("marks a node for the autoscaler, only removes its own mark, and writes nothing in an idle round", () => {
    const changes = (answers: object, marks: string, host = "pve01"): string[] =>
      round(
        [",a,,,,a,True,,unchecked"],
        { ...answers, marks: [`nodes,a,${marks};site,pve01,7`], proxmoxmachines: [`${host},7`] },
        {},
        true,
      );
    const [mark, none] = ["a cluster-autoscaler.kubernetes.io/scale-down-disabled", answersOf("no volume")];
    assert.deepEqual(changes(local(), ","), [`${mark}=true`]);
    assert.deepEqual(changes(none, "true,true"), [`${mark}-`]);
    for (const marks of ["true,true", "true,"]) assert.deepEqual(changes(local(), marks), []);
    for (const marks of [",", "true,"]) assert.deepEqual(changes(none, marks), []);
    assert.deepEqual(changes({}, "true,true"), [], "a failed request changes nothing");
    assert.equal(changes(none, ",", "pve02").length, 2, "a VM has moved");
  });

  it("keeps the health check away from a failed node for as long as it has an only copy", () => {
    const machine = (ready: string, skipped = ""): string[] => [`,a,,,,a,${ready},${skipped},unchecked`];
    const [spared, exposed] = ["=orrery", "-"].map((change) => [`a cluster.x-k8s.io/skip-remediation${change}`]);
    assert.deepEqual(round(machine("Unknown"), local()), spared);
    assert.deepEqual(round(machine("Unknown"), answersOf("no volume")), []);
    assert.deepEqual(round(machine("Unknown"), answersOf("two replicas on failed nodes")), spared);
    assert.deepEqual(round(machine("True", "orrery"), local()), exposed);
    assert.deepEqual(round(machine("False", "orrery"), local(), { allowDataLoss: ["downstream/media/a"] }), exposed);
    assert.deepEqual(round(machine("False", "orrery"), {}), [], "a failed request changes nothing");
    assert.deepEqual(round(machine("True", "by-hand"), local()), []);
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
    for (const type of Object.keys(local())) {
      const { [type]: _, ...others } = answersOf("a share whose server is on another node");
      assert.deepEqual(round([deleted("a")], others), unknown, type);
    }
    const { pods: _, ...withoutPods } = answersOf("a volume on NFS");
    assert.deepEqual(round([deleted("a")], withoutPods), ["a hook-"], "only a server in the cluster needs pods");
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
