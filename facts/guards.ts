/** The list of all guards. A guard only reads the state and the running systems, and allows or refuses a change. */
import { channel } from "node:diagnostics_channel";
import { errorOf, refusedIf, type Verdict } from "./verdict.ts";

export interface GuardEntry {
  /** The change that the guard refuses, for docs/guards.md. */
  refuses: string;
  /**
   * Effect of a refusal on a preview. With `warns`, the preview succeeds. With `fails`, it shows the plan and then
   * fails. With `ends`, it fails without a plan. Scripts depend on the exit code, so do not change a guard between
   * `warns` and the others.
   * @default the guard belongs to a command without a preview
   */
  preview?: "warns" | "fails" | "ends";
  /** Whether a guard of the plan lets a destroy and an update with `--target` pass. @default false */
  onlyWholeUpdates?: true;
}

const warns = (refuses: string): GuardEntry => ({ refuses, preview: "warns" });
const fails = (refuses: string): GuardEntry => ({ refuses, preview: "fails" });
const ends = (refuses: string): GuardEntry => ({ refuses, preview: "ends" });
const inWholeUpdates = (entry: GuardEntry): GuardEntry => ({ ...entry, onlyWholeUpdates: true });

/** The names are part of the JSON output. */
export const guardGroups = {
  /** They compare the stack file with the state, in stacks/plan/plan.ts. */
  settings: {
    "fixed-settings": ends("another name, ID, network or role for deployed machines"),
    versions: ends("a downgrade, or an upgrade that skips a minor version"),
    addresses: ends("a change of addresses that running nodes cannot follow"),
    "removed-clusters": ends("the removal of a downstream cluster that `allowDataLoss` does not name"),
    "vm-ids": ends("a VM ID that another guest has"),
    "fixed-disks": fails("a smaller, moved or removed disk"),
    "removed-router": fails("the removal of a router that running machines use"),
    "network-plugin": fails("the change or removal of the network plugin"),
    "addon-data": fails("a setting of an add-on that its data cannot follow"),
    "harmful-settings": fails("a harmful value that the cluster does not have yet"),
    "downstream-settings": fails("a change that downstream machines cannot follow"),
  },
  /** They compare the plan with the running systems. Most run in stacks/cluster/plan-checks.ts and stacks/shared/plan-checks.ts. */
  plan: {
    "older-commit": warns("a [checkout that is behind](team.md) the deployed commit"),
    "older-orrery": warns("an older Orrery than the one that has deployed the stack"),
    endpoints: ends("an endpoint of Proxmox VE that leads to other hosts, or rejects its token"),
    "former-endpoints": ends("the removal of an endpoint whose resources cannot be deleted"),
    "misread-vms": ends("a state in which a refresh has taken another endpoint's VM for a node"),
    "reused-vms": ends("a state with a VM ID that another guest has taken"),
    "canary-pause": inWholeUpdates(ends("canaries at which the new release cannot pause safely")),
    state: ends("a state that does not describe the running cluster"),
    conditions: inWholeUpdates(ends("a change that a [condition](conditions.md) forbids")),
    "unfinished-keys": inWholeUpdates(ends("an `up` while `recover --new-keys` deletes the cluster")),
    rehearsal: inWholeUpdates(fails("add-ons with which a rehearsal would disturb production")),
    canaries: inWholeUpdates(fails("the return of a control plane to an earlier minor version")),
    hosts: inWholeUpdates(fails("a new VM on a host that is not available")),
    "removed-vms": inWholeUpdates(fails("the deletion of a VM on a host that is down")),
    "unfit-hosts": inWholeUpdates(fails("a new VM or `ha` that Proxmox VE would reject")),
    "unpaused-upgrade": inWholeUpdates(fails("an upgrade that could not pause at its canaries")),
    "offline-nodes": inWholeUpdates(warns("an upgrade that needs an offline node, or a return that cannot work")),
    "secure-boot": fails("an unsigned system for a machine with Secure Boot"),
    owners: inWholeUpdates(fails("a takeover of another tool's software")),
    "joining-control-planes": fails("a control plane that would bring another network plugin, kube-proxy or CoreDNS"),
    "chart-versions": inWholeUpdates(fails("a chart version outside its upgrade path or limits")),
    hazards: fails("a change that would break running pods or downstream control planes"),
    storage: inWholeUpdates(fails("nodes that cannot hold the copies of Longhorn or Ceph")),
    disks: inWholeUpdates(fails("the deletion of a VM with a disk that was attached by hand")),
    "running-nodes": ends("VMs of the cluster that the state does not have"),
    charts: ends("a chart that is not available"),
    "chart-changes": inWholeUpdates(
      fails("a chart that does not render, that Kubernetes rejects, or that deletes data"),
    ),
    "retired-key": inWholeUpdates(fails("a backup key that was retired")),
    "removed-storage": ends("the removal of a storage add-on whose volumes are in use"),
    "foreign-vms": ends("an empty state of `shared` while clusters have VMs"),
    "used-hosts": ends("the removal of an endpoint whose hosts have VMs"),
    "used-resources": fails("the removal of a network or boot image that VMs use"),
    "foreign-controller": fails("a takeover of an administrator's EVPN controller"),
    extensions: inWholeUpdates(fails("a new mistake in the extensions of a release")),
  },
  /** They are resource hooks, and decide on one step of the engine. */
  steps: {
    destroy: ends("the destroy of a protected cluster, or of `shared` while it is used"),
    secrets: ends("new secrets for a deployed cluster"),
    machines: ends("the deletion or replacement of a VM whose node is planned"),
    "record-replacement": ends("`--replace` for the deletion guard, the firewall or the SDN"),
    "object-replacement": warns("`--replace` for a namespace, a delivered add-on or a downstream cluster"),
    "network-replacement": warns("`--replace` for a part of your own network plugin"),
    "vm-changes": warns("a change of a VM that would fail or detach a disk"),
    "node-configuration": warns("a machine configuration that cannot work on its node"),
    "node-removal": warns("the removal of a node with the only copy of a volume"),
    "proxmox-objects": warns("a change of the firewall or the SDN that conflicts with an administrator's"),
    "security-group": warns("a takeover of an administrator's security group"),
    "pending-sdn": warns("applying an administrator's pending SDN changes"),
    "addon-deletion": warns("the deletion of an add-on or a namespace with data"),
    "claim-changes": warns("another size or class for existing volumes of an add-on"),
    "addon-quorum": warns("fewer servers for an add-on that needs their votes"),
    "used-pools": warns("the removal of a Ceph pool with volumes"),
    "encryption-keys": warns("another value for a secret that encrypts data"),
    "empty-data": warns("an empty database in place of one that has backups"),
    "left-in-git": warns("a change that Argo CD or Flux would revert from Git"),
    "taken-back": warns("taking back a downstream cluster that Argo CD or Flux can still delete"),
    "second-cluster": warns("a downstream cluster whose VMs already exist"),
    "downstream-outage": warns("a change of downstream machines whose cluster or host does not answer"),
    "downstream-machines": warns("the deletion of a downstream machine with the only copy of a volume"),
    "downstream-deletion": warns("the deletion of a downstream cluster that is paused or still in Git"),
    "downstream-namespace": warns("the deletion of a namespace with machines or volumes"),
    "downstream-objects": { refuses: "the deletion of an object that a downstream cluster still needs" },
  },
  /** These run repeatedly before a node changes, until they allow it or the time is up. */
  health: {
    quorum: { refuses: "a change of a node without which etcd has no quorum" },
    readiness: { refuses: "a change of a node while another node, its kubelet or a static pod is not ready" },
    replicas: { refuses: "an interruption while storage or one of `rollout.healthChecks` has not recovered" },
    "removal-quorum": { refuses: "the removal of a member that etcd needs for its quorum" },
  },
  render: {
    "render-delivery": { refuses: "another delivery for an add-on that only Git manages" },
    "render-data": { refuses: "the removal of an add-on with data" },
    "render-clusters": { refuses: "the removal of a downstream cluster" },
    "render-form": { refuses: "another `writeAs` or `takesOver` for a downstream cluster" },
    "render-namespaces": { refuses: "another namespace for an add-on" },
    "render-versions": { refuses: "versions or networks that downstream machines cannot change to" },
    "render-digests": { refuses: "an installer that has lost its digest" },
    "render-charts": { refuses: "a changed chart that does not render, or that drops an object with data" },
    "render-settings": { refuses: "other changes that `up` would refuse" },
    "render-foreign-files": { refuses: "overwriting a file of another tool" },
  },
  recover: {
    "recover-state": { refuses: "a backend with another deployment of the stack" },
    "recover-keys": { refuses: "a state whose keys the nodes do not accept" },
    "recover-remains": { refuses: "a rebuild while data can still exist" },
    "recover-removed-nodes": { refuses: "a stack file without a node that can have data" },
    "recover-settings": { refuses: "a stack file that the remaining nodes cannot get" },
    "recover-backups": { refuses: "a rebuild while the backups of lost data are unknown" },
    "recover-time": { refuses: "another `--at` for a recovery that has begun" },
    "rehearsal-secrets": { refuses: "secrets that only Pulumi Cloud can decrypt" },
    "rehearsal-hosts": { refuses: "a rehearsal that reaches a host of production" },
    "rehearsal-machines": { refuses: "a rehearsal that finds machines of production" },
    "new-keys-start": { refuses: "new keys for a cluster that neither runs nor is lost completely" },
    "new-keys-protected": { refuses: "the deletion of a protected cluster" },
    "new-keys-offline": { refuses: "new keys while a node is offline" },
    "new-keys-bucket": { refuses: "another bucket than the deployed one" },
    "new-keys-downstream": { refuses: "the deletion of a cluster with downstream clusters" },
    "new-keys-metal": { refuses: "the reset of bare metal that would not come back" },
    "new-keys-data": { refuses: "the deletion of data without a backup" },
    "new-keys-preview": { refuses: "the deletion of a cluster whose preview fails" },
    "new-keys-backups": { refuses: "the deletion of data whose backup or its test has failed" },
    "new-keys-vms": { refuses: "the deletion of a VM that is protected or unknown, or owns the volumes of pods" },
    "new-keys-resume": { refuses: "continuing with old backups while all VMs run" },
  },
} satisfies Record<string, Record<string, GuardEntry>>;

