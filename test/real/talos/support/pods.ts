/** Single pods in which tests run commands. */
import type { RealCluster } from "./cluster.ts";
import { within } from "./wait.ts";

export const busybox = "docker.io/library/busybox:1.37.0";

interface PodParts {
  metadata: { name: string; namespace: string; labels?: object; annotations?: object };
  container?: object;
  volumes?: object[];
}

/** Replaces a pod that meets the level `restricted`, waits until it is ready, and returns its shell. */
export async function startPod(
  cluster: RealCluster,
  { metadata, container, volumes }: PodParts,
): Promise<(line: string) => Promise<string>> {
  const target = [`--namespace=${metadata.namespace}`, `pod/${metadata.name}`];
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  const spec = {
    containers: [{ name: "main", image: busybox, command: ["sleep", "86400"], securityContext, ...container }],
    volumes,
    securityContext: { runAsUser: 1234, fsGroup: 1234, runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    terminationGracePeriodSeconds: 1,
  };
  await cluster.kubectl("delete", ...target, "--ignore-not-found");
  await cluster.create([{ apiVersion: "v1", kind: "Pod", metadata, spec }]);
  await untilReady(cluster, ...target);
  return (line) => cluster.kubectl("exec", ...target, "--container=main", "--", "sh", "-ec", line);
}

export function untilReady(cluster: RealCluster, ...target: string[]): Promise<void> {
  return within(300, async () => void (await cluster.kubectl("wait", ...target, "--for=condition=Ready")));
}
