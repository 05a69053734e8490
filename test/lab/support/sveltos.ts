/** The kubeconfig with which Sveltos reaches its own cluster. */
import type { WorldState } from "../../../src/lab/world/state.ts";

const [namespace, name] = ["mgmt", "mgmt-sveltos-kubeconfig"];
const key = `Secret./${namespace}/${name}`;

function objectsOf({ parts }: WorldState) {
  return Object.values(parts.kubernetes?.clusters ?? {})[0]?.objects ?? {};
}

/** @param authority PEM */
export function addSveltos(world: WorldState, authority: string): void {
  const data = { kubeconfig: btoa(`    certificate-authority-data: "${btoa(authority)}"\n`) };
  // The lab only keeps the data of Secrets with this type.
  const type = "cluster.x-k8s.io/secret";
  Object.assign(objectsOf(world), {
    [`Namespace.//${namespace}`]: { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    [key]: { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, type, data },
  });
}

export function authoritiesOfSveltos(world: WorldState): string {
  const { kubeconfig = "" } = (objectsOf(world)[key]?.data ?? {}) as Record<string, string>;
  return atob(atob(kubeconfig).split('"')[1] ?? "");
}
