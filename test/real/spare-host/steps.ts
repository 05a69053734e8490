/** The steps of the test. Each one runs commands of the manual, and checks their effect on the hosts or the nodes. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { creationNeeds, ownNeeds } from "../../../src/cli/doctor/privileges.ts";
import type { Session } from "../../../src/cli/init/connect.ts";
import { saveToken } from "../../../src/cli/project/saved-access.ts";
import type { RunOutcome } from "../../../src/cli/summary/outcome.ts";
import { createToken } from "../../../src/cli/tokens/create.ts";
import { newest } from "../../../src/cli/tokens/script.ts";
import { readStackFiles, stackFileName } from "../../../src/config/load.ts";
import { shellWord } from "../../../src/model/shell-word.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { projectFolder } from "../../../src/setup/places.js";
import type { Invocation, RunOrrery } from "./commands.ts";
import type { HostObjects } from "./host-objects.ts";
import { freshApi } from "./login.ts";
import { objectsOf, releaseOf, sharedFile, type TestPlan, withEncryption, withRelease } from "./plan.ts";
import { namesOf } from "./record.ts";
import type { Report } from "./report.ts";
import { chooseUpgrade, type NodeVersions, type PublishedVersions, textOf, type Upgrade } from "./versions.ts";

const stepNames = ["install", "init", "doctor", "up", "upgrade", "move", "destroy"] as const;
const moveSeconds = 3600;

export function stepsOf({ record }: TestPlan) {
  return stepNames.filter((name) => name !== "move" || record.moveTo);
}

interface Context extends TestPlan, Pick<Invocation, "env" | "signal"> {
  site: string;
  session: Session;
  objects: HostObjects;
  report: Report;
  runOrrery: RunOrrery;
  published: PublishedVersions;
  log(text: string): void;
}

export class Steps implements Record<(typeof stepNames)[number], () => Promise<void>> {
  private readonly context: Context;
  private readonly names: ReturnType<typeof namesOf>;
  /** Set by the step `init`. */
  private versions!: Upgrade;

  constructor(context: Context) {
    this.context = context;
    this.names = namesOf(context.record.id);
    if (context.session.needsVariable) context.env.PROXMOX_VE_INSECURE = "true";
  }

  async install(): Promise<void> {
    await this.orrery(["init", this.context.site, "--install-only"], { cwd: projectFolder });
  }

  async init(): Promise<void> {
    const { session, planned, answers, record, site, report, env, published } = this.context;
    const { project, pool, cluster, kernelArgument } = this.names;
    const forMove = record.moveTo ? creationNeeds(planned, newest, "/vms", [record.moveTo]) : [];
    // `init --create-token` would extend the user and the roles of a site that exists.
    const token = await createToken(freshApi(session), [...ownNeeds(planned, newest), ...forMove], pool, this.names);
    report.secrets.push(token.replace(/.*=/, ""));
    const trust = session.insecure ? ["--insecure"] : session.authority ? ["--fingerprint", session.fingerprint] : [];
    const options = { name: project, endpoint: session.endpoint, backend: "local", ...answers };
    const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
    await this.orrery(["init", "--yes", ...trust, ...args], { env: { ...env, PROXMOX_VE_API_TOKEN: token } });
    saveToken(site, "PROXMOX_VE_API_TOKEN", token);

    // `init` writes the newest patches that it finds.
    const release = releaseOf(readStackFiles(site));
    const { kubernetes = release.kubernetes } = this.context;
    this.versions = await chooseUpgrade({ ...release, kubernetes }, published);
    this.editRelease({ ...this.versions.from, kernelArguments: [kernelArgument] });
    const clusterFile = join(site, stackFileName(cluster));
    if (record.moveTo) writeFileSync(clusterFile, withEncryption(readFileSync(clusterFile, "utf8")));
    // The cleanup only finds what the record has.
    const files = readStackFiles(site);
    const written = objectsOf({ files, plans: { [cluster]: planCluster(cluster, files) } });
    if (!isDeepStrictEqual({ ...record, ...written }, record)) {
      throw new Error("init has planned other VMs or images than those that you have confirmed; run the test again");
    }
  }

  async doctor(): Promise<void> {
    await this.orrery(["doctor"]);
  }

  async up(): Promise<void> {
    await this.orrery(["up", "--yes"]);
    await this.requireRunning(this.versions.from);
  }

  async upgrade(): Promise<void> {
    this.editRelease(this.versions.to);
    await this.orrery(["preview"]);
    await this.orrery(["up", "--yes"]);
    await this.requireRunning(this.versions.to);
  }

  /** Does what "Move Storage" does in Proxmox VE. The key of the disks is the VM's UUID, so a node only comes back if that stays. */
  async move(): Promise<void> {
    const { objects, session, record, log } = this.context;
    const { moveTo: storage = "" } = record;
    for (const { name, path } of await objects.vms()) {
      await freshApi(session).run("POST", `${path}/move_disk`, { disk: "scsi0", storage, delete: "1" }, moveSeconds);
      log(`Moved the disk of ${name} to ${storage}.\n`);
    }
    await this.orrery(["up", "--refresh", "--yes"]);
    await this.orrery(["reboot", this.names.cluster, ...record.vms.map(({ name }) => name), "--power-cycle", "--yes"]);
    await this.requireRunning(this.versions.to);
    for (const { name, config } of await objects.vms()) {
      if (!config.scsi0?.startsWith(`${storage}:`)) throw new Error(`the disk of ${name} is no longer on ${storage}`);
    }
  }

  async destroy(): Promise<void> {
    const { objects } = this.context;
    await this.orrery(["destroy", "--yes"]);
    const left = [...(await objects.vms()), ...(await objects.disks()), ...(await objects.images())];
    if (left.length > 0) throw new Error(`destroy has left ${left.map(({ name }) => name).join(", ")}`);
  }

  /** Adds the state and the logs of the nodes to the report, while they still exist. */
  async collectBundle(): Promise<void> {
    const { site, report, signal } = this.context;
    if (!existsSync(join(site, sharedFile))) return;
    const file = join(site, "support.txt");
    await this.orrery(["support", "--to", file], { signal: AbortSignal.any([signal, AbortSignal.timeout(600_000)]) });
    report.bundle = readFileSync(file, "utf8");
  }

  private async requireRunning(wanted: NodeVersions): Promise<void> {
    const { objects, record, log } = this.context;
    const running = (await objects.vms()).filter(({ isRunning }) => isRunning).map(({ vmId }) => vmId);
    const { cluster } = this.names;
    await this.orrery(["status", cluster, "--wait", "--strict"]);
    const { stacks }: RunOutcome = JSON.parse(await this.orrery(["status", cluster, "--json"]));
    const nodes = stacks.flatMap(({ summary }) => (summary?.kind === "cluster" ? summary.nodes : []));
    for (const { name, vmId } of record.vms) {
      if (!running.includes(vmId)) throw new Error(`VM ${vmId} of node ${name} is not running`);
      const { state = "missing", versions = {} } = nodes.find((node) => node.name === name) ?? {};
      if (state !== "ready") throw new Error(`node ${name} is ${state}`);
      if (textOf(versions) !== textOf(wanted)) {
        throw new Error(`node ${name} runs ${textOf(versions)} instead of ${textOf(wanted)}`);
      }
    }
    log(`All VMs run, and their nodes are ready with ${textOf(wanted)}.\n`);
  }

  private editRelease(settings: NodeVersions & { kernelArguments?: string[] }): void {
    const file = join(this.context.site, sharedFile);
    writeFileSync(file, withRelease(readFileSync(file, "utf8"), settings));
    this.context.log(`Set ${textOf(settings)} in ${sharedFile}.\n`);
  }

  /** Returns the standard output. @throws Error if the command fails */
  private async orrery(args: string[], changes: Partial<Invocation> = {}): Promise<string> {
    const { site: cwd, env, signal, runOrrery, log } = this.context;
    log(`$ npx orrery ${args.map(shellWord).join(" ")}\n`);
    let stdout = "";
    const onOutput: Invocation["onOutput"] = (text, stream) => {
      if (stream === "stdout") stdout += text;
      if (stream === "stderr" || !args.includes("--json")) log(text);
    };
    const code = await runOrrery({ args, cwd, env, signal, onOutput, ...changes });
    signal.throwIfAborted();
    if (code !== 0) throw new Error(`orrery ${args[0]} has failed with the exit code ${code}`);
    return stdout;
  }
}
