import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import type { Open } from "../../../support/foreign.ts";
import { freePort } from "../../../support/ports.ts";
import { objectOf } from "../example.ts";
import type { Servers } from "../servers.ts";
import { accountKubeconfig, install, render } from "./controllers.ts";

/** Starts the controllers of Flux with the arguments and the roles of its chart. */
export async function startFlux(servers: Servers, addon: AddonPlan): Promise<void> {
  const namespace = addon.namespace.name;
  const objects = await render(servers, addon);
  install(servers, objects, namespace);
  await runFlux(servers, objects, namespace);
}

/** Starts the programs of a Flux whose chart is installed. @param objects include its Deployments */
export async function runFlux(servers: Servers, objects: KubernetesObject[], namespace: string): Promise<void> {
  const address = `127.0.0.1:${await freePort()}`;
  const storage = [
    `--storage-path=${join(servers.folder, "artifacts")}`,
    `--storage-addr=${address}`,
    `--storage-adv-addr=${address}`,
  ];
  servers.run(["mkdir", join(servers.folder, "artifacts")]);
  for (const name of ["source-controller", "helm-controller", "kustomize-controller"]) {
    const pod = (objectOf(objects, "Deployment", name).spec as Open).template.spec;
    // These need a pod, or the Services of the chart.
    const args = pod.containers[0].args.filter((arg: string) => !/leader-election|events-addr|storage-/.test(arg));
    keepRunning(name, () =>
      servers.start(
        [name, ...args, "--metrics-addr=0", "--health-addr=0", ...(name === "source-controller" ? storage : [])],
        {
          KUBECONFIG: accountKubeconfig(servers, namespace, pod.serviceAccountName),
          RUNTIME_NAMESPACE: namespace,
          TMPDIR: servers.folder,
        },
      ),
    );
  }
}

/** Starts a program again after an error, as a kubelet does. */
function keepRunning(name: string, start: () => ChildProcess, restarts = 5): void {
  start().once("exit", (code) => {
    if (!code) return;
    console.error(`      ${name} exited with ${code}; ORRERY_TEST_LOGS=${name} shows its log`);
    if (restarts > 0) keepRunning(name, start, restarts - 1);
  });
}
