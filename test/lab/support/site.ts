import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import type { EngineStack, OperationOptions } from "../../../src/cli/engine/engine.ts";
import type { Display } from "../../../src/cli/progress/display.ts";
import type { RunOptions } from "../../../src/cli/progress/run-options.ts";
import { replaceNode } from "../../../src/cli/run/replace.ts";
import type { RunOutcome, StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { clusterStacksIn, readStackFiles } from "../../../src/config/load.ts";
import { openLab, siteOf } from "../../../src/lab/lab.ts";
import type { WorldRecord, WorldState } from "../../../src/lab/world/state.ts";
import { forUpgrades } from "../../support/fleet.ts";
import { requestOf } from "../../support/run-request.ts";
import { runImages, runReplace, runRequest, runUpgrade } from "./checked-runs.ts";
import { deployOrCopy } from "./deployed-labs.ts";
import { withPlainStack } from "./plain-stack.ts";

/** Faults during a run. */
export type Mishaps = Pick<RunOptions, "faults" | "seed" | "kubeconfig" | "skipUpToDate" | "previewFirst"> & {
  /** Node for which the run takes the steps of `replace`. @default none */
  replacedNode?: string;
};

/** A message of the engine or of the program. */
export interface EngineMessage {
  /** `info`, `info#err`, `warning` or `error`. */
  severity: string;
  text: string;
}

const project = join(import.meta.dirname, "..", "..", "..");
const examples = join(project, "examples");

/** A display without output. */
export const silent: Display = { phase() {}, finish() {}, async close() {} };

/** Each use gets a new signal. Pulumi's SDK never removes its listeners, which keep the whole run in memory. */
export const neverStopped = {
  get run(): AbortSignal {
    return new AbortController().signal;
  },
  get engine(): AbortSignal {
    return new AbortController().signal;
  },
};

/** A temporary project folder with the example's stack files and an empty lab. */
export class TestSite {
  readonly folder: string;

  /**
   * @param stacks whose files are included
   * @param example folder in `examples` with the files
   */
  constructor(stacks = ["shared", "luna"], example = "fleet", folder = mkdtempSync(join(tmpdir(), "orrery-lab-"))) {
    this.folder = folder;
    copyFileSync(join(project, "Pulumi.yaml"), join(folder, "Pulumi.yaml"));
    for (const stack of stacks) this.addStack(stack, example);
  }

  /** Returns examples/home for a test that sets its own machines and add-ons. */
  static onBareMetal(): TestSite {
    const site = new TestSite(["shared", "home"], "home").withoutBackups();
    site.edit("home", (config) => delete config.delivery);
    site.edit("shared", (config) => delete (config.releases as { stable: { charts?: object } }).stable.charts);
    return site;
  }

  /** Runs the Orrery CLI in the lab: `up luna`. */
  async run(line: string, display: Display = silent, { replacedNode, ...mishaps }: Mishaps = {}): Promise<RunOutcome> {
    const request = requestOf([...line.split(" "), "--lab", "--folder", this.folder]);
    const options: RunOptions = {
      display: () => display,
      stop: neverStopped,
      // Tests compare the engine's results.
      skipUpToDate: false,
      // Most faults only affect the deployment.
      previewFirst: mishaps.faults === undefined,
      ...mishaps,
    };
    const outcome = await runRequest(
      request,
      options,
      replacedNode ? (run) => replaceNode(run, replacedNode) : undefined,
    );
    if (!outcome) throw new Error("the run was refused");
    return outcome;
  }

  /**
   * Prepares a new site like `up <stack>`, but copies the lab, with its secrets, if this run has deployed the same files.
   * A test that has changed the environment or the clock, or that checks the first `up`, needs {@link succeed}.
   */
  deploy(stack: string): Promise<void> {
    return deployOrCopy(this, stack);
  }

  /** Creates a node again. */
  async replace(stack: string, node: string, mishaps: Mishaps = {}): Promise<void> {
    const request = { verb: "replace", stack, node, lab: true, json: false, parallel: 2, folder: this.folder } as const;
    const outcome = await runReplace(request, { display: () => silent, stop: neverStopped, ...mishaps });
    if (!outcome?.ok)
      throw new Error(JSON.stringify(outcome?.stacks.map(({ failure, skipped }) => failure ?? skipped)));
  }

  /** Deletes the boot images that are not used. */
  async pruneImages(): Promise<void> {
    const request = { verb: "images", prune: true, lab: true, json: false, parallel: 2, folder: this.folder } as const;
    const outcome = await runImages(request, { display: () => silent, stop: neverStopped });
    if (!outcome?.ok) throw new Error(JSON.stringify(outcome?.stacks.map(({ failure }) => failure)));
  }

  /** Upgrades a cluster to the release in its stack file, and returns the steps. */
  async upgrade(stack: string, mishaps: Mishaps = {}): Promise<string[]> {
    const request = { verb: "upgrade", stack, lab: true, json: false, parallel: 2, folder: this.folder } as const;
    const steps: string[] = [];
    const options = { display: () => silent, stop: neverStopped, ...mishaps };
    const outcome = await runUpgrade(request, options, (step) => steps.push(step));
    if (!outcome?.ok)
      throw new Error(JSON.stringify(outcome?.stacks.map(({ failure, skipped }) => failure ?? skipped)));
    return steps;
  }

  /**
   * Runs the Orrery CLI, and throws an error with the reasons if a stack fails.
   * @param previewFirst is false for an `up` whose preview would only cost time
   */
  async succeed(
    line: string,
    display: Display = silent,
    previewFirst = display !== silent,
  ): Promise<Record<string, StackOutcome>> {
    const outcome = await this.run(line, display, { previewFirst });
    const failures = outcome.stacks.filter(({ result }) => result === "failed" || result === "skipped");
    if (failures.length > 0) {
      throw new Error(
        failures
          .map(({ stack, failure, skipped, changes }) => {
            const wanted = changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`);
            return `${stack}: ${JSON.stringify(failure ?? skipped)}; ${wanted.join(", ")}`;
          })
          .join("\n"),
      );
    }
    return Object.fromEntries(outcome.stacks.map((stack) => [stack.stack, stack]));
  }

  /** Runs `pulumi refresh`, which reads all resources of a stack. */
  async refresh(name: string): Promise<void> {
    await this.withEngine(name, async (stack, options) => {
      const urns = (stack.opened.deployment?.resources ?? []).map(({ urn }) => urn);
      await stack.refresh(urns, options);
    });
  }

  /**
   * Uses a stack with the engine alone, like the Pulumi CLI, without the Orrery CLI's checks and repairs.
   * @param work receives the stack, options for its operations, and the engine's messages so far
   */
  async withEngine(
    name: string,
    work: (stack: EngineStack, options: OperationOptions, messages: EngineMessage[]) => Promise<void>,
  ): Promise<void> {
    const messages: EngineMessage[] = [];
    const onEvent: OperationOptions["onEvent"] = ({ diagnosticEvent: event }) => {
      const severity: string = event?.severity ?? "debug";
      if (event && severity !== "debug") messages.push({ severity, text: event.message.trim() });
    };
    const signal = neverStopped.engine;
    await withPlainStack(this.folder, name, { mustExist: true }, (stack) => work(stack, { onEvent, signal }, messages));
  }

  /** Copies a stack file from a folder in `examples`. */
  addStack(stack: string, example = "fleet"): void {
    const name = `Pulumi.${stack}.yaml`;
    const text = readFileSync(join(examples, example, name), "utf8");
    writeFileSync(join(this.folder, name), ["fleet", "home"].includes(example) ? forUpgrades(text) : text);
  }

  /** Changes a stack file. */
  edit(stack: string, change: (config: Record<string, unknown>) => void): void {
    const file = join(this.folder, `Pulumi.${stack}.yaml`);
    const content = parse(readFileSync(file, "utf8"));
    change(content.config[stack === "shared" ? "orrery:shared" : "orrery:cluster"]);
    writeFileSync(file, stringify(content));
  }

  /** Removes the setting `backup` of an example, and so the add-ons that it implies. */
  withoutBackups(): this {
    for (const stack of ["shared", ...clusterStacksIn(this.folder)]) this.edit(stack, (config) => delete config.backup);
    return this;
  }

  /** Adds the release `candidate`: Talos 1.12 from the Image Factory, with BIRD instead of FRR. */
  addCandidate(): void {
    this.edit("shared", (config) => {
      const { releases } = config as { releases: Record<string, unknown> };
      const extensions = ["qemu-guest-agent", "bird2"].map((name) => ({ name: `siderolabs/${name}` }));
      const versions = { talos: "v1.12.0", kubernetes: "1.32.10", cilium: "1.18.4" };
      releases.candidate = { ...versions, image: { source: "factory" }, extensions, bgpSpeaker: "bird" };
    });
  }

  /** Returns the lab's saved state. */
  world(): WorldState {
    return JSON.parse(this.read(".orrery/lab/world.json"));
  }

  /** Changes the lab's state between two runs, like another user. */
  changeWorld(change: (world: WorldState) => void): void {
    const world = this.world();
    change(world);
    writeFileSync(join(this.folder, ".orrery/lab/world.json"), JSON.stringify(world));
  }

  /** Advances the lab's time while nothing runs. */
  async pass(seconds: number): Promise<void> {
    const lab = await openLab({ folder: join(this.folder, ".orrery/lab"), site: siteOf(readStackFiles(this.folder)) });
    await lab.world.clock.sleep(seconds * 1000);
    await lab.close();
  }

  /** Returns the events since a mark, by type. */
  recordsSince(mark: number, kind?: string): WorldRecord[] {
    return this.world()
      .records.slice(mark)
      .filter((record) => kind === undefined || record.kind === kind);
  }

  /** Returns a mark for the current end of the events. */
  mark(): number {
    return this.world().records.length;
  }

  /** Returns the text of a file in the project folder. */
  read(path: string): string {
    return readFileSync(join(this.folder, path), "utf8");
  }

  /** Returns the permissions of a file in the project folder. */
  mode(path: string): number {
    return statSync(join(this.folder, path)).mode & 0o777;
  }

  /**
   * Returns all files in the project folder without following links, because the work folder contains one to the folder
   * itself.
   */
  files(folder = this.folder): string[] {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return this.files(path);
      return entry.isFile() ? [path] : [];
    });
  }

  /** Deletes the folder. */
  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
