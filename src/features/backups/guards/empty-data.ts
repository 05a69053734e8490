/** Keeps a rebuilt cluster from starting empty unnoticed, where `up` does not restore the data itself. */
import * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../../catalogue/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import { isOfFamily } from "../../../model/resource-types.ts";
import { allowed, refusedIf, unknown, type Verdict } from "../../../model/verdict.ts";
import { guardHook, kubeconfigFor, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog, valueForHook } from "../../../operations/hooks/hooks.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { apiVersion, hasDatabase, type Place } from "../operations/data/postgres/cluster.ts";
import { generationsOf } from "../operations/data/postgres/generations.ts";
import { backupStoreOf } from "../plan/backup-store.ts";
import { bucketOf } from "../plan/settings.ts";
import { storeSecretName } from "../plan/store-settings.ts";
import { type Creation, creationVerdict, notRestoredWarning } from "./database-restore.ts";

interface Check {
  when: "beforeCreate" | "beforeUpdate";
  /** Keys of objects. The check runs once, before the first of them. */
  objects: string[];
  run: (step: Step) => Promise<Creation>;
}

/**
 * Guards against volumes and databases that would start empty although they had data. Only the engine knows which objects
 * a refresh has lost, so the checks are hooks. Call it before the add-ons are registered.
 */
export function guardEmptyData(plan: CheckedPlan, kubeconfig: pulumi.Output<string>): void {
  if (plan.destroying || plan.mode.kind === "import") return;
  const warn = hookLog("warn");
  const earlier = ((plan.deployed.outputs?.().addons ?? []) as { name: string }[]).map(({ name }) => name);
  const checks = [...volumeChecks(plan, earlier), ...databaseChecks(plan, earlier, kubeconfig)];
  if (checks.length === 0) return;
  const hooks = checks.map(({ when, objects, run }, index) => {
    let verdict: Promise<Verdict> | undefined;
    const hook = guardHook("empty-data", `${plan.facts.name}-empty-data-${index}`, (step) => {
      verdict ??= run(step).then((creation) => {
        if (creation.warning) warn(creation.warning);
        return verdictOn(creation);
      });
      return verdict;
    });
    plan.deployedStack.preflight?.beforeCreations(async (step) =>
      when === "beforeCreate" && objects.includes(keyOf(step.newInputs)) ? verdictOn(await run(step)) : allowed,
    );
    return { when, objects, hook };
  });
  pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
    const own = isOfFamily(type, "kubernetes") ? hooks.filter(({ objects }) => objects.includes(keyOf(props))) : [];
    if (own.length === 0) return undefined;
    const all = { ...opts.hooks };
    for (const { when, hook } of own) all[when] = [hook, ...(all[when] ?? [])];
    return { props, opts: { ...opts, hooks: all } };
  });
}

function verdictOn({ refusal, isUnknown }: Creation): Verdict {
  return refusal && isUnknown ? unknown(refusal) : refusedIf(refusal);
}

/** Warns when the namespace of a deployed add-on is created again. */
function volumeChecks({ addons, backups }: CheckedPlan, earlier: string[]): Check[] {
  return addons
    .filter(({ name }) => earlier.includes(name) && !backups?.items.some((item) => item.addon === name))
    .flatMap(({ name, namespace, objectsBefore, objects, provides }): Check[] => {
      const hasData =
        catalogue().some((addon) => addon.name === name && addon.claimValues) ||
        [...objectsBefore, ...objects].some((object) =>
          isDatabase(object)
            ? !at(object, "spec.backup")
            : object.kind === "PersistentVolumeClaim" || at(object, "spec.volumeClaimTemplates"),
        );
      if (!hasData && !provides.includes("storage-class")) return [];
      const listed = backups?.items.some((item) => item.namespace === namespace.name);
      const warning =
        hasData && !listed
          ? `add-on ${name} starts empty: its namespace was lost, and Orrery has no backup of its volumes`
          : `add-on ${name} was lost: its PVCs start empty, except those that are restored from a backup`;
      return [{ when: "beforeCreate", objects: [`Namespace//${namespace.name}`], run: async () => ({ warning }) }];
    });
}

/** Checks the databases to which the setting `databases` of talos-backup applies. */
function databaseChecks(plan: CheckedPlan, earlier: string[], kubeconfig: pulumi.Output<string>): Check[] {
  const settings = bucketOf(plan.config)?.databases;
  if (!settings) return [];
  const store = backupStoreOf(plan);
  const [accessOf, kubeconfigOf] = [store && valueForHook(store), kubeconfigFor(kubeconfig)];
  const stored = new Map(plan.deployed.resources.objects().map((object) => [keyOf(object), object]));
  const judge = async (place: Place, wasDeployed: boolean, step: Step): Promise<Creation> => {
    const [access, config] = await Promise.all([accessOf?.(), kubeconfigOf(step)]);
    // Pulumi adopts a database that exists.
    if (config && (await hasDatabase(place, config))) return {};
    const found = access
      ? await observe(() => generationsOf(plan.facts.name, place, access))
      : { isKnown: false as const, reason: "the stack does not have the secret of the bucket" };
    return creationVerdict(place, settings, found, wasDeployed);
  };
  return plan.addons.flatMap((addon) =>
    [...addon.objectsBefore, ...addon.objects]
      .filter((object) => at(object, "spec.backup.barmanObjectStore.s3Credentials.region.name") === storeSecretName)
      .flatMap((database): Check[] => {
        const place = { namespace: addon.namespace.name, ...database.metadata };
        const key = keyOf(database);
        const isLate = settings.restoreFrom !== undefined && sourceOf(stored.get(key)) !== sourceOf(database);
        return [
          // If Git applies the database, Pulumi still creates its Secret.
          {
            when: "beforeCreate",
            objects: [key, `Secret/${place.namespace}/${storeSecretName}`],
            run: (step) => judge(place, earlier.includes(addon.name), step),
          },
          {
            when: "beforeUpdate",
            objects: [key],
            run: async () => (isLate ? { warning: notRestoredWarning(place, settings) } : {}),
          },
        ];
      }),
  );
}

function isDatabase(object: KubernetesObject): boolean {
  return object.apiVersion === apiVersion && object.kind === "Cluster";
}

function sourceOf(database: unknown): unknown {
  return valueAt(database, ["spec", "externalClusters", 0, "barmanObjectStore", "serverName"]);
}

/** Inputs of other objects can be outputs, which have no text. */
function keyOf(object: unknown): string {
  const parts = ["kind", "metadata.namespace", "metadata.name"].map((path) => at(object, path));
  return parts.map((part) => (typeof part === "string" ? part : "")).join("/");
}

function at(object: unknown, path: string): unknown {
  return valueAt(object, path.split("."));
}
