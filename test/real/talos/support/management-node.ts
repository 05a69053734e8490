/**
 * Stands in for the node of a management cluster and for its add-ons. Pods are reported as ready, but only the loop for the
 * machines of `media` runs: as a process, with the command, the variables and the service account of its pod.
 */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { engineReports } from "../../../../catalogue/delivery/expected-addons.ts";
import type { Lab } from "../../../../lab/lab.ts";
import { staticPods } from "../../../../lab/talos/components.ts";
import { Api, type ApiObject, pathOf } from "../../kubernetes/support/api.ts";
import { keepNodes, showApiServers, statusOf } from "../../kubernetes/support/kubelet.ts";
import { showStatus, statuses } from "../../kubernetes/support/statuses.ts";
import { containerOf, Servers } from "../../servers/servers.ts";
import { definitionsFor } from "../../servers/support/sveltos.ts";
import { planOf } from "./downstream-site.ts";

const pods = "/api/v1/pods";

export class ManagementNode {
  private readonly folder: string;
  private readonly api: Api;
  private readonly servers = new Servers();
  private readonly stopped = new AbortController();
  private readonly loops: Promise<void>[] = [];
  private machineLoop?: { pod: string; process: ChildProcess };

  constructor(folder: string) {
    this.folder = folder;
    this.servers.env.KUBECONFIG = join(folder, "kubeconfig");
    this.api = new Api(this.servers.env.KUBECONFIG);
  }

  async start(lab: Lab): Promise<void> {
    const { api, stopped } = this;
    const { facts, addons, downstream } = planOf(this.folder);
    const objects = [...addons.flatMap((addon) => [...addon.objectsBefore, ...addon.objects]), ...downstream.platform];
    for (const definition of definitionsFor([...objects, ...engineReports("any", "sveltos")])) {
      await api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition);
    }
    await keepNodes(api, facts.nodes, stopped.signal);
    this.repeat(() => showApiServers(api, staticPodsOf(lab)));
    this.repeat(() => this.runPods());
    for (const path of Object.keys(statuses).filter((each) => /operator\.cluster|argoproj/.test(each))) {
      this.repeat(() => api.watch(path, stopped.signal, (each) => showStatus(api, path, each).catch(console.error)));
    }
  }

  async stop(): Promise<void> {
    this.stopped.abort();
    await Promise.all(this.loops);
    await this.servers.stop();
  }

  private async runPods(): Promise<void> {
    const all = await this.api.list(pods);
    for (const pod of all.filter(({ status }) => status.phase === "Pending")) {
      await this.api.patch(`${pathOf(pods, pod)}/status`, { status: statusOf(pod) });
    }
    const loop = all.find(({ metadata }) => metadata.name.startsWith("media-machines-"));
    if (loop && loop.metadata.uid !== this.machineLoop?.pod) await this.startMachineLoop(loop);
  }

  private async startMachineLoop(pod: ApiObject): Promise<void> {
    const { api, servers } = this;
    const secret = await api.get<{ data: { value: string } }>("/api/v1/namespaces/media/secrets/media-kubeconfig");
    if (!secret) return;
    const access = parse(api.kubeconfig);
    const token = servers.kubectl(`create token ${pod.spec.serviceAccountName} --namespace=media --duration=6h`);
    access.users[0].user = { token };
    access.contexts[0].context.namespace = "media";
    const { command, env } = containerOf({ spec: { template: pod } });
    this.machineLoop?.process.kill();
    const process = servers.start(command, {
      ...{ ...env, HOME: servers.folder, KUBECONFIG: servers.file("account", JSON.stringify(access)) },
      CLUSTER_KUBECONFIG: servers.file("media", atob(secret.data.value)),
    });
    this.machineLoop = { pod: pod.metadata.uid, process };
  }

  private repeat(work: () => Promise<void>): void {
    const { signal } = this.stopped;
    const run = async (): Promise<void> => {
      // The API refuses requests for a new kind at first, with the status 429.
      for (; !signal.aborted; await sleep(2000))
        await work().catch((error) => signal.aborted || error.code === 429 || console.error(`${error}`));
    };
    this.loops.push(run());
  }
}

function staticPodsOf({ world }: Lab): Record<string, string> {
  const nodes = Object.values(world.state.parts.talos?.machines ?? {}).flatMap(({ active }) => active ?? []);
  return Object.fromEntries(
    nodes.flatMap((node) =>
      staticPods.map((name) => [`${name}/${node.nodeName}`, node.components?.[name]?.version ?? ""]),
    ),
  );
}
