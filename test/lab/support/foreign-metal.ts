/** A cluster of bare-metal machines in the lab that was built with plain `talosctl`. */
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { stringify } from "yaml";
import { compareVersions } from "../../../src/config/compatibility.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { openLab, siteOf } from "../../../src/lab/lab.ts";
import { emptySchematic } from "../../../src/operations/observed/configured-versions.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import type { TestSite } from "./site.ts";

export interface ForeignMachine {
  role: "controlplane" | "worker";
  address: string;
  /** Of its installer. @default Talos' default installer */
  schematic?: object;
  /** Whether that installer is signed. @default false */
  secureBoot?: boolean;
  /** Another installer, without its tag. */
  installer?: string;
  /** Its own version. The configurations have the format of the oldest one. @default that of the release */
  talos?: string;
  /** Of its own configuration. @default see `talos` */
  format?: string;
  /** @default that of the release */
  kubernetes?: string;
  patches: object[];
}

/** @param machines of which the first is the control plane @returns path of the talosconfig */
export async function startForeignMetal(site: TestSite, machines: ForeignMachine[]): Promise<string> {
  const files = readStackFiles(site.folder);
  const { talos = "", kubernetes = "" } = files.shared.releases.stable ?? {};
  const cwd = join(site.folder, "talos");
  mkdirSync(cwd, { recursive: true });
  const run = (program: string, line: string, env = {}) =>
    promisify(execFile)(program, line.split(" "), { cwd, env: { ...process.env, ...env } });
  const first = machines[0]?.address;
  const [format] = machines.map((each) => each.talos ?? talos).sort(compareVersions);
  const generate = `gen config home https://${first}:6443 --with-secrets secrets.yaml --talos-version ${format} --kubernetes-version ${kubernetes}`;
  // Later versions have an RSA key, which takes seconds.
  await run(talosctlPath(talos), "gen secrets --talos-version v1.6");
  await run(talosctlPath(talos), `${generate} -t talosconfig -o talosconfig`);
  const schematics: Record<string, string> = { [emptySchematic]: "customization: {}\n" };
  for (const { role, address, schematic, secureBoot, installer, patches, ...own } of machines) {
    const flags = patches.map((patch, index) => {
      writeFileSync(join(cwd, `${address}-${index}.yaml`), stringify(patch));
      return `--config-patch @${address}-${index}.yaml`;
    });
    if (own.format) flags.push(`--talos-version ${own.format}`);
    if (own.kubernetes) flags.push(`--kubernetes-version ${own.kubernetes}`);
    if (own.talos) flags.push(`--install-image ghcr.io/siderolabs/installer:${own.talos}`);
    if (installer) flags.push(`--install-image ${installer}:${talos}`);
    if (schematic) {
      schematics[sha256(stringify(schematic))] = stringify(schematic);
      flags.push(
        `--install-image factory.talos.dev/metal-installer${secureBoot ? "-secureboot" : ""}/${sha256(stringify(schematic))}:${talos}`,
      );
    }
    await run(talosctlPath(talos), [generate, `-t ${role} -o ${address}.yaml`, ...flags].join(" "));
  }
  site.changeWorld(({ parts }) => Object.assign(parts.talos?.schematics ?? {}, schematics));

  const metal = machines.map(({ address, talos: talosVersion = talos }, index) => ({
    ...{ key: `metal/1c:69:7a:00:00:0${index + 1}`, cores: 4, memoryMiB: 16_384, addresses: [address] },
    disks: [{ name: "sda", sizeGiB: 500 }],
    bootImage: { talosVersion, schematic: "0", platform: "metal" } as const,
  }));
  const lab = await openLab({ folder: join(site.folder, ".orrery/lab"), site: { ...siteOf(files), metal } });
  try {
    const talosctl = (line: string) => run("talosctl", `--talosconfig talosconfig ${line}`, lab.env);
    await lab.world.clock.sleep(60_000);
    for (const { address } of machines) await talosctl(`apply-config --insecure -n ${address} --file ${address}.yaml`);
    await lab.world.clock.sleep(180_000);
    await talosctl(`bootstrap -n ${first} -e ${first}`);
    await lab.world.clock.sleep(180_000);
  } finally {
    await lab.close();
  }
  return join(cwd, "talosconfig");
}
