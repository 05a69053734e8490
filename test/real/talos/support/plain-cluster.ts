/** A cluster that `talosctl` creates without Orrery, as in Talos' own guide. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { stringify } from "yaml";
import { minorNumber } from "../../../../src/config/compatibility.ts";
import { talosctlPath } from "../../../../src/util/required-tools.ts";
import type { RealCluster } from "./cluster.ts";
import { driver } from "./driver.ts";
import { inMaintenance } from "./suite.ts";
import { within } from "./wait.ts";

export const controlPlane = { name: "plain", address: "10.102.0.51", role: "controlplane" };
export const plainNodes = [controlPlane, { name: "plain-worker", address: "10.102.0.52", role: "worker" }];
export const registryPassword = "password-of-the-registry";

/** Runs a program in the site's folder, and returns its output. */
export async function inSite({ site, dataCenter }: RealCluster, program: string, line: string): Promise<string> {
  const options = { cwd: site.folder, env: { ...process.env, ...dataCenter.env } };
  return (await promisify(execFile)(program, line.split(" "), options)).stdout;
}

/** Leaves `talosconfig` and `kubeconfig` in the site's folder. */
export async function createPlainCluster(cluster: RealCluster, talos: string): Promise<void> {
  const { folder } = cluster.site;
  const talosctl = (line: string) => inSite(cluster, talosctlPath(talos, true), line);
  const { address } = controlPlane;
  const patches = patchesFor(talos, cluster.driver.machine).map((patch) => stringify(patch));
  writeFileSync(join(folder, "patch.yaml"), patches.join("---\n"));
  const [kubernetes] = cluster.driver.kubernetes;
  await talosctl(
    `gen config luna https://${address}:6443 --kubernetes-version ${kubernetes} --config-patch @patch.yaml`,
  );
  for (const node of plainNodes) {
    const mac = `bc:24:11:00:00:${node.address.slice(-2)}`;
    await driver("start", node.name, mac, `${node.address}/24`, "10.102.0.254", "", talos);
    await inMaintenance(cluster, node.address);
    await talosctl(`apply-config --insecure -n ${node.address} --file ${node.role}.yaml`);
  }
  // A VM first installs Talos, and reboots.
  await within(600, async () => void (await cluster.talosctl(address, "bootstrap")));
  await cluster.talosctl(address, "kubeconfig", join(folder, "kubeconfig"));
  const names = plainNodes.map(({ name }) => `node/${name}`);
  await within(600, async () => void (await cluster.kubectl("wait", "--for=condition=Ready", ...names)));
}

interface Servers {
  dnsServers?: string[];
  ntpServers?: string[];
  registryMirrors?: Record<string, string[]>;
}

/** Returns the driver's servers and some settings of a user, without discovery. */
function patchesFor(talos: string, { dnsServers, ntpServers, registryMirrors = {} }: Servers): object[] {
  const document = (kind: string, settings: object) => ({ apiVersion: "v1alpha1", kind, ...settings });
  const common = [
    ...(dnsServers ? [document("ResolverConfig", { nameservers: dnsServers.map((address) => ({ address })) })] : []),
    ...(ntpServers ? [document("TimeSyncConfig", { ntp: { servers: ntpServers } })] : []),
    ...Object.entries(registryMirrors).map(([name, urls]) =>
      document("RegistryMirrorConfig", { name, endpoints: urls.map((url) => ({ url })) }),
    ),
    document("RegistryAuthConfig", { name: "registry.example.net", username: "me", password: registryPassword }),
  ];
  const sysctls = { "net.ipv4.tcp_keepalive_time": "600" };
  // Talos' default range of services contains the addresses of the nodes.
  const network = { serviceSubnets: ["10.200.0.0/16"] };
  if (minorNumber(talos) < 14) {
    return [{ machine: { sysctls }, cluster: { network, discovery: { enabled: false } } }, ...common];
  }
  return [
    document("SysctlConfig", { params: sysctls }),
    document("KubeNetworkConfig", network),
    document("DiscoveryServiceConfig", { name: "default", $patch: "delete" }),
    ...common,
  ];
}
