/**
 * Crossplane with its RBAC manager, its functions and its providers. Its package manager installs the packages from
 * a local registry, and the test runs the Deployments that it creates.
 */
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { Yaml } from "../../../../lab/talos/interface.ts";
import { sha256 } from "../../../../machines/tools/checksums.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { objectOf } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { Pod } from "./pod.ts";
import { PodNetwork } from "./private-network.ts";
import { sourceOf } from "./sources.ts";
import { get, prepareAddon, setStatus } from "./tenants.ts";

const namespace = "crossplane-system";
const registry = "xpkg.crossplane.io";
const addresses = {
  "function-auto-ready": "127.0.0.2",
  "function-go-templating": "127.0.0.3",
};

export class Crossplane {
  private readonly servers: Servers;
  private readonly networks: PodNetwork[] = [];

  constructor(servers: Servers) {
    this.servers = servers;
  }

  /** @param later objects that the test applies itself; the registry also has their packages */
  async start(addon: AddonPlan, later: readonly KubernetesObject[] = []): Promise<void> {
    const { servers } = this;
    const chart = await prepareAddon(servers, addon);
    const port = await servePackages(servers, [...addon.objects, ...later]);
    const core = await this.network(port);
    const deployment = objectOf(chart, "Deployment", "crossplane");
    await initialize(core, deployment, await sourceOf(servers, "crossplane/crossplane", `v${addon.chart?.version}`));
    servers.apply({
      apiVersion: "pkg.crossplane.io/v1beta1",
      kind: "ImageConfig",
      metadata: { name: "local" },
      spec: { matchImages: [{ prefix: registry }], rewriteImage: { prefix: `127.0.0.1:${port}` } },
    });
    const pod = podOf(core, deployment, "crossplane", ["--webhook-port=9444", "--metrics-port=8090"]);
    pod.write(
      "/etc/hosts",
      Object.entries(addresses)
        .map(([name, ip]) => `${ip} ${name}.${namespace}\n`)
        .join(""),
    );
    pod.start();
    podOf(await this.network(), objectOf(chart, "Deployment", "crossplane-rbac-manager"), "crossplane").start();
    servers.apply(...addon.objects);
    for (const [name, ip] of Object.entries(addresses)) await this.runPackage(core, name, [`--address=${ip}:9443`]);
    await this.runProvider("provider-kubernetes");
  }

  /**
   * Runs the Deployment of a `Provider`, and waits until all packages are healthy.
   * @param name of the object and of its service account
   * @param ports of other servers that it can reach
   */
  async runProvider(name: string, ...ports: number[]): Promise<void> {
    const { servers } = this;
    const account = `system:serviceaccount:${namespace}:${name}`;
    await eventually(() => servers.kubectl(`auth can-i watch crd --as ${account}`));
    await this.runPackage(await this.network(...ports), name);
    await eventually(() => servers.kubectl("wait --for condition=Healthy --timeout 0 providers,functions --all"));
  }

  async stop(): Promise<void> {
    for (const network of this.networks) await network.stop();
  }

  private async runPackage(network: Servers, name: string, args: string[] = []): Promise<void> {
    const { deployment, program } = await eventually(() => {
      const { items } = get(this.servers, "providers,functions");
      const { spec, status } = items.find(({ metadata }: Yaml) => metadata.name === name);
      return {
        deployment: get(this.servers, `deployment ${status.currentRevision} -n ${namespace}`) as KubernetesObject,
        program: basename(spec.package).replace(/:.*/, ""),
      };
    });
    podOf(network, deployment, program, args).start();
    const conditions = [{ type: "Available", status: "True" }];
    setStatus(this.servers, `deployment ${deployment.metadata.name} -n ${namespace}`, { conditions });
  }

  /** Returns a network that only reaches the Kubernetes API and these ports. The programs have the same fixed ports. */
  private async network(...ports: number[]): Promise<Servers> {
    const inside = await PodNetwork.of(this.servers, ...ports);
    this.networks.push(inside);
    return inside;
  }
}

function podOf(network: Servers, workload: KubernetesObject, program: string, args: string[] = []): Pod {
  return new Pod(network, workload, { name: workload.metadata.name, address: "127.0.0.1", program, args });
}

/** Runs the init container, which installs the definitions from its image and creates certificates. */
async function initialize(network: Servers, deployment: KubernetesObject, source: string): Promise<void> {
  const { initContainers: containers, ...rest } = (deployment.spec as Yaml).template.spec;
  const job = {
    ...deployment,
    metadata: { name: "init", namespace },
    spec: { template: { spec: { ...rest, containers } } },
  };
  const pod = podOf(network, job, "crossplane");
  const cwd = join(source, "cluster");
  for (const file of globSync("{crds,webhookconfigurations}/*.yaml", { cwd })) {
    pod.write(file, readFileSync(join(cwd, file), "utf8"));
  }
  // It fails if its definitions are not served yet, and a kubelet would restart it.
  await pod.complete().catch(() => pod.complete());
}

/** Serves the packages of these objects as images without programs. Returns the port. */
async function servePackages(servers: Servers, objects: readonly KubernetesObject[]): Promise<number> {
  const served = new Map<string, Buffer>([["/v2/", Buffer.from("{}")]]);
  const mediaType = "application/vnd.oci.image.manifest.v1+json";
  for (const image of objects.flatMap(({ spec }) => (spec as Yaml)?.package ?? [])) {
    const [repository, tag] = image.slice(registry.length + 1).split(":");
    const add = (place: string, type: string, content: Buffer) => {
      const digest = `sha256:${sha256(content)}`;
      served.set(`/v2/${repository}/${place}/${digest}`, content);
      return { mediaType: `application/vnd.oci.image.${type}`, digest, size: content.length };
    };
    const cwd = join(await sourceOf(servers, repository, tag), "package");
    const documents = globSync("**/*.yaml", { cwd }).map((file) => readFileSync(join(cwd, file), "utf8"));
    servers.file("package.yaml", documents.join("\n---\n"));
    const archive = join(servers.folder, "package.tar");
    servers.run(["tar", "-cf", archive, "-C", servers.folder, "package.yaml"]);
    const layer = add("blobs", "layer.v1.tar", readFileSync(archive));
    const rootfs = { type: "layers", diff_ids: [layer.digest] };
    const config = add("blobs", "config.v1+json", Buffer.from(JSON.stringify({ rootfs })));
    const layers = [{ ...layer, annotations: { "io.crossplane.xpkg": "base" } }];
    const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }));
    add("manifests", "manifest.v1+json", manifest);
    served.set(`/v2/${repository}/manifests/${tag}`, manifest);
  }
  const server = createServer(({ url = "" }, response) => {
    const content = served.get(url);
    if (!content) return void response.writeHead(404).end();
    const digest = `sha256:${sha256(content)}`;
    response.writeHead(200, {
      "content-type": mediaType,
      "content-length": content.length,
      "docker-content-digest": digest,
    });
    response.end(content);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return (server.address() as AddressInfo).port;
}
