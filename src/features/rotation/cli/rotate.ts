/** The command `rotate`, without its command line. The Pulumi program does not run, so nothing else is deployed. */

import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { confirmCommand } from "../../../cli/confirmations/before-command.ts";
import { NotConfirmed } from "../../../cli/confirmations/not-confirmed.ts";
import { publishSerial } from "../../../cli/context/last-deployment.ts";
import {
  type ClusterCommand,
  notDeployed,
  requireCluster,
  unfinishedUp,
  withCluster,
} from "../../../cli/context/with-cluster.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { projectFolder } from "../../../cli/project/folders.ts";
import { storedIn } from "../../../cli/state/format.ts";
import type { ClusterConfig } from "../../../config/cluster.ts";
import { orrery } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import { offlineNames } from "../../../model/offline.ts";
import { issueTalosClient, joined, withCredentials } from "../../../operations/certificates/certificates.ts";
import { createAuthority } from "../../../operations/certificates/client-certificate.ts";
import {
  type Api,
  apiNames,
  flagsOf,
  type RotationRecord,
  type Step,
} from "../../../operations/certificates/rotation-record.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import type { Action } from "../../../operations/conditions/table.ts";
import { ClusterLock } from "../../../operations/guards/cluster-lock.ts";
import { KubernetesSteps } from "../operations/kubernetes-steps.ts";
import { readNodes, requireLost, requireStartable } from "../operations/preflight.ts";
import type { StepOptions } from "../operations/steps.ts";
import { TalosSteps } from "../operations/talos-steps.ts";
import { recordIn } from "./state-edits.ts";
import { StoredRotation } from "./stored-rotation.ts";

export interface RotateRequest extends ProjectRequest {
  /** The Talos API must be first: a talosconfig can read the key of the Kubernetes authority. */
  apis: Api[];
  /** Lost nodes, which keep the old authority. */
  without: string[];
  /** Whether nodes reboot to restart their pods. */
  reboot: boolean;
  /** Skips the question. @default false */
  yes?: boolean;
}

type Options = Omit<StepOptions, "change">;

export async function rotate(cluster: string, given: RotateRequest, terminal: Terminal) {
  const { apis } = given;
  const action = ({ opened }: EngineStack): Action => {
    const record = recordIn(storedIn(opened));
    if (record && record.apis.join() !== apis.join()) {
      const command = orrery(["rotate", cluster, ...flagsOf(record.apis)].join(" "));
      throw new UsageError(`another rotation has not finished; first run ${command}`);
    }
    return record ? "rotate, to continue" : "rotate";
  };
  requireCluster(projectFolder(given), cluster);
  const result = await withCluster(cluster, { ...given, action }, terminal, async (found) => {
    // The outputs hold the credentials between the steps.
    if (!found.clusterState.stored?.hasOutputs) throw unfinishedUp(cluster);
    const offline = offlineNames(found.cluster);
    for (const node of offline) found.log(`warning: ${node} is offline, and must be installed again when it returns`);
    const without = [...new Set([...given.without, ...offline])];
    const request = { ...given, without };
    const stored = await StoredRotation.open(found.clusterState.stack);
    try {
      const options = await prepare(cluster, stored, request, found);
      await confirmCommand(request, terminal.options, consequences(request, options, stored.record));
      const current = { ...options.cluster, talosconfig: () => currentTalosconfig(stored, found) };
      const lock = new ClusterLock({ ...options, cluster: current, command: "rotate" });
      await lock.use(async () => {
        if (!stored.record) {
          await requireStartable(options, [...stored.deployed.nodes.keys()], apis.includes("kubernetes"));
          await stored.save(newRecord(apis, 0, found.cluster.talos));
          await publishSerial(found.clusterState.stack);
        }
        while (stored.record) await finish(stored.record, stored, request, { ...options, lock });
        await publishSerial(found.clusterState.stack);
      });
    } catch (error) {
      if (error instanceof UsageError || error instanceof NotConfirmed) throw error;
      throw new Error(
        stored.record
          ? `the rotation of cluster ${cluster} has stopped: ${messageOf(error)}; the same command continues it`
          : `no certificate authority of cluster ${cluster} was changed: ${messageOf(error)}`,
      );
    }
    return { cluster, rotated: apis, leftOut: without };
  });
  return result ?? notDeployed(cluster);
}

