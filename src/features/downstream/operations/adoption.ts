/** Replaces the stale machines of a paused cluster with machines for its VMs. It changes no VM, and continues after an interruption. */

import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { MachineObject } from "../../../operations/clients/custom-objects.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { fieldManager, type Kubectl, listObjects, readObject } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { machineOf } from "../../../operations/managed/machines.ts";
import { withPrivateFile } from "../../../util/private-folder.ts";
import { isPool } from "../plan/machine-groups.ts";
import {
  addressObjects,
  type Group,
  machineObjects,
  machineSet,
  setLabel,
  vmStatus,
  type WorkersObject,
} from "./adopted-objects.ts";
import { fieldManagers } from "./field-managers.ts";
import { forgetOthers } from "./forget-machines.ts";
import { isControlPlane, type ProxmoxClusterObject, proxmoxTypes, type VmMatch } from "./vm-match.ts";

const configTemplates = "talosconfigtemplates.bootstrap.cluster.x-k8s.io";

const templateTypes: Record<string, string> = {
  ProxmoxMachineTemplate: proxmoxTypes.template,
  TalosConfigTemplate: configTemplates,
};

type PlanesObject = NamespacedObject & {
  spec: { version: string; infrastructureTemplate: { name: string }; controlPlaneConfig: { controlplane: object } };
};

export class Adoption {
  private readonly kubectl: Kubectl;
  private readonly cluster: string;
  private readonly deployed: readonly KubernetesObject[];

  /** @param deployed objects that the last `up` has applied in the cluster's namespace */
  constructor(kubectl: Kubectl, cluster: string, deployed: readonly KubernetesObject[]) {
    this.kubectl = kubectl;
    this.cluster = cluster;
    this.deployed = deployed;
  }

  async run({ matched, unknown }: VmMatch): Promise<void> {
    const { kubectl, cluster } = this;
    const vms = unknown.flatMap(({ setup, ...vm }) => (setup ? { ...vm, ...setup } : []));
    const planeCount = matched.filter(isControlPlane).length + vms.filter((vm) => vm.controlPlane).length;
    await forgetOthers(kubectl, cluster, matched);
    // With the templates of the snapshot, the next `up` would replace the VMs once more.
    for (const object of this.deployed) {
      const type = templateTypes[object.kind];
      if (type && !(await readObject(kubectl, ...this.place(type, object.metadata.name)))) await this.create(object);
    }
    const planes = await this.update<PlanesObject>(resourceTypes.controlPlane, `${cluster}-control-plane`, planeCount);
    const workers = [...matched.map(machineOf), ...vms].flatMap(({ controlPlane, group }) =>
      controlPlane ? [] : group,
    );
    await this.fitPools(workers);
    for (const { name, vmId, host, address, controlPlane, group: owner } of vms) {
      const group = controlPlane
        ? await this.planesGroup(planes)
        : await this.workersGroup(await this.read(resourceTypes.deployment, owner));
      for (const object of machineObjects(group, name, vmId)) await this.create(object);
      const vm = await this.read<NamespacedObject>(proxmoxTypes.machine, name);
      const infrastructure = await this.read<ProxmoxClusterObject>(proxmoxTypes.cluster, cluster);
      for (const object of addressObjects(vm, address, infrastructure)) await this.create(object);
      // The machine only matches with this status, so it is last.
      await this.patch(
        proxmoxTypes.machine,
        name,
        { status: vmStatus(name, host, address) },
        "--subresource",
        "status",
      );
    }
    await this.fitSets();
  }

  /**
   * Pools can have been added and removed since the snapshot.
   * @param workers the MachineDeployment of each VM
   */
  private async fitPools(workers: readonly string[]): Promise<void> {
    const live = await this.list<WorkersObject>(resourceTypes.deployment);
    const stored = this.deployed.filter(({ kind }) => kind === "MachineDeployment");
    const named = (all: readonly KubernetesObject[], name: string) =>
      all.find(({ metadata }) => metadata.name === name);
    for (const name of new Set([...workers, ...live.map(({ metadata }) => metadata.name)])) {
      const count = workers.filter((each) => each === name).length;
      const [present, wanted] = [named(live, name), named(stored, name)];
      if (!present && !wanted)
        throw new Error(
          `VMs of ${name} exist, but not its MachineDeployment; deploy or sync the cluster's objects, or delete these VMs, then run the same command again`,
        );
      if (!present && wanted)
        await this.send(wanted, "apply", "--server-side", `--field-manager=${fieldManagers.pulumi}`);
      if (present && !wanted && stored.length > 0 && count === 0 && isPool(present)) {
        await this.kubectl("delete", ...this.place(resourceTypes.deployment, name), "--wait=false");
      } else await this.update(resourceTypes.deployment, name, count);
    }
  }

