/**
 * Reads the objects of a cluster, from which the health of its add-ons (the "platform") is judged. Pods are only read
 * for a limited number of workloads that are not ready.
 */

import { cli } from "../../../config/command-name.ts";
import { clusterTimeMs } from "../../../model/cluster-time.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import { deployedReleaseNames, unfinishedReleases } from "../../clients/helm-storage.ts";
import { type Kubectl, listObjects } from "../../clients/kubectl.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { judgePlatform } from "./causes.ts";
import { certificateProblem, isCertificate, issuanceTypes } from "./certificates.ts";
import { hasLostDns } from "./cluster-dns.ts";
import { deliveryStatus } from "./delivery-status.ts";
import { readDnsFaults } from "./dns-sync.ts";
import { readEvidence } from "./evidence.ts";
import { needsRecord } from "./findings.ts";
import { foreignText } from "./foreign-text.ts";
import {
  builtInKinds,
  checksSyncs,
  customTypesOf,
  hasOnlyStatus,
  listBuiltIn,
  listControlPlane,
  listCustom,
} from "./lists.ts";
import { type Member, membersOf } from "./members.ts";
import { containerReason } from "./pod-reasons.ts";
import { downNodes, labelOf, unreadyOf } from "./readiness.ts";
import type { ExpectedPlatform, PlatformHealth, SeenObject, SeenPlatform } from "./types.ts";

/**
 * Limits for the unready objects whose pods, events and logs are read. The rest are only reported with their status.
 */
const examined = { platform: 16, applications: 3, atOnce: 4 };

/**
 * Reads and judges a cluster. Never throws: after a failed request, the state is "unknown".
 * @param secrets returns values that the result must not contain; only called if there is something to report
 */
export async function observePlatform(
  kubectl: Kubectl,
  expected: ExpectedPlatform,
  secrets: () => Promise<readonly string[]> = async () => [],
): Promise<PlatformHealth> {
  try {
    const seen = await readPlatform(kubectl, expected);
    const faults = checksSyncs(expected) ? await readDnsFaults(kubectl, membersOf(expected, seen.objects)) : [];
    const health = judgePlatform(expected, seen, faults);
    if (health.causes.length + health.applications.length === 0) return health;
    return judgePlatform(expected, seen, faults, await secrets());
  } catch (error) {
    return unknownPlatform(expected, messageOf(error));
  }
}

/** Like {@link observePlatform}. @param kubeconfig text of the file */
export function observePlatformWith(
  kubeconfig: KubeconfigText,
  expected: ExpectedPlatform,
  secrets: () => Promise<readonly string[]>,
): Promise<PlatformHealth> {
  return observePlatform(LiveCluster.at(kubeconfig).kubectl, expected, secrets);
}

export function unknownPlatform({ addons }: ExpectedPlatform, failure: string): PlatformHealth {
  const reason = `cannot read the add-ons: ${foreignText().line(failure)}`;
  const next = `check the access with \`${cli("kubectl")} get deployments --all-namespaces\``;
  return {
    state: "unknown",
    addons: addons.map(({ name }) => ({ name, state: "unknown", reason })),
    causes: [{ object: "Kubernetes", reason, next, state: "unknown", addons: [] }],
    applications: [],
  };
}

/**
 * Reads the objects of a cluster. The result contains untrusted text, and must pass through {@link judgePlatform}
 * before it is printed.
 * @throws Error if a list fails
 */
async function readPlatform(kubectl: Kubectl, expected: ExpectedPlatform): Promise<SeenPlatform> {
  const { addons, isInstalling, withCharts } = expected;
  const kinds = Object.keys(builtInKinds).filter((kind) => isInstalling || kind !== "Service");
  const builtInLists = Promise.all(kinds.map((kind) => listBuiltIn(kubectl, kind, expected.hasSharedLists)));
  const customTypes = addons.flatMap((addon) => customTypesOf(addon, expected));
  const [lists, custom, pods, services, unfinished] = await Promise.all([
    builtInLists,
    // Continue if this list fails. An add-on's conversion webhook may be down, and the workloads then show why.
    listCustom(kubectl, customTypes, builtInLists),
    expected.withControlPlane ? listControlPlane(kubectl) : [],
    withCharts ? listObjects<SeenObject>(kubectl, "apiservices.apiregistration.k8s.io") : [],
    withCharts && !isInstalling && addons.some(({ delivery }) => deliveryStatus(delivery).isByPulumi)
      ? unfinishedReleases(kubectl)
      : undefined,
  ]);
  const builtIn = lists.flat();
  const silent = new Set([...downNodes(builtIn), ...(expected.absentNodes ?? [])]);
  const broken = pods.filter((pod) => !silent.has(pod.spec.nodeName ?? "") && containerReason(pod, []));
  const seen: SeenPlatform = {
    objects: [...broken, ...builtIn, ...services, ...custom.objects],
    customFailures: custom.failures,
    hasLostDns: expected.withControlPlane && (await hasLostDns(kubectl, expected, builtIn)),
    unfinished,
    evidence: {},
    nowMs: clusterTimeMs(),
  };
  const members = membersOf(expected, seen.objects);
  await mapConcurrently(suspectsOf(members), examined.atOnce, async (each) => {
    seen.evidence[labelOf(each.object)] = await readEvidence(kubectl, each, seen.objects);
  });
  if (
    checksSyncs(expected) &&
    members.some(({ object }) => isCertificate(object) && certificateProblem(object, seen.nowMs))
  )
    seen.issuance = await listCustom(kubectl, issuanceTypes);
  const byAddon = Map.groupBy(members, ({ addon }) => addon);
  const hasUnseen = addons.some((addon) => needsRecord(addon, byAddon.get(addon)?.map(({ object }) => object) ?? []));
  if (hasUnseen && !isInstalling) seen.releases = await deployedReleaseNames(kubectl);
  return seen;
}

/**
 * Selects the unready objects to examine. Takes one of each add-on first, so a large add-on does not hide the others.
 */
function suspectsOf(members: readonly Member[]): Member[] {
  const unready = members.filter(({ object }) => !hasOnlyStatus(object) && unreadyOf(object));
  const own = unready.filter(({ isPlatform }) => isPlatform);
  const firsts = own.filter(({ addon }, index) => index === 0 || addon !== own[index - 1]?.addon);
  return [
    ...[...new Set([...firsts, ...own])].slice(0, examined.platform),
    ...unready.filter(({ isPlatform }) => !isPlatform).slice(0, examined.applications),
  ];
}
