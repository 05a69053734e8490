/**
 * Talos' providers for Cluster API generate keys and configurations, which a new VM gets as its
 * user data, and they start and shrink etcd. The lab's controllers are synchronous, so all of this is too.
 * Source: github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/talosconfig_controller.go.
 */

import { parse, stringify } from "yaml";
import { talosHas } from "../../config/talos-versions.ts";
import { issueCertificate, validFor } from "../../operations/certificates/client-certificate.ts";
import type { TalosApi } from "./api.ts";
import type { ClientCredentials } from "./client-credentials.ts";
import { TalosError } from "./errors.ts";
import { type ConfigurationInputs, generateBundleNow, generateConfigurationNow, secretsIn } from "./generate.ts";
import { skipInstallation } from "./guests.compat.ts";
import type { MachineHardware } from "./interface.ts";
import type { EtcdCluster, Machine } from "./state.ts";

interface GuestInputs extends Omit<ConfigurationInputs, "machineSecrets"> {
  /** In the format of `talosctl gen secrets`. */
  bundle: string;
  hostname: string;
}

/** All machines of a group share one generated text, in which this is replaced. */
const anyName = "host-name-of-the-machine";

export class Guests {
  readonly api: TalosApi;

  constructor(api: TalosApi) {
    this.api = api;
  }

  newBundle(): string {
    return generateBundleNow(this.api.contents);
  }

  /** @throws Error if Talos rejects a patch */
  configuration({ bundle, hostname, configPatches = [], ...inputs }: GuestInputs): string {
    const name =
      inputs.talosVersion && !talosHas(inputs.talosVersion, "hostnameDocument")
        ? { machine: { network: { hostname: anyName } } }
        : { apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname: anyName };
    const all = { ...inputs, machineSecrets: secretsIn(bundle), configPatches: [...configPatches, stringify(name)] };
    return generateConfigurationNow(this.api.contents, all).replaceAll(anyName, hostname);
  }

  /** Issues an administrator's certificate for the Talos API. */
  credentials(bundle: string): ClientCredentials {
    const authority = parse(bundle).certs.os;
    const { crt, key } = issueCertificate(authority, { user: "admin", group: "os:admin", ...validFor(365) });
    return { caCertificate: authority.crt, clientCertificate: crt, clientKey: key };
  }

  /**
   * Starts a new VM, which installs Talos.
   * @param cluster key of its cluster in the lab
   * @param isInstalled whether it is a node already, in a lab whose clones had no Talos
   */
  start(cluster: string, hardware: MachineHardware, configuration: string, isInstalled: boolean): void {
    const { machines, part, contents } = this.api;
    machines.powerOn(hardware);
    const machine = machines.get(hardware.key) as Machine;
    const { clusterId } = this.api.factsFor(machine, configuration);
    part.clusterKeys = { [clusterId]: cluster, ...part.clusterKeys };
    contents.put(configuration);
    const facts = this.api.factsFor(machine, configuration);
    if (isInstalled) skipInstallation(this.api, machine, facts);
    else machines.configure(machine, facts);
  }

  /** Starts etcd on a control plane. Returns whether it has data now. */
  bootstrap(key: string): boolean {
    const machine = this.api.machines.get(key);
    if (machine && !machine.etcd) this.attempt(() => this.api.bootstrap(machine));
    return machine?.etcd !== undefined;
  }

  /** Returns whether a machine is a voting member of an etcd with a quorum. */
  isMember(key: string): boolean {
    const machine = this.api.machines.get(key);
    return machine?.phase === "running" && this.api.etcd.votes(machine) && this.etcdOf(machine) !== undefined;
  }

  /** Asks a control plane to leave etcd. Returns whether it has. */
  leave(key: string): boolean {
    const machine = this.api.machines.get(key);
    return machine?.phase === "running" && this.attempt(() => this.api.etcd.leave(machine));
  }

  /** Removes the members with other names from the etcd of a control plane, if it has a quorum. */
  keepMembers(key: string, names: readonly string[]): void {
    const machine = this.api.machines.get(key);
    const cluster = machine && this.etcdOf(machine);
    if (!cluster) return;
    for (const { id, name } of cluster.members) {
      if (!names.includes(name) && cluster.members.length > 1) this.attempt(() => this.api.etcd.remove(cluster, id));
    }
  }

  private etcdOf(machine: Machine): EtcdCluster | undefined {
    const cluster = this.api.etcd.at(machine);
    return cluster && this.api.etcd.health(cluster).quorum ? cluster : undefined;
  }

  private attempt(call: () => void): boolean {
    try {
      call();
      return true;
    } catch (error) {
      if (error instanceof TalosError) return false;
      throw error;
    }
  }
}
