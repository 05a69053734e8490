import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { Repositories } from "../../../../src/lab/git/repositories.ts";
import { openKubernetes } from "../../../../src/lab/kubernetes/open.ts";
import { talosconfigOf } from "../../../../src/lab/talos/generate.ts";
import { gather, placeFiles } from "../../../../src/lab/tools/gather.ts";
import { openLabTools } from "../../../../src/lab/tools/register.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges, type NodeChangesOptions } from "../../../../src/operations/gate/node-changes.ts";
import { Upgrade, type UpgradeOptions } from "../../../../src/operations/upgrade/upgrade.ts";
import { alone } from "../../../support/plain-operations.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";
import { addNode, address, cluster, configuration, openTestLab, testSecrets } from "./helpers.ts";

export const schematic = "0".repeat(64);
export const installerOf = (talos: string) => `factory.talos.dev/nocloud-installer/${schematic}:${talos}`;
const installing = (installer: string) => `machine:\n  install:\n    image: ${installer}\n`;

export type Rig = Awaited<ReturnType<typeof openRig>>;

/** A running cluster for the program's operations, with the lab's `talosctl` and `kubectl` and without an engine. */
export async function openRig(talos: string, suffixes = [11, 12, 13, 21, 22]) {
  const lab = openTestLab();
  const { api } = lab.talos;
  const { clusters } = openKubernetes(
    lab.world,
    lab.talos.clusters,
    new Repositories(join(lab.folder, "repositories")),
  );
  clusters.cniRunning = () => true;
  lab.talos.connectKubernetes(clusters);
  api.part.schematics[schematic] = "customization: {}\n";
  const nodes = suffixes.map(
    (suffix): GateNode => ({
      name: `node${suffix}`,
      role: suffix < 20 ? "controlplane" : "worker",
      address: address(suffix),
    }),
  );
  const patch = installing(installerOf(talos));
  await cluster(
    lab,
    suffixes.filter((suffix) => suffix < 20),
    { patch },
  );
  for (const suffix of suffixes.filter((each) => each >= 20)) await addNode(lab, suffix, "worker", { patch });
  await lab.world.clock.sleep(120_000);
  const talosconfig = talosconfigOf("luna", (await testSecrets(lab)).clientConfiguration, []);

  const tools = openLabTools(lab.world, lab.talos);
  const calls: string[] = [];
  const environment = { ...process.env };
  const PATH = `${resolve(import.meta.dirname, "../../../../src/lab/bin")}:${environment.PATH}`;
  Object.assign(process.env, { ORRERY_LAB: "", ORRERY_POLL_INTERVAL_MS: "1", PATH });
  const restore = replaceTools((name, args) => {
    calls.push([name, ...args.slice(2)].join(" "));
    const cwd = process.cwd();
    const called = tools.call(name, gather({ args: [...args], env: {}, cwd }));
    void called.then((result) => placeFiles(result, cwd));
    return processOf(called);
  });

  const machineOf = (name: string) =>
    api.machines.all().find(({ persisted }) => persisted?.nodeName === name) ?? assert.fail(name);
  const configurationOf = (name: string, text: string) =>
    configuration(lab, Number(name.slice(4)), nodes.find((node) => node.name === name)?.role ?? "worker", text);
  const logged: string[] = [];
  const options: NodeChangesOptions = {
    ...alone,
    cluster: { name: "luna", talos, nodes, talosconfig: async () => talosconfig },
    machineConfiguration: (name) => configurationOf(name, patch),
    healthTimeoutSeconds: 60,
    drainTimeoutSeconds: 60,
    requireReady: true,
    log: (message) => void logged.push(message),
  };

  /** Returns the options of a run whose stack file has another patch. */
  function optionsWith({ machine = {}, ...rest }: { machine?: object; cluster?: object }): NodeChangesOptions {
    const text = JSON.stringify({ machine: { ...machine, install: { image: installerOf(talos) } }, ...rest });
    return { ...options, machineConfiguration: (name) => configurationOf(name, text) };
  }

  return {
    lab,
    calls,
    logged,
    options,
    optionsWith,
    machineOf,
    kubernetes: () => clusters.api(machineOf("node11").active?.clusterId ?? ""),
    /** Applies a patch to a node through the gate, in a run of its own. */
    async change(name: string, changed: Parameters<typeof optionsWith>[0] = {}): Promise<void> {
      const given = optionsWith(changed);
      const gate = new NodeChanges(given);
      await gate.before(name);
      await lab.world.clock.hold(api.apply(machineOf(name), await given.machineConfiguration(name)));
      await gate.after(name);
    },
    /** Adds documents to the configuration of a node, as if it had been installed with them. */
    installedWith(name: string, documents: string): void {
      api.patch(machineOf(name), `${api.activeConfiguration(machineOf(name))}${documents}`);
    },
    upgrade(
      {
        to = talos,
        installer = installerOf(to),
        kubernetes = "1.31.4",
        documents = "",
      }: Record<string, string | undefined>,
      overrides: Partial<UpgradeOptions> = {},
    ): Upgrade {
      const given: NodeChangesOptions = {
        ...options,
        cluster: { ...options.cluster, talos: to },
        machineConfiguration: async (name) =>
          (await configurationOf(name, installing(installer))).replaceAll(":v1.31.4", `:v${kubernetes}`) + documents,
      };
      const gate = new Gate(given);
      return new Upgrade({
        ...given,
        release: { name: "stable", kubernetes, cilium: "1.18.4" },
        before: { talos, kubernetes: "1.31.4" },
        snapshot: { folder: join(lab.folder, "snapshots"), password: async () => "password" },
        removeNodes: async () => {},
        isNew: () => false,
        gate,
        waves: nodes.map(({ name }) => [name]),
        measured: () => {},
        ...overrides,
      });
    },
    /** Returns events as `<kind> <subject>`. */
    events: (...kinds: string[]) => lab.records(...kinds).map(({ kind, subject }) => `${kind} ${subject}`),
    close(): void {
      restore();
      lab.remove();
      for (const name of ["ORRERY_LAB", "ORRERY_POLL_INTERVAL_MS", "PATH"]) {
        if (environment[name] === undefined) delete process.env[name];
        else process.env[name] = environment[name];
      }
    },
  };
}
