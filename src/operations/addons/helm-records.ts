/**
 * Helm's release records: Secrets in the release's namespace, one per revision. When an add-on moves to another
 * delivery (the tool that installs it, such as Pulumi or Flux), they determine what uninstalling the old release
 * deletes.
 * Source: github.com/helm/helm v3.18.6: pkg/action/uninstall.go (if the newest revision is marked as uninstalled, only
 * the records are deleted); v3.20.2, pkg/action/upgrade.go (`prepareUpgrade`
 * accepts a newest record that failed); github.com/pulumi/pulumi-kubernetes v4.32.0, provider/pkg/version/version.go
 * (user agent `pulumi-kubernetes/...`; the API server names the field manager after it).
 */

import { cli, needsRealCluster, orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { failedWith } from "../clients/errors.ts";
import {
  decodeRecord,
  encodeRecord,
  type HelmRecord,
  readRecords,
  recordPrefix,
  selectorOf,
} from "../clients/helm-storage.ts";
import { fieldManager, type Kubectl } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { mergeInto, sendObject } from "../clients/write-objects.ts";

export interface ReleasePlace {
  kubeconfig: KubeconfigText;
  namespace: string;
  name: string;
}

export function placeOfRelease(inputs: unknown, kubeconfig: KubeconfigText): ReleasePlace {
  const { name, namespace } = inputs as { name: string; namespace: string };
  return { kubeconfig, namespace, name };
}

/** Value of the label `owner` for records that are temporarily hidden from Helm. */
const hiddenOwner = "orrery";

/** Label of the placeholder record that marks a release as uninstalled while its add-on moves. */
const placeholderLabel = "orrery/stand-in";

/** Attempts to find a free revision number while other tools also write records. */
const attempts = 5;

type Work = (kubectl: Kubectl) => Promise<void>;

/** @param purpose for the error message: `upgrade` */
function withRelease({ kubeconfig, namespace, name }: ReleasePlace, purpose: string, work: Work): Promise<void> {
  return explained(`cannot ${purpose} the Helm release ${namespace}/${name}`, work(LiveCluster.at(kubeconfig).kubectl));
}

/** Deletes a release's records, but not its objects. @param before runs first if there are records */
export async function removeRecords(place: ReleasePlace, before?: () => Promise<void>): Promise<void> {
  await withRelease(place, "delete the records of", async (kubectl) => {
    const where = ["--namespace", place.namespace, "--selector", selectorOf({ release: place })];
    if ((await kubectl("get", "secrets", ...where, "--output", "name")).trim() === "") return;
    await before?.();
    await kubectl("delete", "secrets", ...where);
  });
}

/**
 * Adds a record with the status "uninstalled", so that the next uninstallation of a release deletes nothing from the
 * cluster.
 * @param keep hides the other records for a new owner that needs them; Helm would delete them otherwise. Call {@link
 * restoreRecords} after the uninstallation
 * @throws Error with the output of kubectl
 */
export async function protectFromUninstall(place: ReleasePlace, keep: boolean): Promise<void> {
  await withRelease(place, "prepare the move of", async (kubectl) => {
    for (let attempt = 1, taken = 0; ; attempt += 1) {
      const records = await readRecords(kubectl, { release: place });
      // An interrupted run has already created the placeholder.
      if (records.some(({ metadata }) => metadata.labels[placeholderLabel] !== undefined)) return;
      if (keep) await relabel(kubectl, place.namespace, records, hiddenOwner);
      const revision = 1 + Math.max(taken, ...records.map(({ metadata }) => Number(metadata.labels.version)));
      try {
        await sendObject(kubectl, "create", uninstalledRecord(place, revision));
        return;
      } catch (error) {
        // The new owner has just written a record with this name, or an interrupted run has hidden one. Try the next
        // number.
        if (attempt === attempts || !failedWith(error, "existing-object")) throw error;
        taken = revision;
      }
    }
  });
}

/** Restores the records that {@link protectFromUninstall} has hidden. @throws Error with the output of kubectl */
export async function restoreRecords(place: ReleasePlace): Promise<void> {
  await withRelease(place, "restore the records of", async (kubectl) => {
    await relabel(kubectl, place.namespace, await readRecords(kubectl, { release: place, owner: hiddenOwner }), "helm");
  });
}

/**
 * Reverts {@link protectFromUninstall} after an interrupted run, if the add-on does not move after all: Helm would
 * otherwise refuse to upgrade the release, and an uninstallation would delete nothing.
 * @throws Error with the output of kubectl
 */
export async function revertProtection(place: ReleasePlace): Promise<void> {
  await restoreRecords(place);
  const selected = `${selectorOf({ release: place })},${placeholderLabel}`;
  await withRelease(place, "revert the move of", async (kubectl) => {
    const records = await readRecords(kubectl, { release: place });
    const added = records.filter(({ metadata }) => placeholderLabel in metadata.labels);
    // Keep the placeholder if it is the only record, because Helm refuses to uninstall a release without records.
    if (added.length === 0 || added.length === records.length) return;
    await kubectl("delete", "secrets", "--namespace", place.namespace, "--selector", selected);
  });
}

/**
 * Checks that Helm still has a release.
 * @throws Error with the next step if a user has uninstalled the release or deleted its records, so that Helm would
 * fail
 */
export async function requireRelease(place: ReleasePlace, purpose: "upgrade" | "uninstall"): Promise<void> {
  await withRelease(place, purpose, async (kubectl) => {
    const newest = (await readRecords(kubectl, { release: place }))[0]?.metadata.labels;
    const refresh = `\`${orrery(`up ${hintedStack()} --refresh`)}\``;
    if (!newest) throw new Error(`it was uninstalled, or its records were deleted; run ${refresh}`);
    if (purpose === "uninstall" || !newest.status?.startsWith("uninstall")) return;
    const remove = `${cli("kubectl")} delete secrets --namespace ${place.namespace} --selector ${selectorOf({ release: place })}`;
    throw new Error(`it was uninstalled; delete its history with \`${remove}\`, then run ${refresh}`);
  });
}

async function relabel(kubectl: Kubectl, namespace: string, records: HelmRecord[], owner: string): Promise<void> {
  if (records.length === 0) return;
  const names = records.map(({ metadata }) => metadata.name);
  const how = ["--overwrite", "--namespace", namespace, fieldManager];
  await kubectl("label", "secrets", ...names, `owner=${owner}`, ...how);
}

function uninstalledRecord({ namespace, name }: ReleasePlace, revision: number): Record<string, unknown> {
  const content = { name, namespace, version: revision, info: { status: "uninstalled" }, chart: { metadata: {} } };
  return {
    apiVersion: "v1",
    kind: "Secret",
    type: "helm.sh/release.v1",
    metadata: {
      name: `${recordPrefix}${name}.v${revision}`,
      namespace,
      labels: { owner: "helm", name, status: "uninstalled", version: String(revision), [placeholderLabel]: "true" },
    },
    data: encodeRecord(content),
  };
}

/** Field manager of records that the Kubernetes provider writes. */
const provider = "pulumi-kubernetes";

/** Age at which an operation of another tool counts as interrupted. Helm gives up after five minutes by default. */
const abandonedMs = 3_600_000;

/**
 * Marks interrupted operations on a release as failed, as Helm does when an operation fails. Their record stays
 * pending, and Helm refuses every later upgrade: `another operation (install/upgrade/rollback) is in progress`. Only
 * one run at a time works on a stack, so a pending operation of Pulumi's Kubernetes provider cannot still be running.
 * @throws Error if another tool is working on the release, or with kubectl's message
 */
export async function endInterrupted(place: ReleasePlace): Promise<void> {
  const { namespace, name } = place;
  await withRelease(place, "upgrade", async (kubectl) => {
    const except = ["deployed", "superseded"] as const;
    const records = await readRecords(kubectl, { release: place, except, hasManagers: true });
    if (records.some(({ metadata }) => placeholderLabel in metadata.labels)) await revertProtection(place);
    for (const record of records.filter(({ metadata }) => metadata.labels.status.startsWith("pending-"))) {
      const { metadata } = record;
      if (!isInterrupted(record)) {
        throw new Error(
          `another tool has been working on revision ${metadata.labels.version} since ${metadata.creationTimestamp}; wait until it has finished, or stop it and run: ${needsRealCluster(`helm rollback ${name} --namespace ${namespace}`)}`,
        );
      }
      await mergeInto(kubectl, ["secrets", metadata.name, "--namespace", namespace], failed(record));
    }
  });
}

function isInterrupted({ metadata }: HelmRecord): boolean {
  if (metadata.managedFields?.some(({ manager }) => manager === provider)) return true;
  return Date.now() - Date.parse(metadata.creationTimestamp) > abandonedMs;
}

/** Returns the change that marks a record as failed. The API refuses it if the record has changed in the meantime. */
function failed(record: HelmRecord): Record<string, unknown> {
  const content = decodeRecord(record);
  Object.assign(content.info, { status: "failed", description: "interrupted" });
  return {
    metadata: { resourceVersion: record.metadata.resourceVersion, labels: { status: "failed" } },
    data: encodeRecord(content),
  };
}
