/**
 * Asks the API server whether Pod Security admits the pods of a chart. The dry run of a workload only warns, and Talos
 * warns at `restricted` in every namespace. The dry run of a pod fails at the level that is enforced.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { listObjects } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { send } from "./dry-run.ts";
import { isBuiltIn, titleOf } from "./manifest.ts";

const levelLabel = "pod-security.kubernetes.io/enforce";

/** The workloads whose pods the cluster rejects, and what could not be checked. These texts can contain secrets. */
interface PodAnswers {
  forbidden: { workload: KubernetesObject; reason: string }[];
  unchecked: string[];
}

/**
 * Asks the cluster whether it would admit the pods of these workloads.
 * @param planned the Namespace objects that the run applies
 * @throws Error with the output of kubectl
 */
export async function tryPods(
  kubeconfig: KubeconfigText,
  objects: readonly KubernetesObject[],
  planned: readonly KubernetesObject[],
): Promise<PodAnswers> {
  const answers: PodAnswers = { forbidden: [], unchecked: [] };
  const workloads = objects.filter(
    (each) => templateOf(each) && levelIn(planned, each.metadata.namespace) !== "privileged",
  );
  if (workloads.length === 0) return answers;
  const { kubectl } = LiveCluster.at(kubeconfig);
  const live = await explained("cannot list the namespaces", listObjects<KubernetesObject>(kubectl, "namespaces"));
  for (const [own = "", group] of Map.groupBy(workloads, ({ metadata }) => metadata.namespace)) {
    const level = levelIn(planned, own);
    // If a namespace doesn't have its planned level yet, the dry run uses another namespace with that level.
    const names = live.map(({ metadata }) => metadata.name);
    const fitting = names.filter((name) => (level ? levelIn(live, name) === level : name === own));
    const namespace = fitting.includes(own) ? own : fitting[0];
    // If no namespace enforces `restricted`, read the warnings in `default` instead. They don't name their pod.
    const readsWarnings = !namespace && level === "restricted";
    for (const some of readsWarnings ? group.map((each) => [each]) : [group]) {
      const pods = some.map((each, index) => podOf(each, `orrery-dry-run-${index}`, namespace ?? "default"));
      const { found, errors, warnings } = await send(
        kubeconfig,
        pods,
        "create",
        "--dry-run=server",
        "--validate=false",
      );
      for (const [index, workload] of some.entries()) {
        const pod = pods[index] as KubernetesObject;
        const error = errors.find((line) => line.includes(`"${pod.metadata.name}"`));
        const text = error ?? (readsWarnings ? warnings.join("\n") : "");
        const [reason, violated] = /PodSecurity "(\w+):.*/.exec(text) ?? [];
        if (reason && (violated === "baseline" || level !== "baseline")) answers.forbidden.push({ workload, reason });
        // Quotas and validating webhooks only see a pod that Pod Security has admitted, so their errors count as a
        // pass.
        else if (!found(pod) && errors.length > 0 && !/quota|denied/.test(error ?? errors.join()))
          answers.unchecked.push(`Pod Security is unknown for ${titleOf(workload)}: ${error ?? errors[0]}`);
      }
    }
  }
  return answers;
}

function levelIn(namespaces: readonly KubernetesObject[], name: string | undefined): string | undefined {
  return namespaces.findLast(({ metadata }) => metadata.name === name)?.metadata.labels?.[levelLabel];
}

function templateOf(object: KubernetesObject): unknown {
  if (!isBuiltIn(object) || valueAt(object.spec, ["replicas"]) === 0) return undefined;
  return valueAt(object.spec, ["template"]) ?? valueAt(object.spec, ["jobTemplate", "spec", "template"]);
}

/** Omits the service account and the priority class, which the chart may not have created yet. */
function podOf(workload: KubernetesObject, name: string, namespace: string): KubernetesObject {
  const { metadata, spec } = templateOf(workload) as { metadata?: object; spec?: { volumes?: { name: string }[] } };
  const templates = (valueAt(workload.spec, ["volumeClaimTemplates"]) ?? []) as KubernetesObject[];
  const claims = templates.map(({ metadata: { name } }) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const volumes = [
    ...(spec?.volumes ?? []).filter((each) => !claims.some(({ name }) => name === each.name)),
    ...claims,
  ];
  const omitted = { serviceAccount: null, serviceAccountName: null, priority: null, priorityClassName: null };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name, namespace },
    spec: { ...spec, ...omitted, volumes },
  };
}
