/** A cluster on bare metal that was built with plain `talosctl`, for trying an import. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parseDocument } from "yaml";
import type { Versions } from "../model/facts.ts";
import { withPrivateFolder } from "../util/private-folder.ts";
import { talosctlPath } from "../util/required-tools.ts";
import { writeAtomically } from "../util/write-atomically.ts";
import { siteWith } from "./empty-machines.ts";
import { openLab } from "./lab.ts";

const machines = [
  { key: "metal/02:00:00:00:00:50", address: "192.168.1.50", name: "ctrl-1", role: "controlplane" },
  { key: "metal/02:00:00:00:00:60", address: "192.168.1.60", name: "work-1", role: "worker" },
] as const;

/**
 * Starts the cluster `home`.
 * @param folder of the lab
 * @param talosconfig file to write
 */
export async function startExampleCluster(
  folder: string,
  { talos, kubernetes }: Versions,
  talosconfig: string,
): Promise<void> {
  const metal = machines.map(({ key, address }) => ({
    key,
    cores: 4,
    memoryMiB: 16_384,
    disks: [{ name: "sda", sizeGiB: 500 }],
    addresses: [address],
    bootImage: { talosVersion: talos, schematic: "0", platform: "metal" as const },
  }));
  const lab = await openLab({ folder, site: siteWith(metal) });
  try {
    if (machines.some(({ key }) => lab.world.state.parts.talos?.machines[key]?.persisted)) {
      throw new Error(`the lab already has the example cluster; name its talosconfig, or delete ${folder}`);
    }
    await withPrivateFolder(async ({ write }, cwd) => {
      const run = (program: string, line: string) =>
        promisify(execFile)(program, line.split(" "), { cwd, env: { ...process.env, ...lab.env } });
      const talosctl = (line: string) => run("talosctl", `--talosconfig talosconfig ${line}`);
      const [{ address: first }] = machines;
      const patches = machines.map(
        (machine) => `--config-patch-${machine.role === "worker" ? "worker" : "control-plane"} @${machine.name}.yaml`,
      );
      for (const machine of machines) await write(`${machine.name}.yaml`, patchOf(machine));
      await run(
        talosctlPath(talos),
        `gen config home https://${first}:6443 --talos-version v1.13 --kubernetes-version ${kubernetes} --install-image ghcr.io/siderolabs/installer:${talos} ${patches.join(" ")}`,
      );
      // A talosctl that was built for the lab lacks `config endpoint`.
      const generated = parseDocument(readFileSync(join(cwd, "talosconfig"), "utf8"));
      generated.setIn(["contexts", "home", "endpoints"], [first]);
      writeAtomically(join(cwd, "talosconfig"), generated.toString());
      await lab.world.clock.sleep(60_000);
      for (const { address, role } of machines)
        await talosctl(`apply-config --insecure -n ${address} --file ${role}.yaml`);
      await lab.world.clock.sleep(180_000);
      await talosctl(`bootstrap -n ${first} -e ${first}`);
      await lab.world.clock.sleep(180_000);
      writeAtomically(talosconfig, readFileSync(join(cwd, "talosconfig"), "utf8"), 0o600);
    });
  } finally {
    await lab.close();
  }
}

function patchOf({ name, address }: (typeof machines)[number]): string {
  const link = {
    deviceSelector: { physical: true },
    addresses: [`${address}/24`],
    routes: [{ network: "0.0.0.0/0", gateway: "192.168.1.1" }],
  };
  return [
    { machine: { network: { interfaces: [link] } } },
    { apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname: name },
  ]
    .map((document) => JSON.stringify(document))
    .join("\n---\n");
}
