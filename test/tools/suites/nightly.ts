/** Derives the jobs of the nightly workflow from the files that are tagged `@nightly`. */
import { basename } from "node:path";
import { type RealFile, realFiles } from "./files.ts";
import { sourcesOf } from "./needs.ts";

/** An entry of the workflow's matrix. */
export interface Job {
  name: string;
  minutes: number;
  /** Packages of Ubuntu, separated by spaces. */
  apt: string;
  /** Entries of tools/test-tools.ts, separated by spaces. */
  environments: string;
  script: string;
  asRoot: boolean;
}

interface Run {
  commands: string[];
  /** Needs of the commands, in addition to those of the file. */
  needs: string[];
  minutes: number;
}

export function nightlyJobs(root: string): Job[] {
  return realFiles(root)
    .filter(({ command }) => command === "nightly")
    .map((file) => jobOf(file, file.name.startsWith("talos/") ? withTalos(file) : withKubernetes(file)));
}

function withKubernetes({ name }: RealFile): Run {
  return { commands: [`npm run test:real:kubernetes -- ${basename(name)}`], needs: [], minutes: 90 };
}

function withTalos({ name, driver = "qemu" }: RealFile): Run {
  // Only root can use KVM on a hosted runner.
  const needs = { docker: ["docker"], qemu: ["qemu-system-x86_64", "ovmf", "genisoimage", "dnsmasq", "root"] }[driver];
  if (!needs) throw new Error(`${name}: @driver must be docker or qemu, got "${driver}"`);
  const command = `ORRERY_TALOS_DRIVER=test/real/talos/${driver}.sh npm run test:real:talos -- ${basename(name)}`;
  return { commands: [command], needs: [...needs, "kubectl"], minutes: 180 };
}

function jobOf({ name, needs }: RealFile, run: Run): Job {
  const used = sourcesOf({ name, needs: [...needs, ...run.needs] });
  return {
    name,
    minutes: run.minutes,
    apt: used.flatMap(({ apt }) => apt ?? []).join(" "),
    environments: [...new Set(used.flatMap(({ environment }) => environment ?? []))].join(" "),
    script: [...used.flatMap(({ commands }) => commands ?? []), ...run.commands].join("\n"),
    asRoot: used.some(({ asRoot }) => asRoot),
  };
}
