/** A web application that a user deploys with `kubectl`, in a namespace with its name. */
import type { RealCluster } from "./cluster.ts";
import { within } from "./wait.ts";

type Cluster = Pick<RealCluster, "create" | "kubectl">;

export class Application {
  readonly name: string;
  private readonly cluster: Cluster;

  constructor(cluster: Cluster, name: string) {
    this.cluster = cluster;
    this.name = name;
  }

  /**
   * Starts one pod. It reads its page from a ConfigMap when it starts; at first, the page is the name.
   * @param nodeName @default the scheduler chooses the node
   */
  async create(nodeName?: string): Promise<void> {
    const { name } = this;
    const labels = { app: name };
    const metadata = { name, namespace: name };
    const container = {
      name,
      image: "docker.io/library/busybox:1.37.0",
      command: ["sh", "-c", 'printf %s "$PAGE" >/tmp/index.html && exec httpd -f -p 8080 -h /tmp'],
      envFrom: [{ configMapRef: { name } }],
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 3, timeoutSeconds: 3 },
    };
    const spec = { nodeName, containers: [container], terminationGracePeriodSeconds: 1 };
    await this.cluster.create(
      [
        { apiVersion: "v1", kind: "Namespace", metadata: { name } },
        { apiVersion: "v1", kind: "ConfigMap", metadata, data: { PAGE: name } },
        {
          apiVersion: "apps/v1",
          kind: "Deployment",
          metadata,
          spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
        },
        {
          apiVersion: "v1",
          kind: "Service",
          metadata,
          spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
        },
      ],
      "apply",
    );
    await this.waitUntilReady();
  }

  kubectl(...args: string[]): Promise<string> {
    return this.cluster.kubectl(`--namespace=${this.name}`, ...args);
  }

  /** Waits until only the newest pod exists, and has passed its probe. */
  waitUntilReady(): Promise<void> {
    return within(180, async () => {
      await this.kubectl("rollout", "status", `deployment/${this.name}`, "--timeout=5s");
      const pods = (await this.kubectl("get", "pods", "--output=name")).trim().split("\n");
      return pods.slice(1);
    });
  }

  async podAddresses(): Promise<string[]> {
    return (await this.kubectl("get", "pods", "--output=jsonpath={.items[*].status.podIPs[*].ip}")).split(" ");
  }

  /** Sends a request from the pod. Returns the page, or the error of `wget`. */
  async request(url: string): Promise<string> {
    const script = '(timeout 5 wget -qO- "$0" 2>&1) || [ $? = 1 ] || echo timeout';
    return (await this.kubectl("exec", `deployment/${this.name}`, "--", "sh", "-c", script, url)).trim();
  }

  /** Waits until requests from the pod have a result. */
  expect(urls: string[], expected: RegExp): Promise<void> {
    return within(120, async () => {
      const results = await Promise.all(urls.map((url) => this.request(url)));
      return results.flatMap((result, index) => (expected.test(result) ? [] : `${urls[index]}: ${result}`));
    });
  }
}
