import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { keepHook } from "../../../src/addons/delivery/deletion-hook.ts";
import { storedIn } from "../../../src/cli/state/format.ts";
import {
  withDeletion,
  withoutKeys,
  withRenewalFinished,
} from "../../../src/features/backups/cli/recover/new-keys/state.ts";
import { earlierKeysIn } from "../../../src/features/backups/operations/earlier-keys.ts";
import { deleteMachines } from "../../../src/features/backups/operations/restore/delete-machines.ts";
import { removalHooks } from "../../../src/features/downstream/resources/deletion-hooks.ts";
import { types } from "../../../src/model/resource-types.ts";
import { revealed } from "../../../src/model/secret-marks.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { DeployedStack } from "../../../src/operations/guards/deployed-stack.ts";
import { identityIn } from "../../../src/operations/snapshots/identity.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { Leftovers } from "../../../src/proxmox/leftovers.ts";
import { emptied } from "../../../src/proxmox/vms/vm-changes.ts";
import { callHook, testGuard, toolReplies, withHooks } from "../../support/guards.ts";
import { check } from "../program/plan/images/site.ts";
import { managementSite } from "./management-site.ts";

describe("code that deletes", () => {
  const replies = toolReplies();
  const kubeconfig = pulumi.output("kubeconfig");
  const stack = (isDestroyed = false) =>
    new DeployedStack([urnOf({ project: "orrery", stack: "x" }, [types.deletionGuard], "deletion-guard")], isDestroyed);
  /** The reply to a destructive command, which ends the operation. */
  const deletion = new Error("the deletion was requested");

  for (const [writeAs, hookName] of [
    ["cluster-api", "sol-leave-objects"],
    ["tenant-cluster", "sol-leave-tenant"],
  ]) {
    it(`only deletes a downstream cluster that leaves the plan and Git, or in a destroy: ${writeAs}`, async () => {
      const metadata = { name: "media", namespace: "media" };
      const planned = (changes = {}) => checkCluster("sol", managementSite(changes, { writeAs })).plan.downstream;
      const addons = [{ provides: ["delivery:argocd"], objects: [] }];
      const leave = (downstream?: object, deployed = stack()) =>
        callHook(
          () => {
            const { cluster, tenant } = removalHooks("sol", { downstream, addons, kubeconfig, deployed });
            return [...cluster.beforeDelete, ...tenant.beforeDelete].find(({ name }) => name === hookName);
          },
          { oldInputs: { metadata } },
        );
      replies.set(/ delete /, deletion).set(/get \S*clusters\S* media/, { metadata, spec: {} });
      await leave(planned());
      await leave(planned({ delivery: "git" }));
      await assert.rejects(leave(), /the deletion was requested/);
      await assert.rejects(leave(planned(), stack(true)), /the deletion was requested/);

      const [{ cluster, tenant = cluster }] = planned().clusters;
      const resources = [{ group: tenant.apiVersion.split("/")[0], kind: tenant.kind, ...metadata }];
      replies.set(/get applications/, [
        { apiVersion: "argoproj.io/v1alpha1", kind: "Application", metadata, status: { resources } },
      ]);
      await assert.rejects(leave(), /Application media\/media/);
    });
  }

  const stored = { outputs: [], addons: [] };
  const remove = (addons: object[], step: object) =>
    callHook(
      () => keepHook("keep", { cluster: "x", addons, allowDataLoss: [], kubeconfig, deployed: stack(), stored }),
      step,
    );

  testGuard("addon-deletion", /the program still contains it/, (reloader) => {
    const oldInputs = { apiVersion: "v1", kind: "Namespace", metadata: { name: "reloader" } };
    replies.set(/get namespaces/, { kind: "List", items: [oldInputs] });
    replies.set(/api-resources/, "secrets");
    return remove(check({ addons: { reloader } }).plan.addons, { name: "x-namespace-reloader", oldInputs });
  });

  testGuard("addon-deletion", /only Git manages it now/, (fromGit) => {
    const addon = check({ addons: { reloader: true } }).plan.addons.find(({ name }) => name === "reloader");
    const oldInputs = {
      apiVersion: "argoproj.io/v1alpha1",
      kind: "Application",
      metadata: { name: "reloader", namespace: "argocd" },
    };
    return remove([{ ...addon, delivery: "argocd", fromGit }], { name: "x-reloader-application", oldInputs });
  });

  testGuard("addon-deletion", /shop\/db/, (isHarmful) => {
    if (isHarmful) replies.set(/get volumesnapshots/, [{ metadata: { name: "db", namespace: "shop" } }]);
    return remove([], {
      name: "x-snapshot-controller",
      oldInputs: { name: "snapshot-controller", namespace: "kube-system" },
    });
  });

  it("only resets bare metal for new keys if it still has its configuration", async () => {
    const cluster = {
      name: "x",
      talos: "v1.13.9",
      nodes: [{ name: "box", address: "192.0.2.51" }],
      talosconfig: async () => "",
    };
    const [status, machines] = [/machinestatus/, { cluster, vms: [], timeoutSeconds: 0, log() {} }];
    replies.set(/get machineconfig/, { metadata: { id: "v1alpha1" }, spec: "machine: {}" });
    replies.set(/ reset /, deletion).set(status, { spec: { stage: "running" } });
    await assert.rejects(deleteMachines(machines), /the deletion was requested/);
    replies.set(status, { spec: { stage: "maintenance" } });
    await deleteMachines(machines);
  });

  it("keeps the password of the backups when it drops the old keys, and never drops the new keys", () => {
    const resource = (chain: string[], outputs: object) => ({
      urn: urnOf({ project: "orrery", stack: "x" }, chain, "x"),
      type: chain.at(-1),
      outputs,
    });
    const machineSecrets = { cluster: { secret: btoa("old secret") }, secrets: { bootstrapToken: "old.token" } };
    const secrets = resource([types.talosCluster, types.secrets], { machineSecrets });
    const resources = [resource([types.stack], { kubeconfig: "old.kubeconfig" }), secrets];
    const dropped = withoutKeys(withDeletion({ deployment: { resources } }));
    assert.doesNotMatch(JSON.stringify(dropped), /old\./);
    dropped.deployment.resources.push(secrets);
    assert.equal(withoutKeys(dropped), dropped);
    const { step, passwords } = revealed(earlierKeysIn(storedIn(withRenewalFinished(dropped))));
    assert.deepEqual([step, passwords], [undefined, [identityIn(machineSecrets, "").password]]);
  });

  describe("in Proxmox VE", () => {
    const vm = {
      name: "xwk01",
      nodeName: "pve",
      vmId: 50_021,
      disks: [{ interface: "scsi0", datastoreId: "lvm", size: 60 }],
    };
    /** Returns the changes that the hooks of the VM make before a step. */
    async function changesBefore(event: string, found: object, step: object = {}): Promise<string[]> {
      const changes: string[] = [];
      const api = {
        of: (host: string) => host,
        call: async () => ({ unused0: "of the user", ...(changes.length > 0 && { unused1: "old system disk" }) }),
        run: async (method: string, path: string, values = {}) =>
          changes.push([method, path.split("/").at(-1), ...Object.entries(values).flat()].join(" ")),
      };
      await withHooks(
        (watch) => {
          Object.assign(
            new Leftovers([urnOf({ project: "orrery", stack: "x" }, [types.secrets], "x")], api, () => {}),
            found,
          );
          watch();
          new pulumi.CustomResource(types.vm, vm.name, vm);
        },
        event,
        step,
      );
      return changes;
    }

    it("only deletes the unfinished VM of the node that is created", async () => {
      const create = (name: string) => changesBefore("beforeCreate", { vms: [{ name, vmId: 50_021, host: "pve" }] });
      assert.deepEqual(await create("xwk01"), ["POST stop", "DELETE 50021?purge=1"]);
      assert.deepEqual(await create("xwk02"), []);
    });

    it("only deletes the system disk of an emptied VM, and no disk that the user has detached", async () => {
      const update = (old: object) => changesBefore("beforeUpdate", {}, { oldOutputs: { ...vm, ...old } });
      assert.deepEqual(await update({ started: false }), []);
      assert.deepEqual(await update(emptied), ["POST config scsi0 lvm:60,format=raw", "POST config delete unused1"]);
    });

    it("deletes no VM that a refresh has found at another endpoint", async () => {
      const remove = (host: string) =>
        changesBefore(
          "beforeDelete",
          { nodes: new Map([["xwk01", { host }]]) },
          { oldOutputs: { ...vm, name: "web" } },
        );
      await assert.rejects(remove("attic"), /VM 50021 "web" on pve was not deleted/);
      await remove("pve");
    });
  });
});
