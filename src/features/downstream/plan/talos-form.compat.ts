/**
 * Keeps the form of machine configuration that deployed downstream clusters request.
 * Talos has two forms of machine configuration: the newer one moves settings into separate documents. Orrery 1.2 and 1.3
 * requested the form of the cluster's Talos version from the bootstrap provider, but sent patches in the older form. That
 * only works with a provider that cannot generate the newer form yet. Correcting the request replaces all machines, so a
 * deployed site keeps it for its current Talos versions, and cannot upgrade the provider meanwhile.
 * Source: github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: api/v1alpha3 (configurations and their
 * templates are immutable); cluster-api-control-plane-provider-talos, v0.5.13: controllers/controlplane.go (compares them).
 */
import type { PlannedAddons } from "../../../addons/addon.ts";
import { bootstrapProvider, providerVersions } from "../../../addons/versions/providers.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import type { DownstreamConfig } from "../../../config/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { BootstrapConfig } from "../../../model/downstream-talos.ts";
import { installerVersion } from "../../../model/downstream-talos.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Delivered, deliveredIn } from "../../../program/read/delivered.ts";
import { hasDocuments, olderForm } from "../../../talos/config/forms/versions.ts";
import { compositionValues } from "../resources/new-machines.ts";

/** The last bootstrap provider that generates the older form of a configuration, whichever form is requested. */
const lastOlderFormProvider = "0.6.12";

/** Returns the form and the patch with the installer of each configuration of machines in the objects. */
export function requestsIn(objects: ReturnType<Delivered>): { talos?: string; installer?: string }[] {
  return objects.flatMap((object) => {
    const path = object.kind === "TalosConfigTemplate" ? ["template", "spec"] : ["controlPlaneConfig", "controlplane"];
    const config = valueAt(object.spec, path) as BootstrapConfig | undefined;
    if (config) return [{ talos: config.talosVersion, installer: config.strategicPatches?.[0] }];
    return Object.values(compositionValues(object).releases) as object[];
  });
}

/** Returns the Talos versions for which objects ask for the newer form; undefined if no object configures machines. */
export function formsIn(objects: ReturnType<Delivered>): string[] | undefined {
  const requests = requestsIn(objects);
  if (requests.length === 0) return undefined;
  return requests.flatMap(({ talos = "", installer }) => (hasDocuments(talos) && installerVersion(installer)) || []);
}

/**
 * Returns the Talos versions that may be deployed with a request for the newer form. Objects from Git are not in the
 * state, so the output `keptForms` lists their versions. If Orrery 1.3 or earlier wrote the outputs, all deployed Talos
 * versions count.
 */
export function deployedForms(deployed: Deployed | undefined): string[] {
  const objects = deliveredIn(deployed)();
  const { downstream, clusterApiProviders } = deployed?.outputs?.() ?? {};
  const output = downstream as { keptForms?: string[] } | undefined;
  const found = formsIn(objects);
  if (found || !output || output.keptForms || clusterApiProviders)
    return [...(found ?? []), ...(output?.keptForms ?? [])];
  // A tag of each VM template begins with its Talos version.
  return [deployed?.release?.talos ?? [], ...objects.map(({ tags = [] }) => tags as string[])].flat();
}

/**
 * Returns the Talos versions that keep the newer form; undefined if none of them has one.
 * @param versions that downstream clusters can have
 */
export function keptForms(
  { talosForm }: DownstreamConfig,
  versions: string[],
  before: () => string[],
): string[] | undefined {
  const newer = [...new Set(versions)].filter(hasDocuments).sort();
  if (newer.length === 0) return undefined;
  if (talosForm) return talosForm === "release" ? newer : [];
  const deployed = before().map((version) => version.split("-")[0]);
  return newer.filter((version) => deployed.includes(version.split("-")[0]));
}

export function formFindings(
  { talosForm }: DownstreamConfig,
  addons: PlannedAddons,
  kept: string[] = [],
): { problems: Problem[]; warnings: string[] } {
  if (kept.length === 0) return { problems: [], warnings: [] };
  const version = providerVersions(addons)[bootstrapProvider] ?? lastOlderFormProvider;
  const subject = `new downstream machines with Talos ${kept.join(", ")}`;
  const setting = `set downstream.talosForm to ${olderForm}, which replaces all their machines`;
  const hint = talosForm ? setting : `upgrade Talos in these clusters, or ${setting}`;
  const problems = problemIf(compareVersions(version, lastOlderFormProvider) > 0, {
    path: "release",
    message: `has ${bootstrapProvider} ${version}, with which ${subject} would not start`,
    hint: `set charts.${bootstrapProvider} to ${lastOlderFormProvider} in the release; to get a newer one, first ${hint}`,
  });
  const warning = `${subject} only start with ${bootstrapProvider} up to ${lastOlderFormProvider}; before you update that provider, ${hint}`;
  return { problems, warnings: talosForm ? [] : [warning] };
}