  /** Gives a group of machines its deployed specification, and room for all its VMs. Only `up` makes it smaller. */
  private async update<T>(type: string, name: string, count: number): Promise<T> {
    const { kind, metadata, spec } = await this.read<NamespacedObject & { spec: { replicas?: number } }>(type, name);
    const stored = this.deployed.find((each) => each.kind === kind && each.metadata.name === name);
    const wanted = stored?.spec as { replicas?: number } | undefined;
    if (stored) {
      const replicas = wanted?.replicas === undefined ? undefined : Math.max(wanted.replicas, count);
      // The next `up` would have a conflict with any other manager of these fields.
      const own = metadata.managedFields?.find(
        ({ manager, operation }) => operation === "Apply" && manager.startsWith(fieldManagers.pulumi),
      );
      const flags = ["--server-side", "--force-conflicts", `--field-manager=${own?.manager ?? fieldManagers.pulumi}`];
      await this.send({ ...stored, spec: { ...wanted, replicas } }, "apply", ...flags);
    }
    if (wanted?.replicas === undefined && count > (spec.replicas ?? 0))
      await this.patch(type, name, { spec: { replicas: count } });
    return this.read<T>(type, name);
  }

  private async planesGroup(owner: PlanesObject): Promise<Group> {
    const { version, infrastructureTemplate, controlPlaneConfig } = owner.spec;
    return {
      owner,
      labels: { [clusterLabel]: this.cluster, "cluster.x-k8s.io/control-plane": "" },
      spec: { version },
      template: await this.read(proxmoxTypes.template, infrastructureTemplate.name),
      configuration: controlPlaneConfig.controlplane,
    };
  }

  private async workersGroup(deployment: WorkersObject): Promise<Group> {
    const revisionOf = ({
      spec: {
        template: { spec },
      },
    }: WorkersObject): string => [spec.version, spec.infrastructureRef.name, spec.bootstrap.configRef.name].join();
    let owner = (await this.list<WorkersObject>(resourceTypes.set)).find(
      (set) => revisionOf(set) === revisionOf(deployment),
    );
    if (!owner) {
      const set = machineSet(deployment);
      await this.create(set);
      owner = await this.read<WorkersObject>(resourceTypes.set, set.metadata.name);
    }
    const { metadata, spec } = owner.spec.template;
    const configuration = await this.read<Group["template"]>(configTemplates, spec.bootstrap.configRef.name);
    return {
      owner,
      labels: { ...metadata?.labels, [setLabel]: owner.metadata.name },
      spec,
      template: await this.read(proxmoxTypes.template, spec.infrastructureRef.name),
      configuration: configuration.spec.template.spec,
    };
  }

  /** A MachineSet creates and deletes machines by its own number, before its deployment can correct that. */
  private async fitSets(): Promise<void> {
    const machines = await this.list<MachineObject>(resourceTypes.machine);
    for (const {
      metadata: { name },
      spec,
    } of await this.list<WorkersObject>(resourceTypes.set)) {
      const replicas = machines.filter(({ metadata }) => metadata.labels?.[setLabel] === name).length;
      if (spec.replicas !== replicas) await this.patch(resourceTypes.set, name, { spec: { replicas } });
    }
  }

  private place(type: string, name: string): string[] {
    return [type, name, "--namespace", this.cluster];
  }

  private list<T>(type: string): Promise<T[]> {
    return listObjects<T>(this.kubectl, type, "--namespace", this.cluster);
  }

  private async read<T>(type: string, name: string): Promise<T> {
    const object = await readObject<T>(this.kubectl, ...this.place(type, name), "--show-managed-fields");
    if (!object) throw new Error(`${type} ${this.cluster}/${name} does not exist`);
    return object;
  }

  private async patch(type: string, name: string, content: object, ...flags: string[]): Promise<void> {
    await this.kubectl(
      "patch",
      ...this.place(type, name),
      "--type",
      "merge",
      "--patch",
      JSON.stringify(content),
      fieldManager,
      ...flags,
    );
  }

  private create(object: object): Promise<void> {
    return this.send(object, "create", fieldManager);
  }

  private async send(object: object, ...args: string[]): Promise<void> {
    await withPrivateFile("object.json", JSON.stringify(object), (file) => this.kubectl(...args, "--filename", file));
  }
}
