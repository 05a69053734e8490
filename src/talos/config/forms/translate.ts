/**
 * Translates patches to the form of the cluster's machine configuration: the older v1alpha1 keys, or the separate
 * documents of Talos 1.14. Talos rejects a section that uses both, so a whole section changes its form if a patch needs
 * a setting that only the other form has.
 */
import { isDeletion, listAt, type Plain, settingAt } from "../patches/stack-patches.ts";
import { controlPlaneRole, schedulingKey } from "./fold.ts";
import { deletion, documentOf, isEmpty, put, take } from "./paths.ts";
import { kindOf, nodeKind, type Section, sectionOf, sections } from "./sections.ts";
import { defaultSections, unfolded } from "./unfold.ts";
import { documentForm, hasDocuments, olderForm } from "./versions.ts";

interface Target {
  role: "controlplane" | "worker";
  /** Version whose form the cluster has. */
  format: string;
  /** Returns the documents that Talos generates for a form without any patch. */
  plain: (format: string) => Plain[];
}

/** Returns the patches to pass to Talos. @param given patches that `withOlderKeys` has converted to the older keys */
export function translated(given: readonly Plain[], target: Target): Plain[] {
  const { role, format } = target;
  const patches = hasDocuments(format) ? withDiscoveryDocument(given) : given;
  const generated = hasDocuments(format) ? defaultSections : [];
  const leftOver = patches.flatMap((patch) => unfolded(patch).filter(({ kind }) => kind === undefined));
  const wanted = sections.filter((section) => {
    if (section.isFixed || (section.isOfControlPlanes && role === "worker")) return generated.includes(section);
    if (patches.some((patch) => needsDocuments(patch, section))) return true;
    return generated.includes(section) && !leftOver.some((patch) => hasOlderKey(patch, section));
  });
  if (wanted.length + generated.length === 0) return [...patches];
  const namesOf = (kind: string) => [
    ...new Set([
      ...target.plain(documentForm).flatMap((document) => (document.kind === kind ? [document.name] : [])),
      ...patches.flatMap((patch) => listAt(patch, kindOf(kind)?.list ?? "").map(({ name }) => name)),
    ]),
  ];
  const hasNode = wanted.some(({ kinds }) => nodeKind in kinds);
  const [first, last] = hasNode && role === "controlplane" ? rolePatches(patches) : [[], []];
  const written = patches.flatMap((patch): Plain[] => {
    if (patch.kind !== undefined) return [patch];
    const main = structuredClone(patch);
    if (hasNode) take(main, schedulingKey);
    if (role === "worker") removeIdle(main, wanted);
    return isEmpty(main) ? [] : unfolded(main, wanted, namesOf);
  });
  return [
    ...generated.filter((section) => !wanted.includes(section)).flatMap((section) => toOlderKeys(section, target)),
    ...wanted.filter((section) => !generated.includes(section)).flatMap((section) => toDocuments(section, target)),
    ...first,
    ...written,
    ...last,
  ];
}

/**
 * Replaces `cluster.discovery` with a `DiscoveryServiceConfig`, if the patches only use the discovery service. The
 * older key would need `cluster.id`, which the newer form has moved to a document.
 */
function withDiscoveryDocument(patches: readonly Plain[]): readonly Plain[] {
  const last = (key: string) => patches.flatMap((patch) => settingAt(patch, `cluster.discovery${key}`) ?? []).at(-1);
  const hasOnlyService =
    last(".enabled") !== false &&
    last(".registries.service.disabled") !== true &&
    last(".registries.kubernetes.disabled") !== false;
  const hasDeletion = patches.some((patch) =>
    JSON.stringify(settingAt(patch, "cluster.discovery"))?.includes("$patch"),
  );
  if (last("") === undefined || !hasOnlyService || hasDeletion) return patches;
  const endpoint = last(".registries.service.endpoint");
  const others = patches.map((patch) => structuredClone(patch));
  for (const patch of others) take(patch, "cluster.discovery");
  return [...others, ...(endpoint ? [{ ...documentOf("DiscoveryServiceConfig", "default"), endpoint }] : [])];
}

function needsDocuments(patch: Plain, section: Section): boolean {
  if (patch.kind !== undefined) return sectionOf(patch.kind) === section;
  return Object.values(section.kinds)
    .flatMap(({ fields = [] }) => fields)
    .some(([, path, codec]) => codec?.fitsOlder?.(settingAt(patch, path)) === false);
}

function hasOlderKey(patch: Plain, { olderKeys }: Section): boolean {
  return olderKeys.some((path) => settingAt(patch, path) !== undefined);
}

/** Removes the settings of control planes, which a worker ignores as older keys and rejects as documents. */
function removeIdle(main: Plain, wanted: readonly Section[]): void {
  for (const { olderKeys, isOfControlPlanes, kinds } of wanted) {
    for (const path of isOfControlPlanes ? olderKeys : []) take(main, path);
    if ("KubeFlannelCNIConfig" in kinds) take(main, "cluster.network.cni");
  }
}

/** Returns patches that replace the generated documents of a section with the defaults of the older form. */
function toOlderKeys(section: Section, { plain }: Target): Plain[] {
  const deleted = (kind: unknown, name?: unknown) => ({ ...documentOf(String(kind), name), ...deletion });
  if (section.olderDefaults) return [...Object.keys(section.kinds).map((kind) => deleted(kind)), section.olderDefaults];
  const [defaults, main]: [Plain | undefined, Plain] = [plain(olderForm).find(({ kind }) => !kind), {}];
  for (const path of section.olderKeys) {
    if (settingAt(defaults, path) !== undefined) put(main, path, settingAt(defaults, path));
  }
  return [
    ...documentsIn(plain(documentForm), section).map(({ kind, name }) => deleted(kind, name)),
    ...(isEmpty(main) ? [] : [main]),
  ];
}

/** Returns patches that replace the generated keys of a section with the default documents. */
function toDocuments(section: Section, { plain, format }: Target): Plain[] {
  const [generated, main]: [Plain | undefined, Plain] = [plain(format).find(({ kind }) => !kind), {}];
  for (const path of section.olderKeys) if (settingAt(generated, path) !== undefined) put(main, path, { ...deletion });
  return [...(isEmpty(main) ? [] : [main]), ...documentsIn(plain(documentForm), section)];
}

function documentsIn(documents: Plain[], section: Section): Plain[] {
  return documents.filter(({ kind }) => sectionOf(kind) === section);
}

/** Returns the patches before and after all others that give a control plane the label and taint of the older form. */
function rolePatches(patches: readonly Plain[]): [Plain[], Plain[]] {
  const valuesOf = (path: string | string[]) => patches.flatMap((patch) => settingAt(patch, path) ?? []);
  const isScheduled = valuesOf(schedulingKey).at(-1) === true;
  const isRemoved = (path: string) => valuesOf(path).some(isDeletion);
  const hasOwnTaint = valuesOf(["machine", "nodeTaints", controlPlaneRole]).length > 0;
  const patch = (key: string, value: unknown) => ({ ...documentOf(nodeKind), [key]: { [controlPlaneRole]: value } });
  const hasNoLabel =
    isRemoved("machine.nodeLabels") || valuesOf(["machine", "nodeLabels", controlPlaneRole]).length > 0;
  return [
    isScheduled ? [patch("taints", { ...deletion })] : [],
    [
      ...(hasNoLabel ? [patch("labels", "")] : []),
      ...(!isScheduled && !hasOwnTaint && isRemoved("machine.nodeTaints") ? [patch("taints", "NoSchedule")] : []),
    ],
  ];
}
