/** What the tests of Capsule, its route and Crossplane share. */
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import type { Servers } from "../servers.ts";
import { install, render } from "./controllers.ts";

/** Returns the result of `kubectl get`. */
export function get(servers: Servers, what: string): Yaml {
  return JSON.parse(servers.kubectl(`get ${what} -o json`));
}

export function setStatus(servers: Servers, what: string, status: object): void {
  servers.kubectl(`patch ${what} --subresource status --type merge -p ${JSON.stringify({ status })}`);
}

/** Starts the controllers of Kubernetes that aggregate roles, and delete dependents and namespaces. */
export function startControllerManager(servers: Servers): void {
  const controllers = ["clusterrole-aggregation", "garbage-collector", "namespace", "serviceaccount"];
  servers.start([
    ...["kube-controller-manager", `--kubeconfig=${servers.env.KUBECONFIG}`, "--leader-elect=false", "--secure-port=0"],
    `--controllers=${controllers.map((name) => `${name}-controller`).join()}`,
  ]);
}

/** Installs what the pods of an add-on need, in a namespace with its Pod Security level. Returns the chart's objects. */
export async function prepareAddon(servers: Servers, addon: AddonPlan): Promise<KubernetesObject[]> {
  const { name, podSecurity } = addon.namespace;
  const objects = await render(servers, addon);
  install(servers, objects, name);
  servers.kubectl(`label namespace ${name} pod-security.kubernetes.io/enforce=${podSecurity}`);
  return objects;
}

/** Writes the kubeconfig and the status of a `Cluster`, as Cluster API does. */
export function connectCluster(management: Servers, name: string, cluster: Servers): void {
  management.kubectl(`create secret generic ${name}-kubeconfig -n ${name} --from-file=value=${cluster.env.KUBECONFIG}`);
  setStatus(management, `cluster ${name} -n ${name}`, { initialization: { controlPlaneInitialized: true } });
}
