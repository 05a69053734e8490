/** Detects a state that does not describe the running cluster: an old copy, or that of an earlier cluster with its name. */

import { cli, cliWithoutStack, settingsPlace } from "../../config/command-name.ts";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Finding, refusals } from "../../model/findings.ts";
import { shortName } from "../../model/node-names.ts";
import { controlPlanesOf } from "../../operations/clients/cluster-nodes.ts";
import { membersAt, type Ownership, ownershipOf } from "../../operations/guards/state-owner.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import type { Guest } from "../plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../plan/plan.ts";

const hint = () =>
  `\`${cliWithoutStack("pulumi")} whoami --verbose\` shows the backend in use; log in to the one that has the current state, or restore that state with \`${cli("pulumi")} stack import\``;

/** Refuses a state with which Pulumi would change another cluster, or create a second one next to the running one. */
export async function checkState({ facts }: ClusterPlan, deployed: Deployed, guests: Guest[]): Promise<Finding[]> {
  const { talosconfig, isBootstrapped, nodes } = deployed;
  if (!talosconfig || !isBootstrapped) return [];
  const cluster = { ...clusterInState(deployed, facts.name), talos: facts.release.talos };
  const answers = await ownershipOf(cluster, controlPlanesOf(cluster.nodes));
  const namesOf = (wanted: string) => [...answers].flatMap(([name, ownership]) => (ownership === wanted ? name : []));
  if (namesOf("own").length > 0) return [];
  const rejection = rejectionIn(answers, facts.name);
  if (rejection) return refusals(rejection);

  const isLost = facts.nodes.some(
    ({ role, vm }) => role === "controlplane" && vm && !guests.some(({ vmId }) => vmId === vm.vmId),
  );
  if (!isLost && namesOf("empty").length === 0) return [];
  const vms = guests.filter(({ isOff, tags = [] }) => !isOff && hasTags(tags, facts.name)).map(({ name }) => name);
  const members = await membersAt(cluster, hostOfEndpoint(facts.addresses.endpoint));
  const known = [...nodes.keys(), ...facts.nodes.map(({ name }) => name)];
  const isKnown = (name: string) => known.some((each) => each === name || shortName(each) === name);
  const others = [...new Set([...vms, ...members])].filter((name) => !isKnown(name)).sort();
  if (others.length === 0) return [];
  return refusals(
    `the state of this stack is older than cluster ${facts.name}, which runs on control plane nodes that neither the state nor ${settingsPlace()} has ` +
      `(${others.join(", ")}); nothing was changed; do not bootstrap it again; ${hint()}, and use the current stack file`,
  );
}

/**
 * Returns a refusal if the control plane nodes reject the state's credentials. The state then belongs to an earlier
 * cluster, which explains why its VMs look lost or cloned.
 */
export async function earlierClusterProblem(deployed: Deployed, name: string): Promise<string | undefined> {
  if (!deployed.talosconfig || !deployed.isBootstrapped) return undefined;
  const cluster = clusterInState(deployed, name);
  return rejectionIn(await ownershipOf(cluster, controlPlanesOf(cluster.nodes)), name);
}

function rejectionIn(answers: ReadonlyMap<string, Ownership>, cluster: string): string | undefined {
  const foreign = [...answers].flatMap(([name, ownership]) => (ownership === "foreign" ? name : []));
  if (foreign.length === 0 || [...answers.values()].includes("own")) return undefined;
  return (
    `the state of this stack belongs to another cluster than the one that runs, probably an earlier ${cluster}: ` +
    `its credentials are not accepted by ${foreign.join(", ")}; nothing was changed; ${hint()}`
  );
}

function hasTags(tags: readonly string[], cluster: string): boolean {
  return ["talos", "controlplane", cluster].every((tag) => tags.includes(tag));
}
