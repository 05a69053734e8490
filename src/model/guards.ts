/** The list of all guards, with the meaning of their verdicts. A guard allows or refuses a change. */
import { channel } from "node:diagnostics_channel";
import { types } from "./resource-types.ts";
import { errorOf, type ReportedVerdict, refusedIf, stopsRun, type Verdict } from "./verdict.ts";

/**
 * Defines what a guard's verdicts stop. That includes a push of rendered files to Git, because Argo CD and Flux apply a
 * commit without any guard.
 */
interface Policy {
  /** With `waitsForGit`, a refusal stops `up`, but neither `render` nor a push, because the commit resolves it. */
  refusal: "stops" | "waitsForGit";
  /**
   * The effect if the guard gets no answer from the system that it checks. That never permits a step that deletes or
   * takes over. For a guard of the plan, it also stops these:
   * - `stopsPreview`: a push, `up` before its first change, and a preview.
   * - `stops`: a push, and `up` before its first change.
   * - `stopsPush`: a push. `up` starts, and its step waits for the answer.
   * - `askedAgain`: nothing, because the step checks again.
   * - `reported`: nothing, because the step neither deletes nor takes over anything.
   * For a hook, `up` always starts, so only the effect on a push applies.
   */
  unknown: "stopsPreview" | "stops" | "stopsPush" | "askedAgain" | "reported";
}

/** Nothing is pushed unless the guard allows the change. Use it if a commit alone can do the harm, and if in doubt. */
const strict: Policy = { refusal: "stops", unknown: "stops" };
/** Like `strict`, for a deletion whose preview must fail without an answer. */
const proven: Policy = { refusal: "stops", unknown: "stopsPreview" };
/** A step of `up` waits for the answer, but Argo CD and Flux would not. */
const awaited: Policy = { refusal: "stops", unknown: "stopsPush" };
/** Only a step of `up` can do the harm, and that step checks again. The run might repair the silent system. */
const atStep: Policy = { refusal: "stops", unknown: "askedAgain" };
/** The step neither deletes nor takes over anything, and must stay possible during an outage. */
const advisory: Policy = { refusal: "stops", unknown: "reported" };
/** The guard refuses a step of `up` until Argo CD or Flux has applied the commit. */
const afterPush: Policy = { refusal: "waitsForGit", unknown: "askedAgain" };

/**
 * The harm if the guard wrongly allows a change. With `other`, a run fails or a service is interrupted, but nothing is
 * lost or exposed. Guards with any other stake need a group in test/tools/mutation/groups.ts.
 */
type Stake = "deletions" | "data" | "access" | "references" | "other";

export interface GuardEntry extends Policy {
  stake: Stake;
  /** The change that the guard refuses, for docs/reference/guards.md. */
  refuses: string;
  /**
   * Effect of a refusal on a preview. With `warns`, the preview only fails in strict mode. With `fails`, it shows the plan and then
   * fails. With `ends`, it fails without a plan. Scripts depend on the exit code, so do not change a guard between
   * `warns` and the others.
   * @default the guard belongs to a command without a preview
   */
  preview?: "warns" | "fails" | "ends";
  /**
   * If set, a refusal by this plan guard doesn't stop a destroy, or an update with `--target`, from starting. Such an
   * update only fails when it gets to one of these steps.
   * @default the guard stops every run
   */
  affects?: AffectedSteps;
}

export type Operation = "create" | "update" | "delete";

interface AffectedSteps {
  /** Types of the components that have the resources. */
  components: readonly string[];
  /** @default all */
  operations?: readonly Operation[];
}

const nodes = [types.talosCluster];
const addons = [types.platformAddons, types.downstreamClusters];
export const everything = [types.talosImage, types.network, ...nodes, ...addons];

const withPreview =
  (preview: GuardEntry["preview"]) =>
  (policy: Policy, stake: Stake, refuses: string): GuardEntry => ({ ...policy, stake, refuses, preview });
const warns = withPreview("warns");
const fails = withPreview("fails");
const ends = withPreview("ends");
const withoutPreview = withPreview(undefined);
const affecting = (components: string[], entry: GuardEntry, operations?: Operation[]): GuardEntry => ({
  ...entry,
  affects: { components, operations },
});

/**
 * All guards, grouped by when they run. Their names are part of the JSON output. An entry has the form `<effect on a
 * preview>(policy, stake, refused change)`, and `affecting` adds its `affects`.
 */
