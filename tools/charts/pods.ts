/**
 * Compares the workloads of a chart with the data in its catalogue entry: names, pod security level and disruption
 * budgets. Source: https://kubernetes.io/docs/concepts/security/pod-security-standards/: rules of each level.
 */
import type { PodSecurity, Workload } from "../../src/addons/addon.ts";
import type { Bag } from "../../src/addons/charts/chart-files.ts";

/** Data of a catalogue entry about the pods of its chart. */
export interface PodFacts {
  namespace: string;
  /** Absent if another object sets the level of the namespace. */
  podSecurity?: PodSecurity | undefined;
  workloads: readonly Workload[];
}

export function podProblems(objects: readonly Bag[], { namespace, podSecurity, workloads }: PodFacts): string[] {
  const running = objects.filter(({ kind }) => runs.test(String(kind)));
  const names = new Set(running.map(nameOf));
  return [
    ...workloads
      .map(({ kind, name }) => `${kind} ${name}`)
      .filter((name) => !names.has(name))
      .map((name) => `the entry lists workload ${name}, which the chart does not contain`),
    ...(podSecurity === undefined || podSecurity === "privileged"
      ? []
      : running
          .filter(({ metadata }) => (bag(metadata).namespace ?? namespace) === namespace)
          .flatMap((workload) =>
            forbidden(templateOf(workload), podSecurity).map(
              (what) => `${nameOf(workload)} violates the pod security level ${podSecurity} of its namespace: ${what}`,
            ),
          )),
    ...objects
      .filter(({ kind }) => kind === "PodDisruptionBudget")
      .flatMap((budget) =>
        running
          .filter((workload) => blocksEviction(budget, workload))
          .map(
            (workload) => `${nameOf(budget)} allows no eviction of ${nameOf(workload)}, so its nodes cannot be drained`,
          ),
      ),
  ];
}

const runs = /^(Deployment|DaemonSet|StatefulSet|Job|CronJob)$/;

/** Capabilities that containers can add at level `baseline`. */
const baselineCapabilities = new Set(
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID
  SYS_CHROOT`.split(/\s+/),
);

/** Volume types that level `restricted` allows. */
const restrictedVolumes = new Set(
  "configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret".split(" "),
);

export function forbidden({ spec }: { spec: Bag }, level: PodSecurity): string[] {
  const volumes = list(spec.volumes);
  const found = [
    ...["hostNetwork", "hostPID", "hostIPC"].filter((key) => spec[key] === true),
    ...volumes.filter(({ hostPath }) => hostPath).map(({ hostPath }) => `mounts the host path ${bag(hostPath).path}`),
  ];
  if (level === "restricted") {
    const kinds = volumes.flatMap((volume) =>
      Object.keys(volume).filter((key) => key !== "name" && key !== "hostPath"),
    );
    found.push(...kinds.filter((kind) => !restrictedVolumes.has(kind)).map((kind) => `has a volume of type ${kind}`));
  }
  const pod = bag(spec.securityContext);
  for (const container of [...list(spec.initContainers), ...list(spec.containers)]) {
    const own = bag(container.securityContext);
    const { add = [], drop = [] } = bag(own.capabilities) as { add?: string[]; drop?: string[] };
    const seccomp = bag(own.seccompProfile ?? pod.seccompProfile).type;
    const wrong = [
      own.privileged === true && "is privileged",
      list(container.ports).some(({ hostPort }) => hostPort) && "uses a host port",
      add.some((name) => !(level === "baseline" ? baselineCapabilities.has(name) : name === "NET_BIND_SERVICE")) &&
        `has the capabilities ${add.join(", ")}`,
      seccomp === "Unconfined" && "has no seccomp profile",
      ...(level === "baseline"
        ? []
        : [
            own.allowPrivilegeEscalation !== false && "allows privilege escalation",
            !drop.includes("ALL") && "does not drop all capabilities",
            (own.runAsNonRoot ?? pod.runAsNonRoot) !== true && "can run as root",
            (own.runAsUser ?? pod.runAsUser) === 0 && "runs as root",
            seccomp === undefined && "has no seccomp profile",
          ]),
    ];
    found.push(...wrong.filter((what) => what !== false).map((what) => `container ${container.name} ${what}`));
  }
  return found;
}

/** Returns whether a budget never allows a workload's pods to be evicted. */
function blocksEviction({ spec }: Bag, workload: Bag): boolean {
  const { kind, spec: workloadSpec } = workload;
  if (kind !== "Deployment" && kind !== "StatefulSet") return false;
  const { selector, minAvailable, maxUnavailable } = bag(spec);
  const labels = bag(bag(templateOf(workload).metadata).labels);
  const matched = Object.entries(bag(bag(selector).matchLabels));
  if (matched.length === 0 || !matched.every(([key, value]) => labels[key] === value)) return false;
  const replicas = Number(bag(workloadSpec).replicas ?? 1);
  const stays =
    minAvailable === undefined ? replicas - podCount(maxUnavailable, replicas) : podCount(minAvailable, replicas);
  return stays >= replicas;
}

/**
 * Converts a number or a percentage of pods, which is rounded up. Source:
 * kubernetes.io/docs/tasks/run-application/configure-pdb: rounding logic when specifying percentages.
 */
function podCount(value: unknown, replicas: number): number {
  const share = /^(\d+)%$/.exec(String(value))?.[1];
  return share === undefined ? Number(value ?? 0) : Math.ceil((Number(share) * replicas) / 100);
}

export function templateOf({ kind, spec }: Bag): { metadata?: unknown; spec: Bag } {
  const jobOrWorkload = kind === "CronJob" ? bag(bag(bag(spec).jobTemplate).spec) : bag(spec);
  const template = bag(jobOrWorkload.template);
  return { metadata: template.metadata, spec: bag(template.spec) };
}

export function nameOf({ kind, metadata }: Bag): string {
  return `${kind} ${bag(metadata).name}`;
}

export function bag(value: unknown): Bag {
  return typeof value === "object" && value !== null ? (value as Bag) : {};
}

export function list(value: unknown): Bag[] {
  return Array.isArray(value) ? value.map(bag) : [];
}
