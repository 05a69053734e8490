import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { backupArgs } from "../../../../../src/features/backups/plan/backup-args.ts";
import { withParkedClusters } from "../../../../../src/features/downstream/plan/parked-clusters.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import type { Guest } from "../../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { managementSite } from "../../../guards/management-site.ts";

describe("a downstream cluster with VMs that are off", () => {
  const planOf = (media = {}) => checkCluster("sol", managementSite({}, media)).plan;
  const workersOf = ({ downstream }: ClusterPlan): string =>
    JSON.stringify(downstream?.clusters[0]?.steps.flat().find(({ kind }) => kind === "MachineDeployment"));

  it("keeps the drain limit of 1.2 while a worker or a host is down, unless its workers change anyway", () => {
    const plan = planOf();
    const old = workersOf(plan).replace('"nodeDrainTimeoutSeconds":0', '"nodeDrainTimeoutSeconds":300');
    const type = "kubernetes:cluster.x-k8s.io/v1beta2:MachineDeployment";
    const urn = urnOf("urn:pulumi:sol::orrery", [types.downstreamClusters, type], "workers");
    const resources = stateOf({ [urn]: { type, outputs: JSON.parse(old) } });
    const worker: Guest = { kind: "VM", vmId: plan.config.id * 1000 + 999, name: "media-workers-a", host: "pve01" };
    const next = (wanted: ClusterPlan, isOff: boolean, offlineHosts: string[] = []) =>
      workersOf(withParkedClusters(wanted, { resources, offlineHosts }, [{ ...worker, isOff }], () => {}));
    assert.deepEqual([next(plan, true), next(plan, false, ["pve03"])], [old, old]);
    for (const text of [next(plan, false), next(planOf({ renewal: 1 }), true)])
      assert.match(text, /"nodeDrainTimeoutSeconds":0/);
  });

  it("gets no steps for new backups until it runs", () => {
    const items = ["old", "new"].map((name) => ({ kind: "volume", namespace: "shop", name }));
    const environment = {
      ORRERY_BACKUP_ITEMS: JSON.stringify(items.slice(0, 1)),
      ORRERY_CLUSTER_UID: "1",
      ORRERY_DOWNSTREAM: "media",
      ORRERY_PRESENT_ITEMS: "{}",
    };
    const plan = {
      ...planOf(),
      mode: { kind: "up" },
      caller: {},
      secrets: {},
      deployed: { resources: stateOf({ step: { type: types.localCommand, outputs: { environment } } }) },
    };
    const talos = { snapshotPassword: pulumi.output("password") };
    const itemsOf = (name: string, isParked: boolean) =>
      backupArgs(plan as never, talos as never, { name, isParked, backups: { items } } as never)?.backups.items;
    assert.deepEqual(
      [itemsOf("media", false), itemsOf("media", true), itemsOf("dev", true)],
      [items, items.slice(0, 1), undefined],
    );
  });
});