export const guardGroups = {
  /** These guards compare the stack file with the state, in the steps of src/program/plan/plan.ts. */
  settings: {
    "fixed-settings": ends(strict, "deletions", "changing the name, ID, network or role of deployed machines"),
    versions: ends(strict, "other", "a downgrade, or an upgrade that skips a minor version"),
    addresses: ends(strict, "other", "an address change that cannot be applied to running nodes"),
    "removed-clusters": ends(
      strict,
      "deletions",
      "removing a downstream cluster that is not listed in `allowDataLoss`",
    ),
    "vm-ids": ends(strict, "other", "a VM ID that another guest already uses"),
    "fixed-disks": fails(
      strict,
      "data",
      "shrinking or moving a disk, or removing one that is not listed in `allowDataLoss`",
    ),
    "removed-router": fails(strict, "references", "removing a router that running machines use"),
    "network-plugin": fails(strict, "other", "changing or removing the network plugin"),
    "addon-data": fails(strict, "data", "an add-on setting that is incompatible with its existing data"),
    "harmful-settings": fails(strict, "data", "a harmful value, unless the cluster already uses it"),
    "downstream-settings": fails(strict, "other", "a change that cannot be applied to downstream machines"),
  },
  /** These guards compare the plan with the running systems. Most are entries of the tables in src/program/guards. */
  plan: {
    "older-commit": warns(strict, "other", "a [checkout that is behind](../ci.md#work-in-a-team) the deployed changes"),
    "older-orrery": warns(strict, "other", "an older Orrery version than the one that deployed the stack"),
    endpoints: ends(atStep, "deletions", "a Proxmox VE endpoint that points to different hosts, or rejects its token"),
    "former-endpoints": ends(proven, "deletions", "removing an endpoint whose resources cannot be deleted"),
    "misread-vms": ends(strict, "deletions", "a state in which a refresh mistook another endpoint's VM for a node"),
    "reused-vms": ends(strict, "deletions", "a state with a VM ID that another guest has taken"),
    "lost-vms": affecting(
      nodes,
      ends(strict, "data", "recreating a node's VM that was restored, or whose ID is taken"),
      ["create"],
    ),
    "canary-pause": affecting(
      everything,
      ends(strict, "other", "a choice of canary nodes at which the upgrade cannot pause safely"),
    ),
    state: ends(strict, "data", "a state that does not match the running cluster"),
    conditions: affecting(nodes, ends(atStep, "other", "a change that a [condition](#cluster-conditions) forbids")),
    "unfinished-keys": affecting(
      everything,
      ends(strict, "access", "running `up` while `recover --new-keys` is deleting the cluster"),
    ),
    "open-decisions": affecting(
      addons,
      warns(advisory, "access", "a risk that the stack file neither [fixes nor accepts](#open-decisions)"),
      ["create"],
    ),
    rehearsal: affecting(addons, fails(strict, "data", "add-ons that would affect production during a rehearsal"), [
      "create",
      "update",
    ]),
    "repository-move": affecting(
      addons,
      warns(
        { ...strict, refusal: "waitsForGit" },
        "deletions",
        "an unchecked move to another Git repository, branch or directory",
      ),
      ["update"],
    ),
    canaries: affecting(nodes, fails(strict, "other", "rolling a control plane node back to an earlier minor version")),
    hosts: affecting(nodes, fails(strict, "other", "a new VM on a host that is not available"), ["create"]),
    "removed-vms": affecting(
      nodes,
      fails(strict, "deletions", "deleting a VM on a host that is down, or one that may not be ours"),
      ["delete"],
    ),
    "unfit-hosts": affecting(nodes, fails(advisory, "other", "a new VM or `ha` that Proxmox VE would reject"), [
      "create",
      "update",
    ]),
    talosctl: fails(strict, "other", "machine configurations without a `talosctl` for their version of Talos"),
    "job-release": fails(strict, "other", "in a job of the workflows, a release that is not the one of its commit"),
    "unpaused-upgrade": affecting(
      [...nodes, ...addons],
      fails(strict, "other", "an upgrade that could not pause at its canaries"),
    ),
    "offline-nodes": affecting(
      nodes,
      warns(atStep, "other", "an upgrade that needs an offline node, or bringing back a node that cannot rejoin"),
    ),
    "secure-boot": fails(strict, "other", "an unsigned image on a machine with Secure Boot"),
    "router-lines": affecting(
      [types.network],
      fails(atStep, "deletions", "overwriting a VLAN or another line of a router's administrator"),
    ),
    "router-script": fails(
      proven,
      "deletions",
      "removing a router's configuration with a script that also deletes other lines",
    ),
    owners: affecting(addons, fails(atStep, "deletions", "taking over another tool's software"), ["create", "update"]),
    "joining-control-planes": fails(
      strict,
      "other",
      "a new control plane node that would install another network plugin, kube-proxy or CoreDNS",
    ),
    "chart-versions": affecting(
      addons,
      fails(
        advisory,
        "other",
        "a chart version outside its upgrade path or limits, or an irreversible upgrade whose backup has failed",
      ),
      ["create", "update"],
    ),
    hazards: fails(strict, "other", "a change that would break running pods or downstream control plane nodes"),
    "used-objects": affecting(
      addons,
      fails(
        strict,
        "references",
        "removing an address, a gateway, a class, an issuer or a controller that your objects use",
      ),
    ),
    storage: affecting(
      [...nodes, ...addons],
      fails(atStep, "data", "a set of nodes that cannot hold all Longhorn or Ceph replicas, or cannot use a volume"),
    ),
    disks: affecting(
      nodes,
      fails(
        proven,
        "data",
        "deleting a disk that may be in use or is not the node's, or a VM that is protected, locked or has migrated",
      ),
      ["delete"],
    ),
    "install-disks": affecting(
      nodes,
      warns(atStep, "data", "installing to a disk that is not empty, to a stray USB disk, or on the wrong machine"),
      ["create"],
    ),
    "user-volumes": affecting(
      addons,
      fails(awaited, "other", "a new storage add-on on a user volume that has failed"),
      ["create"],
    ),
    "running-nodes": ends(strict, "deletions", "deploying while the cluster has VMs that are missing from the state"),
    charts: ends(strict, "other", "a chart that is not available"),
    "chart-changes": affecting(
      addons,
      fails(atStep, "data", "a chart that does not render, that Kubernetes rejects, or that deletes or abandons data"),
      ["create", "update"],
    ),
    "retired-key": affecting([...nodes, ...addons], fails(strict, "access", "a backup key that was retired"), [
      "create",
      "update",
    ]),
    "removed-storage": ends(proven, "data", "removing a storage add-on whose volumes are in use"),
    "foreign-vms": ends(strict, "deletions", "an empty `shared` state while clusters still have VMs"),
    "used-hosts": ends(strict, "references", "removing an endpoint whose hosts have VMs"),
    "used-resources": fails(strict, "references", "removing a network or boot image that guests use"),
    "foreign-controller": fails(strict, "deletions", "taking over an administrator's EVPN controller"),
    extensions: affecting(
      [types.talosImage],
      fails(strict, "other", "a newly introduced error in a release's extensions"),
      ["create", "update"],
    ),
  },
  /** These guards are resource hooks, and decide on one step of Pulumi's engine. */
  steps: {
    destroy: ends(atStep, "deletions", "destroying a protected cluster, or `shared` while it is in use"),
    secrets: ends(atStep, "access", "new secrets for a deployed cluster"),
    machines: ends(atStep, "deletions", "deleting or replacing a VM whose node is still in the plan"),
    "vm-ownership": withoutPreview(
      atStep,
      "deletions",
      "changing or deleting a VM, its firewall or its HA resource without proof",
    ),
    "ha-rules": warns(
      atStep,
      "deletions",
      "changing or deleting an HA rule that an administrator has added a guest to",
    ),
    "configuration-replacement": ends(atStep, "other", "`--replace` for the configuration of a node"),
    "partial-creation": ends(
      atStep,
      "other",
      "`--target` or `--exclude` for a new cluster, or leaving out a new resource or installer that others need, or the dependents of a renamed resource",
    ),
    "record-replacement": ends(atStep, "deletions", "`--replace` for the deletion guard, the firewall or the SDN"),
    "object-replacement": warns(
      atStep,
      "deletions",
      "`--replace` for a namespace, a delivered add-on or a downstream cluster",
    ),
    "network-replacement": warns(atStep, "deletions", "`--replace` for a part of a custom network plugin"),
    "router-replacement": warns(
      atStep,
      "deletions",
      "`--replace` for a router whose stored script also deletes other lines",
    ),
    "vm-changes": warns(
      atStep,
      "deletions",
      "a VM change that would fail, replace its UUID, or remove a disk or a device that you added",
    ),
    "node-configuration": warns(atStep, "other", "a machine configuration that cannot work on its node"),
    "partial-upgrade": fails(atStep, "other", "an upgrade from which `--target` or `--exclude` leaves out a node"),
    "node-removal": warns(atStep, "data", "removing a node with the only copy of a volume"),
    "proxmox-objects": warns(atStep, "deletions", "a firewall or SDN change that conflicts with an administrator's"),
    "security-group": warns(atStep, "access", "taking over an administrator's security group"),
    "boot-images": warns(
      atStep,
      "references",
      "deleting a boot image that is in a drive, or another file with its name",
    ),
    "pending-sdn": warns(atStep, "other", "applying an administrator's pending SDN changes"),
    "addon-deletion": warns(
      strict,
      "deletions",
      "deleting an add-on or a namespace with data, or another tool's Helm release",
    ),
    "own-namespace": warns(atStep, "data", "a change of your program that deletes or abandons a bound PVC"),
    "second-owner": warns(atStep, "deletions", "creating or deleting an object that another resource or an add-on has"),
    "recreated-namespace": warns(atStep, "deletions", "relabeling a namespace that someone else has recreated"),
    "claim-changes": warns(strict, "other", "changing the size or storage class of an add-on's existing volumes"),
    "addon-quorum": warns(strict, "other", "scaling down an add-on that needs those servers for quorum"),
    "used-pools": warns(strict, "data", "removing a Ceph pool with volumes"),
    "encryption-keys": warns(atStep, "data", "changing or overwriting a secret that encrypts data"),
    "empty-data": warns(strict, "data", "an empty database in place of one that has backups"),
    "left-in-git": warns(afterPush, "deletions", "a change that Argo CD or Flux would revert from Git"),
    "taken-back": warns(
      afterPush,
      "deletions",
      "taking back a downstream cluster that Argo CD or Flux can still delete",
    ),
    "second-cluster": warns(atStep, "other", "creating a downstream cluster whose VMs already exist"),
    "downstream-outage": warns(atStep, "data", "changing downstream machines whose cluster or host is unreachable"),
    "downstream-machines": warns(atStep, "data", "deleting a downstream machine with the only copy of a volume"),
    "downstream-deletion": warns(
      afterPush,
      "deletions",
      "deleting a downstream cluster that is paused or still in Git",
    ),
    "downstream-namespace": warns(afterPush, "data", "deleting a namespace with machines or volumes"),
    "downstream-objects": withoutPreview(
      atStep,
      "deletions",
      "deleting an object that a downstream cluster still needs",
    ),
  },
  /** These run repeatedly before a node changes, until they allow it or the time is up. */
  health: {
    quorum: withoutPreview(atStep, "data", "changing a node that etcd needs for quorum"),
    readiness: withoutPreview(
      atStep,
      "other",
      "changing a node while another node, its kubelet or a static pod is not ready",
    ),
    replicas: withoutPreview(
      atStep,
      "data",
      "disrupting a node before storage and all `rollout.healthChecks` have recovered",
    ),
    "removal-quorum": withoutPreview(atStep, "data", "removing a member that etcd needs for its quorum"),
  },
  render: {
    "render-decisions": withoutPreview(strict, "access", "a risk that the stack file neither fixes nor accepts"),
    "render-delivery": withoutPreview(strict, "deletions", "changing the delivery of an add-on that only Git manages"),
    "render-data": withoutPreview(strict, "data", "removing an add-on with data"),
    "render-clusters": withoutPreview(strict, "deletions", "removing a downstream cluster"),
    "render-pruning": withoutPreview(
      strict,
      "deletions",
      "removing downstream machines that your own Argo CD would not drain",
    ),
    "render-form": withoutPreview(strict, "deletions", "changing `writeAs` or `takesOver` for a downstream cluster"),
    "render-namespaces": withoutPreview(strict, "data", "moving an add-on to another namespace"),
    "render-versions": withoutPreview(
      strict,
      "other",
      "a version or network change that downstream machines cannot make",
    ),
    "render-digests": withoutPreview(strict, "other", "an installer image that is no longer pinned by digest"),
    "render-charts": withoutPreview(
      strict,
      "data",
      "a changed chart that does not render, or that drops an object with data",
    ),
    "render-settings": withoutPreview(strict, "other", "other changes that `up` would refuse"),
    "render-foreign-files": withoutPreview(strict, "deletions", "overwriting another tool's file"),
  },
  recover: {
    "recover-state": withoutPreview(strict, "data", "a backend that holds a different deployment of the stack"),
    "recover-keys": withoutPreview(strict, "access", "a state whose keys the nodes do not accept"),
    "recover-remains": withoutPreview(strict, "data", "rebuilding a cluster whose data may still exist"),
    "recover-removed-nodes": withoutPreview(strict, "data", "a stack file that omits a node that may hold data"),
    "recover-settings": withoutPreview(strict, "data", "a stack file that cannot be applied to the surviving nodes"),
    "recover-backups": withoutPreview(
      strict,
      "data",
      "rebuilding while it is unknown whether the lost data has backups",
    ),
    "recover-time": withoutPreview(strict, "data", "changing `--at` after a recovery has started"),
    "rehearsal-secrets": withoutPreview(strict, "other", "secrets that only Pulumi Cloud can decrypt"),
    "rehearsal-hosts": withoutPreview(strict, "deletions", "a rehearsal that reaches a production host"),
    "rehearsal-machines": withoutPreview(strict, "deletions", "a rehearsal that finds production machines"),
    "new-keys-start": withoutPreview(
      strict,
      "deletions",
      "new keys for a cluster that is neither running nor completely lost",
    ),
    "new-keys-protected": withoutPreview(strict, "deletions", "deleting a protected cluster"),
    "new-keys-offline": withoutPreview(strict, "access", "new keys while a node is offline"),
    "new-keys-bucket": withoutPreview(strict, "data", "a bucket that differs from the deployed one"),
    "new-keys-downstream": withoutPreview(strict, "deletions", "deleting a cluster with downstream clusters"),
    "new-keys-metal": withoutPreview(strict, "deletions", "resetting a bare-metal machine that would not come back"),
    "new-keys-data": withoutPreview(strict, "data", "deleting data without a backup"),
    "new-keys-preview": withoutPreview(strict, "deletions", "deleting a cluster whose preview fails"),
    "new-keys-backups": withoutPreview(strict, "data", "deleting data whose backup or backup test failed"),
    "new-keys-vms": withoutPreview(
      strict,
      "deletions",
      "deleting a VM that is protected or unknown, owns pod volumes, or could not get its ID again",
    ),
    "new-keys-resume": withoutPreview(strict, "data", "resuming with old backups while all VMs are running"),
  },
} satisfies Record<string, Record<string, GuardEntry>>;