function consequences(
  { apis, reboot }: RotateRequest,
  { cluster }: Pick<Options, "cluster">,
  record?: RotationRecord,
): string[] {
  const files = { talos: "talosconfigs", kubernetes: "kubeconfigs" };
  const lines = [
    `This replaces certificate authorities of cluster ${cluster.name}:`,
    ...apis.map((api) => `  ${apiNames[api]} API: all earlier ${files[api]} stop working`),
  ];
  const nodes = cluster.nodes.map(({ name }) => name).filter((name) => !record?.rebooted.includes(name));
  if (!apis.includes("kubernetes") || nodes.length === 0) return lines;
  if (!reboot) return [...lines, "Pods lose the Kubernetes API until you restart them."];
  return [...lines, `It drains and reboots ${nodes.join(", ")}, one at a time.`];
}

/** Checks the state and the nodes. */
async function prepare(
  stack: string,
  stored: StoredRotation,
  request: RotateRequest,
  found: ClusterCommand & { config: ClusterConfig },
): Promise<Omit<Options, "lock">> {
  const {
    cluster: { name, talos },
    config: { rollout },
    log,
  } = found;
  const { record, deployed } = stored;
  const { apis, without } = request;
  const all = [...deployed.nodes].flatMap(([name, { address }]) => (address === undefined ? [] : { name, address }));
  // The state has them in the order in which they were created.
  all.sort((a, b) => a.name.localeCompare(b.name));
  const names = all.map(({ name }) => name);
  const unknown = without.find((node) => !names.includes(node));
  if (unknown) throw new UsageError(`--without must be one of ${names.join(", ")}, got "${unknown}"`);
  if (stored.isBusy) {
    throw new Error(`an \`up\` has not finished; wait for it, or run ${orrery(`up ${stack}`)}`);
  }

  const first = await currentTalosconfig(stored, found);
  const issuers = Object.fromEntries(
    apis.map((api) => [api, [stored.authority(api).crt, ...(record?.api === api ? [record.authority.crt] : [])]]),
  );
  const nodes = await readNodes(
    { name, talos, talosconfig: async () => first },
    all.filter((node) => !without.includes(node.name)),
    issuers,
    // An interrupted run can have started a reboot.
    record ? rollout.healthTimeoutSeconds : 0,
  );
  if (controlPlanesOf(nodes).length === 0) throw new UsageError("--without must not name all control plane nodes");
  const options = {
    ...rollout,
    cluster: { name, talos, nodes, talosconfig: async () => first },
    endpoint: deployed.endpoint ?? "",
    log,
    progress: (message: string) => log(`  ${message}`),
  };
  const leftOut = all.filter((node) => without.includes(node.name));
  await requireLost(
    options.cluster,
    leftOut.map((node) => {
      const { role = "controlplane", isOffline } = deployed.nodes.get(node.name) ?? {};
      return { ...node, role, isOffline };
    }),
  );
  return options;
}

/** Returns credentials for the current step. The certificate in the state can have expired. */
async function currentTalosconfig(stored: StoredRotation, { cluster }: ClusterCommand): Promise<string> {
  const { record } = stored;
  const old = stored.authority("talos");
  const next = record?.api === "talos" ? record : undefined;
  const issuer = next && next.step !== "accept" ? next.authority : old;
  const client = { ...issueTalosClient(issuer), ca: joined(old.crt, next?.authority.crt ?? "") };
  return withCredentials(await cluster.talosconfig(), client);
}

function newRecord(apis: Api[], index: number, talos: string): RotationRecord {
  const api = apis[index] as Api;
  return { apis, api, step: "accept", rebooted: [], authority: createAuthority(api, talos) };
}

/** Runs the remaining steps for one API. The state records each step before the next one starts. */
async function finish(first: RotationRecord, stored: StoredRotation, request: RotateRequest, common: Options) {
  const { apis, api, authority } = first;
  const record = () => stored.record ?? first;
  const change = { api, old: stored.authority(api), next: authority };
  const client = issueTalosClient(stored.authority("talos"));
  const talosconfig = async () => withCredentials(await common.cluster.talosconfig(), client);
  const options = { ...common, change, cluster: { ...common.cluster, talosconfig } };
  const steps =
    api === "talos"
      ? new TalosSteps(options)
      : new KubernetesSteps({
          ...options,
          needsReboot: (node) => request.reboot && !record().rebooted.includes(node),
          rebooted: (node) => stored.save({ ...record(), rebooted: [...record().rebooted, node] }),
        });
  const all = Object.entries(steps.all) as [Step, string][];
  for (const [index, [step, description]] of all.entries()) {
    if (step !== record().step) continue;
    common.log(`${apiNames[api]} API, step ${index + 1} of ${all.length}: ${description}`);
    const credentials = await steps.run(step);
    const [next] = all[index + 1] ?? [];
    const following = apis.indexOf(api) + 1;
    if (next) await stored.save({ ...record(), step: next }, credentials);
    else {
      const nextRecord = following < apis.length ? newRecord(apis, following, common.cluster.talos) : undefined;
      await stored.finish(change, credentials, request.without, nextRecord);
    }
  }
}
