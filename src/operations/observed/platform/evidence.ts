/** Reads why one object is not ready, with at most three requests, however many pods it has. */
import { leavesOf } from "../../../config/leaf-values.ts";
import { redactor } from "../../../config/redaction.ts";
import { endsWithSecretName } from "../../../config/secret-names.ts";
import { messageOf } from "../../../model/message.ts";
import { type Kubectl, readObject } from "../../clients/kubectl.ts";
import type { DataObject, Selector } from "../../clients/objects.ts";
import { conditionOf } from "./conditions.ts";
import { readPage } from "./lists.ts";
import type { Member } from "./members.ts";
import { crashOf } from "./pod-reasons.ts";
import { downNodes, isPod, isWorkload, unreadyOf } from "./readiness.ts";
import type { Evidence, SeenContainer, SeenEvent, SeenObject, SeenPod } from "./types.ts";

const logBytes = 32_768;

/** Minimum length of a Secret's value to be hidden. Shorter ones, such as `true` or a port, occur in every log. */
const shortestSecret = 6;

/** Reads the pods, events or log that explain an unready object. @param objects all listed objects of the cluster */
export async function readEvidence(
  kubectl: Kubectl,
  { object, isPlatform }: Member,
  objects: readonly SeenObject[],
): Promise<Evidence> {
  const evidence: Evidence = {};
  try {
    const pods = await unreadyPods(kubectl, object, objects);
    const [pod] = pods;
    const claim = pod && unboundClaim(pod, objects);
    Object.assign(evidence, { pod, claim, nodes: pods.map(({ spec }) => spec.nodeName ?? "") });
    const crash = pod && crashOf(pod);
    if (!crash) {
      const events = await readEvents(kubectl, claim ?? pod ?? object);
      evidence.events = pod ? await withSafeOutput(kubectl, pod, events, isPlatform) : events;
    } else if (isPlatform) {
      // Only read the logs of add-ons and system pods, because those of the user's applications are private.
      evidence.log = await readLog(kubectl, pod, crash);
    }
  } catch (error) {
    evidence.failure = messageOf(error);
  }
  return evidence;
}

/**
 * Returns the pods that are not ready, with the most informative one first: the newest pod on a working node. Failed
 * and terminating pods come last, because they are usually leftovers.
 */
async function unreadyPods(kubectl: Kubectl, object: SeenObject, objects: readonly SeenObject[]): Promise<SeenPod[]> {
  if (isPod(object)) return [object as SeenPod];
  const labelSelector = isWorkload(object) || object.kind === "Job" ? selectorText(object.spec?.selector) : "";
  if (!labelSelector) return [];
  const path = `/api/v1/namespaces/${object.metadata.namespace}/pods`;
  const { items } = await readPage<SeenPod>(kubectl, path, { labelSelector });
  // Any pod can tell `downNodes` whether the workload uses the host's network.
  const down = downNodes(objects, items[0]);
  const rank = ({ metadata, spec, status }: SeenPod): number =>
    [down.has(spec.nodeName ?? ""), Boolean(metadata.deletionTimestamp), status?.phase === "Failed"].lastIndexOf(true);
  const created = ({ metadata }: SeenPod): string => metadata.creationTimestamp ?? "";
  return items
    .filter((pod) => pod.status?.phase !== "Succeeded" && !conditionOf(pod, "Ready", "True"))
    .sort((a, b) => rank(a) - rank(b) || created(b).localeCompare(created(a)));
}

function selectorText({ matchLabels = {}, matchExpressions = [] }: Selector = {}): string {
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator.endsWith("In")) return `${key} ${operator.toLowerCase()} (${values.join(",")})`;
    return operator === "Exists" ? key : `!${key}`;
  });
  return [...Object.entries(matchLabels).map((pair) => pair.join("=")), ...expressions].join(",");
}

function unboundClaim(pod: SeenPod, objects: readonly SeenObject[]): SeenObject | undefined {
  const names = (pod.spec.volumes ?? []).map((volume) => volume.persistentVolumeClaim?.claimName);
  return objects
    .filter(({ kind, metadata }) => kind === "PersistentVolumeClaim" && metadata.namespace === pod.metadata.namespace)
    .find((claim) => names.includes(claim.metadata.name) && unreadyOf(claim));
}

