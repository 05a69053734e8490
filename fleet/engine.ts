import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { automation } from "@pulumi/pulumi";
import type { StackFiles } from "../config/load.ts";
import type { Deployed } from "../facts/facts.ts";
import { writeAtomically } from "../io/write-atomically.ts";
import { sharedStack } from "../stacks/names.ts";
import type { Purpose } from "../stacks/options.ts";
import { deployedIn } from "../stacks/read/deployed.ts";
import { runEntry } from "./entry.ts";
import type { Folders } from "./folders.ts";
import { watchPrograms } from "./language-server.ts";
import { separateRejections } from "./rejections.ts";
import type { Bag } from "./resume/identities.ts";
import { type ExportedState, plainOutputs } from "./resume/repair.ts";
import { isStateMissing, setTagInFile, stateInFile, tagsInFile } from "./resume/state-file.ts";

/** The project's name, as in `Pulumi.yaml`. */
export const projectName = "orrery";

export type EngineEvent = automation.EngineEvent;

/** Outputs of a stack, with secrets in plain text. */
export type StackOutputs = Record<string, unknown>;

export interface OperationOptions {
  onEvent: (event: EngineEvent) => void;
  signal: AbortSignal;
}

/** Prevents unnecessary network requests of the engine. */
const quietEngine = {
  PULUMI_SKIP_UPDATE_CHECK: "1",
  PULUMI_AUTOMATION_API_SKIP_VERSION_CHECK: "1",
};

export interface EngineEnvironment {
  /** Environment variables of the engine and its providers. */
  env: Record<string, string>;
  /** URL of the secrets provider for new stacks. @default the user's setting */
  secretsProvider?: string;
}

interface EngineSettings {
  /** Folder of the state files, for a file backend. @default undefined for other backends */
  stateFolder?: string;
  /** Allows protected clusters to be destroyed, as in the lab. @default false */
  unprotected?: boolean;
  /** Stack files to deploy, even if they are edited meanwhile. @default read each time the program runs */
  files?: StackFiles;
}

/** Options of every operation of the engine. */
const quiet = { color: "never", suppressOutputs: true } as const;

/**
 * Opens stacks with the Pulumi engine. The program runs in this process. Reading a state file requires neither the engine
 * nor its SDK.
 */
export class Engine {
  readonly folders: Folders;
  readonly settings: EngineSettings;
  /** Prepares the environment before the first use. */
  readonly environment: () => Promise<EngineEnvironment>;
  private shared?: Promise<Bag | undefined>;

  constructor(folders: Folders, environment: () => Promise<EngineEnvironment>, settings: EngineSettings = {}) {
    this.folders = folders;
    this.environment = environment;
    this.settings = settings;
  }

  async open(name: string): Promise<EngineStack | undefined> {
    const opened = await this.readState(name);
    return opened && new EngineStack(this, name, opened);
  }

  async create(name: string): Promise<EngineStack> {
    const stack = new EngineStack(this, name, {});
    await (await stack.stack()).workspace.createStack(name);
    return stack;
  }

  async readState(stack: string): Promise<ExportedState | undefined> {
    const { stateFolder } = this.settings;
    if (stateFolder !== undefined) {
      if (isStateMissing(stateFolder, projectName, stack)) return undefined;
      const kept = stateInFile(stateFolder, projectName, stack);
      if (kept) return kept;
    }
    try {
      return JSON.parse(await this.run(stack, ["stack", "export"]));
    } catch (error) {
      if (error instanceof Error && /no stack named .* found/.test(error.message)) return undefined;
      throw error;
    }
  }

  /**
   * Returns the outputs of the stack `shared` without secrets; undefined if it is not deployed. Reads them once, because
   * a run completes this stack before any cluster.
   */
  sharedOutputs(): Promise<Bag | undefined> {
    this.shared ??= this.readState(sharedStack).then((state) => state && plainOutputs(state));
    return this.shared;
  }

  async run(stack: string, args: string[]): Promise<string> {
    const { env } = await this.environment();
    const running = promisify(execFile)("pulumi", [...args, "--non-interactive", "--stack", stack], {
      cwd: this.folders.work,
      env: { ...process.env, ...quietEngine, ...env },
      maxBuffer: Number.POSITIVE_INFINITY,
    });
    running.child.stdin?.end();
    const { stdout } = await running.catch(({ stderr, message }: Error & { stderr?: string }) => {
      throw new Error(`pulumi ${args.slice(0, 2).join(" ")} failed: ${stderr?.trim() || message}`);
    });
    return stdout;
  }

  /** @param purpose is read each time the program runs */
  async workspace(purpose: Purpose): Promise<automation.LocalWorkspace> {
    const { automation, output } = await import("@pulumi/pulumi");
    const { version } = await import("@pulumi/pulumi/version.js");
    const { env, secretsProvider } = await this.environment();
    separateRejections();
    watchPrograms();
    let outputs = Promise.resolve<StackOutputs>({});
    // The set-up provides a CLI of at least this version. `PulumiCommand.get` would start a process to check it.
    const pulumiCommand = Reflect.construct(automation.PulumiCommand, ["pulumi", version]);
    const { run } = pulumiCommand;
    pulumiCommand.run = (...call: unknown[]) => {
      const running = run.apply(pulumiCommand, call);
      // Loads the program while the engine starts. If this fails, the program reports the reason.
      loadProgram().catch(() => {});
      return running;
    };
    const workspace = await automation.LocalWorkspace.create({
      program: async () => {
        const made = await runEntry(this.folders.project, {
          folder: this.folders.work,
          files: this.settings.files,
          ...purpose,
        });
        outputs = new Promise((resolve) => {
          output(made).apply((values) => resolve(JSON.parse(JSON.stringify(values))));
        });
        return made;
      },
      workDir: this.folders.work,
      envVars: { ...quietEngine, ...env },
      secretsProvider,
      pulumiCommand,
    });
    // The Automation API requests the outputs after every `up`. The program that just ran in this process has them,
    // including secrets.
    workspace.stackOutputs = async () =>
      Object.fromEntries(Object.entries(await outputs).map(([key, value]) => [key, { value, secret: true }]));
    return workspace;
  }
}

