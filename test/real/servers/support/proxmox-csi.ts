/** Runs the controller of the add-on proxmox-csi, and registers nodes as the kubelet and the node plugin would. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Open } from "../../proxmox/support/client.ts";
import type { Servers } from "../servers.ts";
import { accountKubeconfig } from "./controllers.ts";
import { secretData } from "./pod.ts";

/** Starts the parts of Kubernetes that schedule pods, and bind and attach their volumes. */
export async function startControlPlane(servers: Servers): Promise<void> {
  // No controller would remove the taint of new nodes.
  await servers.startKubernetes(["--allow-privileged", "--disable-admission-plugins=TaintNodesByCondition"]);
  const flags = [`--kubeconfig=${servers.env.KUBECONFIG}`, "--leader-elect=false", "--secure-port=0"];
  const controllers = [
    ...["serviceaccount", "deployment", "replicaset", "daemonset", "persistentvolumeclaim-protection"],
    ...["binder", "attach-detach", "protection"].map((name) => `persistentvolume-${name}`),
  ].map((name) => `${name}-controller`);
  servers.start(["kube-controller-manager", ...flags, `--controllers=${controllers.join()}`]);
  servers.start(["kube-scheduler", ...flags]);
}

/**
 * Talos sets no provider ID, and Orrery no serial number. So the plugin only knows a node's name and UUID.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/node.go (`NodeGetInfo`).
 */
export function registerNode(servers: Servers, name: string, labels: object, systemUUID: string): void {
  const annotations = { "volumes.kubernetes.io/controller-managed-attach-detach": "true" };
  const metadata = { name, annotations, labels: { ...labels, "kubernetes.io/hostname": name } };
  const topologyKeys = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];
  const drivers = [{ name: "csi.proxmox.sinextra.dev", nodeID: name, topologyKeys }];
  servers.apply(
    { apiVersion: "v1", kind: "Node", metadata },
    { apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: { name }, spec: { drivers } },
  );
  const status = {
    capacity: { cpu: "2", memory: "4Gi", pods: "110" },
    conditions: [{ type: "Ready", status: "True" }],
    nodeInfo: { systemUUID },
  };
  servers.kubectl(`patch node ${name} --subresource status --patch ${JSON.stringify({ status })}`);
}

/** Starts the containers of the controller's pod, each as the program with the name of its image. */
export function startController(servers: Servers, { metadata: { name, namespace }, spec }: Open): void {
  const root = servers.folder;
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const { name: volume, mountPath, subPath } of spec.containers[0].volumeMounts) {
    const { secret, configMap, emptyDir } = spec.volumes.find((each: Open) => each.name === volume);
    if (emptyDir) mkdirSync(join(root, mountPath));
    for (const { key, path } of secret?.items ?? []) {
      write(join(mountPath, path), secretData(servers, namespace, secret.secretName)[key]);
    }
    if (!configMap) continue;
    const { data } = JSON.parse(servers.kubectl(`get configmap ${configMap.name} -n ${namespace} -o json`));
    write(mountPath, data[subPath]);
  }
  const kubeconfig = accountKubeconfig(servers, namespace, spec.serviceAccountName);
  const env = { POD_NAME: name, NAMESPACE: namespace, POD_NAMESPACE: namespace, SSL_CERT_DIR: `${root}/etc/ssl/certs` };
  for (const { image, args } of spec.containers) {
    const program = image.replace(/.*\/|:.*/g, "");
    if (program === "livenessprobe") continue;
    const local = args.map((arg: string) => arg.replace(/=(unix:\/\/)?\//, `=$1${root}/`));
    servers.start([program, ...local, `--kubeconfig=${kubeconfig}`], { ...env, KUBECONFIG: kubeconfig });
  }
}