type TimedEvent = SeenEvent & { lastTimestamp?: string; eventTime?: string; series?: { lastObservedTime?: string } };

async function readEvents(kubectl: Kubectl, { metadata }: Pick<SeenObject, "metadata">): Promise<SeenEvent[]> {
  const { namespace, name, uid } = metadata;
  // Also filter by UID, because events outlive their object, and a new object can have the same name.
  const fieldSelector = `involvedObject.name=${name}${uid ? `,involvedObject.uid=${uid}` : ""}`;
  const { items } = await readPage<TimedEvent>(kubectl, `/api/v1/namespaces/${namespace}/events`, { fieldSelector });
  const timeOf = (event: TimedEvent): string =>
    event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? "";
  return items
    .sort((a, b) => timeOf(a).localeCompare(timeOf(b)))
    .reverse()
    .map(({ type, reason, message }) => ({ type, reason, message }));
}

/**
 * Cleans the events of probes and lifecycle hooks, which quote command output that is as private as a log. With
 * `isShown`, only secrets are hidden. Otherwise, the output is cut off.
 */
async function withSafeOutput(
  kubectl: Kubectl,
  pod: SeenPod,
  events: SeenEvent[],
  isShown: boolean,
): Promise<SeenEvent[]> {
  const hasOutput = ({ reason = "" }: SeenEvent): boolean => /^(Unhealthy|ProbeWarning|Failed\w+Hook)$/.test(reason);
  if (!events.some(hasOutput)) return events;
  const clean = isShown ? redactor(await readSecrets(kubectl, pod)) : (text: string) => /^[\w ]*/.exec(text)?.[0];
  return events.map((event) => (hasOutput(event) ? { ...event, message: clean(event.message ?? "") } : event));
}

/** Returns the end of a log without the values of the pod's Secrets. @throws Error if those cannot be read */
async function readLog(kubectl: Kubectl, pod: SeenPod, { name, state }: SeenContainer): Promise<string> {
  // Until the container starts again, its current log is that of the crash.
  const previous = !state?.terminated && !state?.waiting;
  const path = `/api/v1/namespaces/${pod.metadata.namespace}/pods/${pod.metadata.name}/log`;
  const [text, secrets] = await Promise.all([
    kubectl("get", "--raw", `${path}?container=${name}&previous=${previous}&tailLines=20&limitBytes=${logBytes}`),
    readSecrets(kubectl, pod),
  ]);
  // Drop the last line of a truncated log. It can end in a part of a secret, which would not be recognized.
  return redactor(secrets)(Buffer.byteLength(text) < logBytes ? text : text.slice(0, text.lastIndexOf("\n") + 1));
}

/** Returns the values of the Secrets that a pod uses. */
export async function readSecrets(kubectl: Kubectl, { metadata, spec }: SeenPod): Promise<string[]> {
  const references = leavesOf(spec).filter(({ path }) => /\.secret(Name|(KeyRef|Ref)?\.name)$/.test(path.join(".")));
  const names = [...new Set(references.map(({ leaf }) => `${leaf}`))].filter((name) => /^\w[\w.-]*$/.test(name));
  // A chart can also write a password directly into a variable.
  const inline = [...(spec.initContainers ?? []), ...(spec.containers ?? [])]
    .flatMap(({ env = [] }) => env)
    .flatMap(({ name, value = "" }) => (endsWithSecretName(name) && value.length >= shortestSecret ? value : []));
  if (names.length === 0) return inline;
  const place = ["secrets", ...names, `--namespace=${metadata.namespace}`];
  const found = await readObject<DataObject & { items?: DataObject[] }>(kubectl, ...place);
  return (found?.items ?? [found])
    .flatMap((secret) => Object.values(secret?.data ?? {}))
    .map((value) => Buffer.from(value, "base64").toString())
    .filter(({ length }) => length >= shortestSecret)
    .concat(inline);
}