/** Imported on demand: it loads the SDKs of all providers, and some commands do not need it. */
const loadProgram = () => import("../stacks/index.ts");

export class EngineStack {
  readonly name: string;
  /** State when the stack was opened, with encrypted secrets. Other processes can have changed it since. */
  readonly opened: ExportedState;
  private readonly engine: Engine;
  private readonly purpose: Purpose;
  private selected?: Promise<automation.Stack>;

  constructor(engine: Engine, name: string, opened: ExportedState) {
    this.engine = engine;
    this.name = name;
    this.opened = opened;
    this.purpose = { unprotected: engine.settings.unprotected ?? false };
  }

  /** The stack in the Automation API, without the processes that it starts for unused results. */
  stack(): Promise<automation.Stack> {
    this.selected ??= this.select();
    return this.selected;
  }

  private async select(): Promise<automation.Stack> {
    const workspace = await this.engine.workspace(this.purpose);
    const { automation } = await import("@pulumi/pulumi");
    // Commands contain the stack's name, so no stack must be selected.
    workspace.selectStack = async () => {};
    const stack = await automation.Stack.select(this.name, workspace);
    // The Automation API requests this after every operation; the result is not used.
    stack.info = async () => undefined;
    return stack;
  }

  /** Cluster in the state when the stack was opened. */
  get deployed(): Deployed {
    const resources = (this.opened.deployment?.resources ?? []).filter((each) => !each.delete);
    return deployedIn(
      Object.fromEntries(resources.map(({ urn, type, outputs = {} }) => [urn, { type, outputs }] as const)),
    );
  }

  /** File with the objects to check before the next operation. */
  get notesFile(): string {
    return join(this.engine.folders.root, `${this.name}.pending.json`);
  }

  /** @param refresh whether the engine reads all resources from their providers first */
  async preview(options: OperationOptions, afterShared = false, refresh = false): Promise<void> {
    this.purpose.afterShared = afterShared;
    const stack = await this.stack();
    // By default, the engine compares one resource at a time, and a VM takes 40 ms. Updates keep this default.
    stack.workspace.envVars.PULUMI_PARALLEL_DIFF = "true";
    try {
      await stack.preview({ ...options, ...quiet, refresh });
    } finally {
      delete stack.workspace.envVars.PULUMI_PARALLEL_DIFF;
    }
  }

  async up(options: OperationOptions, refresh = false): Promise<StackOutputs> {
    const { outputs } = await (await this.stack()).up({ ...options, ...quiet, refresh });
    return Object.fromEntries(Object.entries(outputs).map(([name, { value }]) => [name, value]));
  }

  /** Removes a node from its cluster and deletes the system disk of its VM. The next {@link up} creates both again. */
  async emptyNode(node: string, machine: string, options: OperationOptions): Promise<void> {
    this.purpose.emptiedNode = node;
    try {
      await (await this.stack()).up({ ...options, ...quiet, target: [machine] });
    } finally {
      delete this.purpose.emptiedNode;
    }
  }

  /** Deletes all resources of the stack. Runs the program, because the resources have hooks. */
  async destroy(options: OperationOptions): Promise<void> {
    this.purpose.destroying = true;
    await (await this.stack()).destroy({ ...options, ...quiet, runProgram: true });
  }

  /** Refreshes the given resources, and removes those that no longer exist from the state. */
  async refresh(urns: string[], options: OperationOptions): Promise<void> {
    await (await this.stack()).refresh({ ...options, ...quiet, target: urns });
  }

  /** Removes locks and marks a running update as cancelled. */
  async cancel(): Promise<void> {
    await (await this.stack()).cancel();
  }

  async outputs(): Promise<StackOutputs> {
    return JSON.parse((await this.run(["stack", "output", "--json", "--show-secrets"])) || "{}");
  }

  /** Returns the stack's state, with encrypted secrets. */
  async exportState(): Promise<ExportedState> {
    const state = await this.engine.readState(this.name);
    if (!state) throw new Error(`stack "${this.name}" no longer exists`);
    return state;
  }

  async importState(state: ExportedState): Promise<void> {
    const file = join(this.engine.folders.root, `${this.name}.import.json`);
    try {
      writeAtomically(file, JSON.stringify(state), 0o600);
      await this.run(["stack", "import", "--file", file]);
    } finally {
      rmSync(file, { force: true });
    }
  }

  async tag(name: string): Promise<string | undefined> {
    const { stateFolder } = this.engine.settings;
    if (stateFolder !== undefined) return tagsInFile(stateFolder, projectName, this.name)[name];
    return JSON.parse(await this.run(["stack", "tag", "ls", "--json"]))[name];
  }

  /** @param value undefined removes the tag */
  async setTag(name: string, value: string | undefined): Promise<void> {
    const { stateFolder } = this.engine.settings;
    if (stateFolder !== undefined && setTagInFile(stateFolder, projectName, this.name, [name, value])) return;
    await this.run(["stack", "tag", ...(value === undefined ? ["rm", name] : ["set", name, value])]);
  }

  private run(args: string[]): Promise<string> {
    return this.engine.run(this.name, args);
  }
}
