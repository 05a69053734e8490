import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { parse, stringify } from "yaml";
import { imageLocations } from "../../../components/talos-image/locations.ts";
import * as ownTemplates from "../../../src/cli/init/templates.ts";
import { sharedSchema } from "../../../src/config/index.ts";
import { forUpgrades } from "../../support/fleet.ts";
import { writeLabKey } from "./default-site.ts";

const project = resolve(import.meta.dirname, "../../..");
const stackFiles = join(project, "examples", "fleet");

/** A site with generated stack files. */
export interface Scenario {
  folder: string;
  /** Cluster stacks, without `shared`. */
  stacks: string[];
  /** Expected number of boot images: one per release and image storage. */
  images: number;
}

/**
 * Writes a site for `clusters` clusters with `nodes` nodes each, with the example's shared file and minimal cluster files.
 * @param folder in the folder in which the package is installed
 */
export function writeScenario(folder: string, clusters: number, nodes: number): Scenario {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  // The installed package can be another version than this repository. A bundle has no such file.
  const templates = join(folder, "../node_modules/orrery/dist/fleet/init/templates.js");
  const { entryText, projectText }: typeof ownTemplates = existsSync(templates)
    ? createRequire(import.meta.url)(templates)
    : ownTemplates;
  writeFileSync(join(folder, "Pulumi.yaml"), projectText("orrery"));
  writeFileSync(join(folder, "index.ts"), entryText);
  for (const name of ["package.json", "package-lock.json"]) cpSync(join(folder, "..", name), join(folder, name));
  symlinkSync("../node_modules", join(folder, "node_modules"));
  writeLabKey(folder);
  const shared = sharedFile();
  writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify(shared));
  const stacks = Array.from({ length: clusters }, (_, index) => `c${String(index + 1).padStart(3, "0")}`);
  for (const [index, stack] of stacks.entries()) {
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), clusterFile(index + 1, nodes, clusters === 1));
  }
  const { proxmox, releases } = sharedSchema.parse(shared.config["orrery:shared"]);
  const images = Object.keys(releases).length * imageLocations(proxmox).length;
  return { folder, stacks, images };
}

/** Runs `work` while a stack file gives the control planes more memory. */
export async function withChange<T>({ folder }: Scenario, stack: string, work: () => Promise<T>): Promise<T> {
  const file = join(folder, `Pulumi.${stack}.yaml`);
  const text = readFileSync(file, "utf8");
  const content = parse(text);
  content.config["orrery:cluster"].controlPlanes.memoryMiB = 12_288;
  writeFileSync(file, stringify(content));
  return work().finally(() => writeFileSync(file, text));
}

/** Removes the capacity limits of the hosts, because all measured clusters run on three hosts. */
function sharedFile() {
  const file = parse(forUpgrades(readFileSync(join(stackFiles, "Pulumi.shared.yaml"), "utf8")));
  for (const host of Object.values<Record<string, unknown>>(file.config["orrery:shared"].proxmox.hosts)) {
    delete host.memoryMiB;
    delete host.threads;
  }
  return file;
}

/** @param hasAddons is false for fleets, whose first `up` would take most of the benchmark's time */
function clusterFile(id: number, nodes: number, hasAddons: boolean): string {
  const controlPlanes = nodes >= 4 ? 3 : 1;
  const cluster = {
    ...parse(readFileSync(join(stackFiles, "Pulumi.luna.yaml"), "utf8")).config["orrery:cluster"],
    id,
    controlPlanes: { count: controlPlanes },
    workers: nodes > controlPlanes ? { wk: { count: nodes - controlPlanes } } : {},
    ...(hasAddons ? {} : { addons: {} }),
  };
  return stringify({ config: { "orrery:cluster": cluster } });
}