type Groups = typeof guardGroups;

export type GuardName<Group extends keyof Groups = keyof Groups> = { [Each in Group]: keyof Groups[Each] }[Group];

export const guards: Record<GuardName, GuardEntry> = Object.assign({}, ...Object.values(guardGroups));

/** Receives `{ guard, verdict }` for each decision. The tests use it to confirm that a guard has run. */
export const decisions = channel("orrery:guard");

/** Publishes a guard's verdict on {@link decisions}, and adds the guard's name unless the verdict already has one. */
export function decided(guard: GuardName, verdict: Verdict): Verdict {
  decisions.publish({ guard, verdict });
  return verdict.kind === "allowed" ? verdict : { guard, ...verdict };
}

/**
 * Publishes a guard's verdict, and throws immediately if it refuses. Use it if no other guard can run after a refusal.
 * @param problem undefined or empty if there is none
 * @throws Failure with the problem
 */
export function enforceGuard(
  guard: GuardName,
  problem: string | undefined,
  Failure: new (message: string) => Error = Error,
): void {
  const verdict = decided(guard, refusedIf(problem));
  if (verdict.kind === "refused") throw new Failure(verdict.text);
}

/** Publishes the verdict of a health guard, and returns its reasons unchanged, so that the caller can keep waiting. */
export function waitReasons<Reason extends string | { text: string }>(
  guard: GuardName<"health">,
  reasons: Reason[],
): Reason[] {
  decided(guard, refusedIf(reasons.map((each) => (typeof each === "string" ? each : each.text)).join("; ")));
  return reasons;
}

/** Asks all guards of a table, in its order. Each returns the reason for its refusal, or undefined. */
export function askAll<Facts>(
  table: Partial<Record<GuardName, (facts: Facts) => string | undefined>>,
  facts: Facts,
): Verdict[] {
  return Object.entries(table).map(([name, problemOf]) => decided(name as GuardName, refusedIf(problemOf(facts))));
}

/** Returns why verdicts do not permit a step, one reason in each line; empty if they do. */
export function reasonsIn(verdicts: readonly Verdict[]): string {
  const reasons = verdicts.flatMap((each) => (each.kind === "refused" || each.kind === "unknown" ? errorOf(each) : []));
  return [...new Set(reasons)].join("\n");
}

/**
 * Name prefix of the probe resource in a refused preview. The underscore prevents a collision with a cluster's name.
 */
export const probePrefix = "refused_";

/** If this variable is set, each refusal fails a preview. */
export const strictVariable = "ORRERY_FAIL_ON_REFUSAL";

export function isStrict(env: NodeJS.ProcessEnv = process.env): boolean {
  return !["", "0", "false"].includes(env[strictVariable] ?? "");
}
