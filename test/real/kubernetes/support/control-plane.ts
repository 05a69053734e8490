import { readFileSync } from "node:fs";
import { stringify } from "yaml";
import type { Servers } from "../../servers/servers.ts";

/** Pod Security as Talos configures it. */
const admission = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "AdmissionConfiguration",
  plugins: [
    {
      name: "PodSecurity",
      configuration: {
        apiVersion: "pod-security.admission.config.k8s.io/v1",
        kind: "PodSecurityConfiguration",
        defaults: { enforce: "baseline", warn: "restricted", audit: "restricted" },
        exemptions: { namespaces: ["kube-system"] },
      },
    },
  ],
};

/** Starts a Kubernetes control plane without nodes. Returns the path of a kubeconfig in the format of Talos. */
export async function startControlPlane(servers: Servers): Promise<string> {
  const name = "orrery";
  const { certificate, key } = servers.certificate(name);
  await servers.startKubernetes([
    // As in Talos. Cilium has a privileged container.
    "--allow-privileged=true",
    "--service-cluster-ip-range=10.96.0.0/24,fd00:96::/112",
    `--client-ca-file=${certificate}`,
    `--admission-control-config-file=${servers.file("admission.yaml", stringify(admission))}`,
  ]);
  servers.kubectl(`create clusterrolebinding ${name} --clusterrole cluster-admin --user ${name}`);
  const flags = [`--kubeconfig=${servers.env.KUBECONFIG}`, "--leader-elect=false", "--secure-port=0"];
  servers.start(["kube-scheduler", ...flags]);
  // On a busy machine, the simulated kubelets report late.
  servers.start(["kube-controller-manager", ...flags, "--node-monitor-grace-period=1h"]);
  const encoded = (path: string): string => readFileSync(path, "base64");
  const cluster = { server: servers.endpoint, "certificate-authority-data": encoded(servers.authority) };
  const user = { "client-certificate-data": encoded(certificate), "client-key-data": encoded(key) };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
  return servers.file("kubeconfig", stringify(config));
}
