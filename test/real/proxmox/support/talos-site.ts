/** A site whose VMs run real Talos. Nothing is simulated, and the test observes it with `talosctl` and `kubectl`. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parse } from "yaml";
import { z } from "zod";
import { mergeValues } from "../../../../catalogue/merge.ts";
import { newestDefaults } from "../../../../config/defaults.ts";
import { readStackFiles } from "../../../../config/load.ts";
import { talosctlPath } from "../../../../machines/tools/required-tools.ts";
import { run } from "../../../../machines/tools/run-tool.ts";
import { requireWithin } from "../../../../machines/wait.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { nodeFlags } from "../../../../tools/node-flags.js";
import { addProgram } from "../../../support/add-program.ts";
import type { Open } from "./client.ts";
import { RealSite } from "./site.ts";
import type { Target } from "./target.ts";

const cliMain = join(import.meta.dirname, "../../../../cli/main.ts");
const values = z.record(z.string(), z.unknown()).default({});
const settingsSchema = z.strictObject({ release: values, cluster: values, upgradeTo: z.string().default("v1.14.1") });

function readSettings(file = process.env.ORRERY_PROXMOX_SETTINGS) {
  const { data, error } = settingsSchema.safeParse((file && parse(readFileSync(file, "utf8"))) || {});
  if (error) throw new Error(`${file}:\n${z.prettifyError(error)}`);
  return data;
}

/** `luna` with one control plane, whose etcd has a partition, and one worker with a data disk. All are encrypted. */
function clusterSettings(encryption: string) {
  const etcd = {
    ...{ apiVersion: "v1alpha1", kind: "VolumeConfig", name: "ETCD" },
    provisioning: { minSize: "2GiB", maxSize: "2GiB" },
    ...(encryption !== "none" && { encryption: { provider: "luks2", keys: [{ slot: 0, [encryption]: {} }] } }),
  };
  const userVolumes = [{ name: "data", diskMatch: "!system_disk && disk.transport != 'ata'", minSizeGiB: 1 }];
  return {
    controlPlanes: { memoryMiB: 4096, diskGiB: 16, patches: [etcd] },
    workers: { wk: { count: 1, cores: 2, memoryMiB: 3072, diskGiB: 16, dataDisksGiB: [2], userVolumes } },
    machine: { diskEncryption: encryption },
    addons: { coredns: true },
  };
}

export class TalosSite {
  readonly settings = readSettings();
  readonly hosts: RealSite;
  readonly folder: string;

  /** @param earlier folder of an earlier run, whose VMs still exist */
  constructor(target: Target, earlier?: string) {
    this.hosts = new RealSite(target, ["shared", "luna"]);
    this.folder = earlier ?? this.hosts.files.folder;
    if (earlier) {
      this.hosts.files.remove();
      Object.assign(this.hosts.files, { folder: earlier });
      // The steps delete disks and VMs by their IDs.
      const { id } = this.plan.config;
      if (id !== target.id) throw new Error(`${earlier} has the cluster ID ${id}; set ORRERY_PROXMOX_ID=${id}`);
      return;
    }
    const { release, cluster } = this.settings;
    const encryption = (cluster.machine as Open)?.diskEncryption ?? "nodeID";
    this.editRelease((config) => Object.assign(config, mergeValues({ ...config, talos: "v1.14.0" }, release)));
    this.edit((config) => Object.assign(config, [config, clusterSettings(encryption), cluster].reduce(mergeValues)));
    mkdirSync(join(this.folder, "state"));
    addProgram(this.folder);
  }

  get plan() {
    return planCluster("luna", readStackFiles(this.folder), { kept: { defaults: newestDefaults } });
  }

  edit(change: (config: Open) => void): void {
    this.hosts.edit("luna", change);
  }

  editRelease(change: (release: Open) => void): void {
    this.hosts.edit("shared", (config) => change(config.releases.stable));
  }

  /** Runs the Pulumi CLI, and returns its output. */
  pulumi(line: string, outcome: "succeeds" | "fails" = "succeeds"): Promise<string> {
    return this.command(`pulumi ${line}`, "pulumi", [...line.split(" "), "--non-interactive"], outcome);
  }

  /** Runs `pulumi up` for the cluster. */
  up(outcome?: "fails"): Promise<string> {
    return this.pulumi("up --yes --stack luna", outcome);
  }

  /** Runs the Orrery CLI, and returns its output. */
  orrery(line: string, outcome: "succeeds" | "fails" = "succeeds"): Promise<string> {
    const args = [...nodeFlags, cliMain, ...line.split(" "), "--folder", this.folder];
    return this.command(`orrery ${line}`, process.execPath, args, outcome);
  }

  async saveCredentials(): Promise<void> {
    for (const name of ["talosconfig", "kubeconfig"]) {
      const child = this.start("pulumi", ["stack", "output", name, "--show-secrets", "--stack", "luna"]);
      writeFileSync(join(this.folder, name), Buffer.concat(await child.stdout.toArray()), { mode: 0o600 });
    }
  }

  /** @param node name or address */
  talosctl(node: string, ...args: string[]): Promise<string> {
    const { nodes, release } = this.plan.facts;
    const address = nodes.find(({ name }) => name === node)?.addresses[0] ?? node;
    const target = ["--talosconfig", join(this.folder, "talosconfig"), "-n", address, "-e", address];
    return outputOf(talosctlPath(release.talos, true), [...target, ...args]);
  }

  kubectl(...args: string[]): Promise<string> {
    return outputOf("kubectl", ["--kubeconfig", join(this.folder, "kubeconfig"), ...args]);
  }

  bootOf(node: string): Promise<string> {
    return this.talosctl(node, "read", "/proc/sys/kernel/random/boot_id");
  }

  /** Repeats work until it throws no error, for as long as the stack file gives a node. */
  eventually(work: () => Promise<unknown>): Promise<void> {
    return requireWithin(this.plan.config.rollout.healthTimeoutSeconds, async () => void (await work()));
  }

  private start(program: string, args: string[]) {
    const { ORRERY_PROXMOX_ADMIN_TOKEN: _admin, ...inherited } = process.env;
    const state = { PULUMI_BACKEND_URL: pathToFileURL(join(this.folder, "state")).href };
    const env = { ...inherited, ...state, PULUMI_CONFIG_PASSPHRASE: "test" };
    return spawn(program, args, { cwd: this.folder, env, stdio: ["ignore", "pipe", "pipe"] });
  }

  /** Also appends the output to `commands.log`. */
  private async command(title: string, program: string, args: string[], outcome: string): Promise<string> {
    let output = "";
    const log = (text: string) => {
      appendFileSync(join(this.folder, "commands.log"), text);
      if (process.env.ORRERY_TEST_LOGS?.includes("orrery")) process.stderr.write(text);
    };
    log(`\n${new Date().toISOString()} ${title}\n`);
    const child = this.start(program, args);
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        log(text);
      });
    }
    const [code] = await once(child, "close");
    const isExpected = (code === 0) === (outcome === "succeeds");
    assert.ok(isExpected, `${title} has ended with the exit code ${code}:\n${output.slice(-3000)}`);
    return output;
  }
}

async function outputOf(program: string, args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutSeconds: 120 });
  assert.equal(code, 0, `${args.slice(2).join(" ")}: ${stderr}`);
  return stdout;
}