type Groups = typeof guardGroups;

export type GuardName<Group extends keyof Groups = keyof Groups> = { [Each in Group]: keyof Groups[Each] }[Group];

export const guards: Record<GuardName, GuardEntry> = Object.assign({}, ...Object.values(guardGroups));

/** Returns the guard's policy. A verdict about a node or an unchecked chart has no guard, and gets `atStep`. */
function policyOf({ guard }: ReportedVerdict): Policy {
  return guard === undefined ? atStep : (guards[guard as GuardName] ?? strict);
}

/** Returns whether a verdict is a refusal that pushing the commit resolves. */
export function waitsForGit(verdict: ReportedVerdict): boolean {
  return stopsRun(verdict) && policyOf(verdict).refusal === "waitsForGit";
}

/**
 * Returns whether a verdict is a missing answer that must stop a push. It doesn't if a setting allows the loss of the
 * data that the guard could not check.
 */
export function needsAnswerBeforePush(verdict: ReportedVerdict): boolean {
  return verdict.kind === "unknown" && !verdict.losesData && pushNeedsAnswer(policyOf(verdict));
}

export function pushNeedsAnswer({ unknown }: Policy): boolean {
  return unknown !== "askedAgain" && unknown !== "reported";
}

/** Receives `{ guard, verdict }` for each decision. The tests use it to confirm that a guard has run. */
export const decisions = channel("orrery:guard");

/**
 * Publishes a guard's verdict on {@link decisions}, and adds the guard's name unless the verdict already has one.
 * The caller must act on the result, and not on its argument.
 */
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
  const text = reasons.map((each) => (typeof each === "string" ? each : each.text)).join("; ");
  return decided(guard, refusedIf(text)).kind === "allowed" ? [] : reasons;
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
 * Name prefix of the probe resource with which a refused preview finds out whether it previews a whole update. The
 * underscore prevents a collision with a cluster's name.
 */
export const probePrefix = "refused_";
