import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Suite } from "mocha";
import { archiveFile, chartsFolder } from "../../../../src/addons/charts/archive.ts";
import { createPulumiHome } from "../../../../src/lab/pulumi-home.ts";
import { kubernetesForTests, testTool } from "../../../../tools/test-tools.ts";
import { installKubernetesProvider } from "../../programs/kubernetes-provider.ts";
import { Servers } from "../../servers/servers.ts";
import { Api } from "./api.ts";
import { CommandSite, type Output } from "./command-site.ts";
import { startControlPlane } from "./control-plane.ts";
import { Controllers } from "./controllers.ts";
import { apiServersOf, planOf } from "./site.ts";
import { registeredDefinitions, standInChart } from "./stand-in-charts.ts";

/**
 * A site whose cluster luna has its own real Kubernetes control plane, and the real provider and Helm. Proxmox VE and
 * Talos are the lab's. The kubelets, the catalogue's charts and the controllers of add-ons are stand-ins.
 */
export class RealApiSite extends CommandSite {
  api!: Api;
  controllers!: Controllers;
  private readonly servers = new Servers();

  constructor() {
    super();
    this.setRelease({ kubernetes: kubernetesForTests });
  }

  /** Starts the control plane, with the nodes that the stack file has now. */
  async start(): Promise<void> {
    // The kubeconfig and the plugin are outside the site, in which tests search for secrets.
    const [kubeconfig, home] = [await startControlPlane(this.servers), createPulumiHome(this.servers.folder)];
    await installKubernetesProvider(home);
    Object.assign(this.env, { ORRERY_LAB_KUBECONFIG: kubeconfig, ORRERY_HELM: testTool("helm"), PULUMI_HOME: home });
    this.api = new Api(kubeconfig);
    const { facts, addons } = planOf(this, "luna");
    if (!addons.some(({ name }) => name === "coredns")) await this.createTalosDns();
    this.controllers = new Controllers(this.api, addons.flatMap(registeredDefinitions));
    await this.controllers.start(facts, () => apiServersOf(this));
  }

  /** @param isKept keeps the site's folder for inspection */
  async stop(isKept = false): Promise<void> {
    await this.controllers?.stop();
    await this.servers.stop();
    if (isKept) console.log(`    The site is in ${this.folder}, with the output of its commands in commands.log.`);
    else this.remove();
  }

  override orrery(line: string, code = 0): Promise<Output> {
    for (const addon of planOf(this, "luna").addons) {
      const path =
        addon.chart && !addon.chart.local && join(".orrery/lab/work", chartsFolder, archiveFile(addon.chart));
      if (path && !existsSync(join(this.folder, path))) this.write(path, standInChart(addon));
    }
    return super.orrery(line, code);
  }

  override async tool(line: string): Promise<string> {
    const [name = "", ...args] = line.split(" ");
    return (await this.program(name, args, 0, { KUBECONFIG: this.env.ORRERY_LAB_KUBECONFIG })).stdout;
  }

  private async createTalosDns(): Promise<void> {
    await this.tool("kubectl create deployment coredns --image coredns --namespace kube-system");
    await this.tool("kubectl expose deployment coredns --name kube-dns --port 53 --namespace kube-system");
  }
}

/** Runs a site during a suite, and keeps its folder after a failure. Each test continues with the previous one's cluster. */
export function useSite(suite: Suite, site: RealApiSite): void {
  const hasFailed = (): boolean => suite.tests.some((test) => test.isFailed());
  suite.beforeAll(() => site.start());
  // Mocha's `bail` would also end the other files of a parallel run.
  suite.beforeEach(() => assert.ok(!hasFailed(), "the other tests need the cluster of the one that has failed"));
  suite.afterAll(() => site.stop(hasFailed()));
}
