/** Checks upgrades that skip the nodes marked `offline` in the stack file, and the return of such nodes. */

import { correctionHint, orrery, settingsPlace, stackFileCommand } from "../../../config/command-name.ts";
import type { Canaries } from "../../../model/canaries.ts";
import type { Versions } from "../../../model/facts.ts";
import { type Finding, finding, isRefusal, refusals, warnings } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import type { Located } from "../../../model/observed.ts";
import { offlineNames, splitOffline } from "../../../model/offline.ts";
import { apiNames } from "../../../operations/certificates/rotation-record.ts";
import { controlPlanesOf, type GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { createdIn, gateNodesOf } from "../../../operations/nodes/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { reportingNodes } from "../../../operations/offline/isolate.ts";
import { type ReturnObstacle, returnObstacle } from "../../../operations/offline/rejoin-check.ts";
import { isOneUpgrade } from "../../../operations/upgrade/upgrade-order.ts";
import { whileAnswering } from "../../../util/idle-timeout.ts";
import { emptiedNodeOf } from "../../mode.ts";
import type { ProgramOptions } from "../../options.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

interface Context {
  stack: string;
  plan: ClusterPlan;
  deployed: Located;
  canaries?: Canaries;
  run: Pick<ProgramOptions, "mode" | "caller">;
  isPreview: boolean;
}

/** Time for a machine that was just started to answer. */
const bootSeconds = 180;

/**
 * Checks whether an update can proceed with nodes that are offline or returning. A preview reports the refusals and
 * continues, because `orrery replace`, which resolves them, needs a preview that succeeds.
 */
export async function checkOfflineNodes(context: Context): Promise<Finding[]> {
  const { deployed, run, isPreview } = context;
  if (!deployed.isBootstrapped || emptiedNodeOf(run.mode) !== undefined) return [];
  const checks = [
    () => upgradeProblems(context),
    ...returningNodes(context).map((node) => () => returnProblems(node, context)),
  ];
  if (!isPreview) return (await Promise.all(checks.map((check) => check()))).flat();
  // Previews often run without access to the nodes, so a failed check is only reported as unknown.
  const found = await Promise.all(checks.map((check) => observe(() => whileAnswering(check))));
  const doubt = finding.unknown("cannot check the nodes that are or were offline; `up` does", { effects: ["unknown"] });
  return [
    ...(run.caller.correctsState ? [] : refreshWarnings(context)),
    // A refusal in a preview is provisional: `up` repeats the checks before its first change, and waits for a booting
    // machine.
    ...found.flatMap((problems) =>
      problems.isKnown && problems.value
        ? problems.value.map((each) => (isRefusal(each) ? finding.refusal(each.text, { isProvisional: true }) : each))
        : doubt,
    ),
  ];
}

/**
 * Explains an error that the Talos provider can report for offline nodes. The program cannot read inputs from its
 * state, so it cannot tell whether a refresh has dropped them.
 */
function refreshWarnings({ stack, plan, deployed }: Context): Finding[] {
  const names = offlineNames(splitOffline(plan.facts.nodes)).filter((name) => deployed.nodes.get(name)?.address);
  if (names.length === 0) return [];
  return warnings(
    `if Pulumi reports "Missing machine configuration input" for ${names.join(", ")}, ` +
      `a refresh has dropped an input that offline nodes need; ${correctionHint(stack)}`,
  );
}

async function upgradeProblems({ plan: { facts }, deployed, isPreview }: Context): Promise<Finding[]> {
  const changes = (part: keyof Versions) => (deployed.release ?? facts.release)[part] !== facts.release[part];
  const cluster = { ...clusterInState(deployed, facts.name), ...splitOffline(gateNodesOf(facts)) };
  if (!cluster.offline || !(changes("talos") || changes("kubernetes"))) return [];
  const absent = controlPlanesOf(cluster.offline).map(({ name }) => name);
  // Don't refuse an upgrade that has begun, which can be past the control planes. The health check before each node
  // decides.
  if (absent.length > 0 && controlPlanesOf(cluster.nodes).length - 1 <= absent.length + 1 && !deployed.upgradingTo) {
    return refusals(
      `cannot upgrade cluster ${facts.name}: without ${absent.join(", ")}, etcd loses its quorum if another control plane stops; ` +
        `keep the previous release until the repair, or until a new control plane has taken the place of an offline one in ${settingsPlace()}`,
    );
  }
  if (!changes("kubernetes")) return [];
  const reporting = await observe(() => reportingNodes(cluster, isPreview));
  // The upgrade can be the repair of the Kubernetes API, so it is not refused.
  if (!reporting.isKnown)
    return warnings(`cannot check that the kubelets of the offline nodes have stopped: ${reporting.reason}`);
  return reporting.value.map((name) =>
    finding.refusal(
      `cannot upgrade Kubernetes without the offline node ${name}, because its kubelet runs; power it off, or remove its \`offline\``,
    ),
  );
}

/**
 * Returns the nodes that are no longer marked `offline`. Leaves out the nodes whose machines this run creates, starts
 * or has begun to move.
 */
function returningNodes({ plan: { facts }, deployed }: Context): GateNode[] {
  const { machines } = createdIn({ facts, deployed });
  return gateNodesOf(facts).flatMap((node) => {
    const { isOffline, wasOffline, isOff, hasMoved, address } = deployed.nodes.get(node.name) ?? {};
    const isReturning = (isOffline || wasOffline) && !node.isOffline;
    return isReturning && address && !isOff && !hasMoved && !machines.has(node.name) ? { ...node, address } : [];
  });
}

async function returnProblems(node: GateNode, context: Context): Promise<Finding[]> {
  const { plan, deployed, canaries, isPreview } = context;
  const { release, name } = plan.facts;
  const next = { ...release, talos: canaries?.nodes.includes(node.name) ? canaries.release.talos : release.talos };
  const obstacle = await returnObstacle(node, next, clusterInState(deployed, name), isPreview ? 0 : bootSeconds);
  return obstacle ? refusals(`${node.name} cannot return: ${describe(obstacle, node, next, context)}`) : [];
}

function describe(obstacle: ReturnObstacle, node: GateNode, next: Versions, { stack, deployed }: Context): string {
  const replace = `run ${stackFileCommand(`replace ${stack} ${node.name}`)}`;
  // Only the Talos API can reset a bare-metal machine, so without that API the user must erase the disk by hand.
  const withoutApi = node.macAddresses
    ? `erase its system disk, boot it from the Talos image, and ${replace}`
    : replace;
  if (obstacle.kind === "silent") {
    const start = node.macAddresses ? "power it on" : `start its VM or run \`${orrery(`up ${stack} --refresh`)}\``;
    return (
      `it does not answer at ${node.address}; ${start}, or set its \`offline: true\` again; ` +
      `if it has lost its system or missed a rotation, ${withoutApi}`
    );
  }
  if (obstacle.kind === "authority") {
    const { api } = obstacle;
    return `it has another ${apiNames[api]} certificate authority than its cluster, and must be installed again; ${api === "talos" ? withoutApi : replace}`;
  }
  const { running } = obstacle;
  const [from, to] = [running, next].map(({ talos, kubernetes }) => `Talos ${talos} and Kubernetes ${kubernetes}`);
  const hint =
    deployed.release && !deployed.upgradingTo && isOneUpgrade(running, deployed.release, node.role === "worker")
      ? "run `up` with the previous release first"
      : `to install it again, ${replace}; to keep its system disk, see docs/lost-nodes.md#a-node-is-too-old`;
  return `it runs ${from}, and one upgrade cannot get to ${to}; ${hint}`;
}
