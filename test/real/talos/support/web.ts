/** A web server on every node, behind a Service of the type LoadBalancer. */
import type { RealCluster } from "./cluster.ts";
import { within } from "./wait.ts";

/** Larger than a packet, so that a wrong MTU stops it. */
export const pageBytes = 60_000;

const labels = { app: "web" };
const script = `busybox head -c ${pageBytes} /dev/zero >/tmp/index.html && exec busybox httpd -f -p 8080 -h /tmp`;

const container = {
  name: "web",
  image: "docker.io/library/busybox:1.37.0",
  command: ["sh", "-c", script],
  readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2 },
};

export async function createWeb(cluster: RealCluster): Promise<void> {
  const spec = { containers: [container], tolerations: [{ operator: "Exists" }], terminationGracePeriodSeconds: 1 };
  await cluster.create([
    {
      ...{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "web" } },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
    {
      ...{ apiVersion: "v1", kind: "Service", metadata: { name: "web" } },
      spec: {
        ...{ type: "LoadBalancer", ipFamilyPolicy: "RequireDualStack" },
        ...{ selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
      },
    },
  ]);
  await within(300, async () => void (await cluster.kubectl("rollout", "status", "daemonset/web")));
}

export interface WebPod {
  addresses: string[];
  /** Runs a command of BusyBox in the pod. */
  run(line: string): Promise<string>;
}

export async function webPodOn(cluster: RealCluster, node: string): Promise<WebPod> {
  const selectors = ["--selector=app=web", `--field-selector=spec.nodeName=${node}`];
  const [{ metadata, status }] = JSON.parse(await cluster.kubectl("get", "pods", ...selectors, "-o", "json")).items;
  return {
    addresses: status.podIPs.map(({ ip }: { ip: string }) => ip),
    run: (line) => cluster.kubectl("exec", metadata.name, "--", "busybox", ...line.split(" ")),
  };
}

export function urlOf(host: string, port = 80): string {
  return `http://${host.includes(":") ? `[${host}]` : host}:${port}/`;
}
