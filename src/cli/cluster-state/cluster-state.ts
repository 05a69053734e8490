/** Read-only view of a cluster's stored state, for commands. The Pulumi program does not run, and no state changes. */

import { existsSync } from "node:fs";
import type { ClusterConfig } from "../../config/cluster.ts";
import { talosYaml } from "../../config/go-yaml.ts";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import { requireCredential } from "../../model/credentials.ts";
import type { Deployed } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import type { Api } from "../../operations/certificates/rotation-record.ts";
import { validCredentials } from "../../operations/certificates/valid-credentials.ts";
import { LiveCluster } from "../../operations/clients/live-cluster.ts";
import { locatedCluster } from "../../operations/observed/addresses.ts";
import { type StoredCluster, storedCluster } from "../../operations/observed/stored-state.ts";
import { storedGroups } from "../../proxmox/stored-groups.ts";
import type { EngineStack, StackOutputs } from "../engine/engine.ts";
import { deployedOf } from "../state/deployed.ts";
import { type Bag, type ExportedState, outputsIn } from "../state/format.ts";
import { talosSecretsIn } from "../state/key-edits.ts";
import { clusterFiles, writeClusterFiles } from "./cluster-files.ts";
import { settingsIn } from "./program-clusters.ts";

/** Timeout for the control plane nodes to issue a kubeconfig. */
const answerSeconds = 30;

/** Properties only read the state. Methods can ask the nodes. */
export class ClusterState {
  readonly stack: EngineStack;
  readonly state: ExportedState;
  /** The state as the guards of the program read it. */
  readonly deployed: Deployed;
  /** Undefined if the state has no cluster. */
  readonly stored: StoredCluster | undefined;
  private talosAccess?: string;

  /** @param state if its secrets are encrypted, credentials and settings are not available */
  constructor(stack: EngineStack, state: ExportedState) {
    this.stack = stack;
    this.state = state;
    this.deployed = deployedOf(state);
    this.stored = storedCluster(this.deployed);
  }

  /** Reads the current state with its secrets. */
  static async read(stack: EngineStack): Promise<ClusterState> {
    return new ClusterState(stack, revealed(await stack.state.read({ showSecrets: true })));
  }

  /** Whether the state has nodes, even if no `up` has succeeded. During most of an import, it only has some of them. */
  get isDeployed(): boolean {
    const { hasOutputs = false, nodes = [] } = this.stored ?? {};
    const isImporting = this.deployed.resources.has(types.unfinishedImport);
    return hasOutputs || (nodes.length > 0 && !isImporting);
  }

  /** The outputs of the last successful `up`, completed with what failed ones have created. */
  get outputs(): StackOutputs {
    const { deployed, stored } = this;
    const last = outputsIn(this.state);
    // Prefer the stack outputs, because only they have valid credentials during a CA rotation.
    const credentials = {
      talosconfig: last.talosconfig ?? deployed.talosconfig?.() ?? this.firstTalosconfig,
      kubeconfig: last.kubeconfig ?? deployed.kubeconfig?.(),
    };
    if (!stored || !this.isDeployed) return { ...last, ...credentials };
    const nodes = stored.nodes.map(
      ({ name, role = "unknown", addresses, vmId, host, plannedHost, formerVm, isOffline }) => {
        return {
          name,
          role,
          ...(vmId === undefined ? formerVm : { host: plannedHost ?? host, vmId }),
          addresses,
          ...(isOffline && { offline: true }),
        };
      },
    );
    // A node that has always been offline has no resources.
    nodes.push(
      ...((last.nodes ?? []) as typeof nodes).filter(({ name, offline }) => offline && !deployed.nodes.has(name)),
    );
    return { endpoint: deployed.endpoint ?? "", release: stored.release, ...last, nodes, ...credentials };
  }

  /** Arguments of a `Cluster` in a program; undefined for the cluster of a stack file. */
  get settings(): ClusterConfig | undefined {
    return settingsIn(this.state, this.stack);
  }

  /** The Proxmox VE endpoints that the providers in the state use. */
  get proxmox(): ProxmoxServer {
    const { resources } = this.deployed;
    const { endpoint, insecure } = resources.ofType(types.proxmoxProvider).at(-1)?.inputs ?? {};
    const hosts = storedGroups(resources).flatMap((group) =>
      group.listsHosts ? group.hosts.map((host) => [host, group]) : [],
    );
    return {
      hosts: Object.fromEntries(hosts),
      endpoint: typeof endpoint === "string" ? endpoint : undefined,
      insecure: String(insecure) === "true",
    };
  }

  /**
   * Builds a talosconfig from the Talos secrets, which a killed `up` can have created without storing the cluster's
   * outputs.
   */
  private get firstTalosconfig(): string | undefined {
    const client = talosSecretsIn(this.deployed.resources)?.clientConfiguration;
    if (!client || !this.stored) return undefined;
    const { caCertificate: ca, clientCertificate: crt, clientKey: key } = client as Bag;
    const { name: context, nodes } = this.stored;
    const endpoints = nodes.flatMap(({ role, address }) => (role === "controlplane" && address) || []);
    return talosYaml({ context, contexts: { [context]: { endpoints, ca, crt, key } } });
  }

  /** Returns valid credentials for Talos. It needs no node. */
  async talosconfig(): Promise<string | undefined> {
    this.talosAccess ??= this.valid(this.outputs.talosconfig, "talos");
    return this.talosAccess;
  }

  /** If the state has no kubeconfig, requests one from the control plane nodes. Returns undefined if none answers. */
  async kubeconfig(): Promise<KubeconfigText | undefined> {
    const stored = this.valid(this.outputs.kubeconfig, "kubernetes");
    if (!this.stored || this.outputs.kubeconfig) return stored;
    const cluster = await this.running();
    const issued = await observe(() => new LiveCluster(cluster, { seconds: answerSeconds }).kubeconfig());
    return issued.isKnown ? issued.value : stored;
  }

  private valid(config: unknown, api: Api): string | undefined {
    if (typeof config !== "string") return undefined;
    return validCredentials(config, api, talosSecretsIn(this.deployed.resources));
  }

  /** Writes the credentials to `.orrery`, because another machine can have deployed the cluster. */
  async saveCredentials(): Promise<void> {
    const { outputs, stack } = this;
    // An unfinished import continues with the saved talosconfig.
    if (!this.isDeployed && existsSync(clusterFiles(stack.engine.folders, stack.name).talosconfig)) return;
    const kubeconfig = outputs.kubeconfig || this.deployed.isBootstrapped ? await this.kubeconfig() : undefined;
    const talosconfig = await this.talosconfig();
    writeClusterFiles(stack.engine.folders, stack.name, { ...outputs, kubeconfig, talosconfig });
  }

  /** Returns the cluster for operations on its nodes. */
  running(): ReturnType<typeof locatedCluster> {
    return locatedCluster(this.stack.name, this.stored, async () =>
      requireCredential(await this.talosconfig(), "talosconfig"),
    );
  }
}
