import { join } from "node:path";
import type { automation } from "@pulumi/pulumi";
import type { StackFiles } from "../../config/load.ts";
import type { Deployed } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { sharedStack } from "../../stacks/names.ts";
import type { Purpose } from "../../stacks/options.ts";
import { backendUrl, canBeCloud } from "../backend/login.ts";
import type { Folders } from "../project/folders.ts";
import { userAgent } from "../resume/cloud-locks.ts";
import { deployedOf } from "../state/deployed.ts";
import type { Bag, ExportedState } from "../state/format.ts";
import { type Lock, locksIn } from "../state/locks.ts";
import { plainOutputs } from "../state/secrets.ts";
import { type ReadOptions, StackState } from "../state/stack-state.ts";
import { StateFolder } from "../state/state-folder.ts";
import { runCli } from "./cli.ts";
import { runEntry } from "./entry.ts";
import { openWorkspace, readOutputs } from "./workspace.ts";

export type EngineEvent = automation.EngineEvent;

/** Outputs of a stack, with secrets in plain text. */
export type StackOutputs = Record<string, unknown>;

export interface OperationOptions {
  onEvent: (event: EngineEvent) => void;
  signal: AbortSignal;
}

export interface EngineEnvironment {
  /** Environment variables of the engine and its providers. */
  env: Record<string, string>;
  /** URL of the secrets provider for new stacks. @default the user's setting */
  secretsProvider?: string;
}

interface EngineSettings {
  /** Allows protected clusters to be destroyed, as in the lab. @default false */
  unprotected?: boolean;
  /** Stack files to deploy, even if they are edited meanwhile. @default read each time the program runs */
  files?: StackFiles;
}

/** Secrets provider in a state. Those of clouds and of Vault have a URL. */
interface SecretsProvider {
  type?: string;
  state?: { url?: string };
}

/** Options of every operation of the engine. */
const common = { color: "never", suppressOutputs: true, userAgent } as const;

/** Opens stacks with the Pulumi CLI, in any backend. The program runs in this process. */
export class Engine {
  readonly folders: Folders;
  readonly settings: EngineSettings;
  /** Prepares the environment before the first use. */
  readonly environment: () => Promise<EngineEnvironment>;
  private shared?: Promise<Bag | undefined>;
  private folder?: StateFolder;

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
    await stack.stack("create");
    return stack;
  }

  /** Returns undefined if only the CLI can read the backend. */
  async stateFolder(): Promise<StateFolder | undefined> {
    const { env } = await this.environment();
    this.folder ??= StateFolder.find(this.folders.work, { ...process.env, ...env });
    return this.folder;
  }

  async readState(stack: string): Promise<ExportedState | undefined> {
    try {
      return (await this.stateFolder())?.state(stack) ?? JSON.parse(await this.run(stack, ["stack", "export"]));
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

  /** @param input standard input of the CLI */
  async run(stack: string, args: string[], input?: string): Promise<string> {
    const { env } = await this.environment();
    return runCli([...args, "--stack", stack], this.folders.work, env, input);
  }

  /** @param purpose is read each time the program runs */
  async workspace(purpose: Purpose): Promise<automation.Workspace> {
    const { env, secretsProvider } = await this.environment();
    return openWorkspace({
      program: () =>
        runEntry(this.folders.project, {
          folder: this.folders.work,
          files: this.settings.files,
          env: process.env,
          ...purpose,
        }),
      workDir: this.folders.work,
      envVars: env,
      secretsProvider,
    });
  }
}

export class EngineStack {
  readonly name: string;
  /** State when the stack was opened, with encrypted secrets. Other processes can have changed it since. */
  readonly opened: ExportedState;
  readonly state: StackState;
  private readonly engine: Engine;
  /** Is read each time the program runs. */
  readonly purpose: Purpose;
  private selected?: Promise<automation.Stack>;
  private tags?: Record<string, string | undefined>;

  constructor(engine: Engine, name: string, opened: ExportedState) {
    this.engine = engine;
    this.name = name;
    this.opened = opened;
    this.state = new StackState({
      name,
      export: (options) => this.export(options),
      import: async (state) => void (await engine.run(name, ["stack", "import"], JSON.stringify(state))),
      isLocked: async () => (await this.locks()).length > 0,
    });
    this.purpose = { unprotected: engine.settings.unprotected ?? false };
  }

  /** The stack in the Automation API. */
  stack(how: "select" | "create" = "select"): Promise<automation.Stack> {
    this.selected ??= this.engine.workspace(this.purpose).then(async (workspace) => {
      const { automation } = await import("@pulumi/pulumi");
      return automation.Stack[how](this.name, workspace);
    });
    return this.selected;
  }

  /** Cluster in the state when the stack was opened. */
  get deployed(): Deployed {
    return deployedOf(this.opened);
  }

  /** False if the backend is known to be self-managed. */
  get canBeInCloud(): boolean {
    return canBeCloud(backendUrl(this.engine.folders.work));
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
      await stack.preview({ ...options, ...common, refresh });
    } finally {
      delete stack.workspace.envVars.PULUMI_PARALLEL_DIFF;
    }
  }

  async up(options: OperationOptions): Promise<StackOutputs> {
    const { outputs } = await (await this.stack()).up({ ...options, ...common });
    return Object.fromEntries(Object.entries(outputs).map(([name, { value }]) => [name, value]));
  }

  /** Removes a node from its cluster and deletes the system disk of its VM. The next {@link up} creates both again. */
  async emptyNode(node: string, machine: string, options: OperationOptions): Promise<void> {
    this.purpose.emptiedNode = node;
    try {
      await (await this.stack()).up({ ...options, ...common, target: [machine] });
    } finally {
      delete this.purpose.emptiedNode;
    }
  }

  /** Deletes all resources of the stack. Runs the program, because the resources have hooks. */
  async destroy(options: OperationOptions): Promise<void> {
    this.purpose.destroying = true;
    await (await this.stack()).destroy({ ...options, ...common, runProgram: true });
  }

  /** Refreshes the given resources, or all for an empty list, and removes those that no longer exist from the state. */
  async refresh(urns: string[], options: OperationOptions): Promise<void> {
    await (await this.stack()).refresh({ ...options, ...common, target: urns });
  }

  /**
   * Returns the locks of other processes in a self-managed backend. The CLI has no command for this, but it locks a stack
   * before it refuses to create it a second time.
   * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/backend.go (`CreateStack`).
   */
  async locks(): Promise<Lock[]> {
    const { type, state } = (this.opened.deployment?.secrets_providers ?? {}) as SecretsProvider;
    // Only Pulumi Cloud has this provider.
    if (!this.opened.deployment || type === "service") return [];
    if ((await this.engine.stateFolder())?.isLocked(this.name) === false) return [];
    const provider = state?.url ?? type ?? (await this.engine.environment()).secretsProvider ?? "default";
    return locksIn(await this.run(["stack", "init", "--no-select", "--secrets-provider", provider]).catch(messageOf));
  }

  /** Removes locks and marks a running update as cancelled. */
  async cancel(): Promise<void> {
    await this.run(["cancel", "--yes"]);
  }

  async outputs(): Promise<StackOutputs> {
    return readOutputs(this.name, this.engine.folders.work, (await this.engine.environment()).env);
  }

  private async export({ showSecrets }: ReadOptions): Promise<ExportedState> {
    if (showSecrets) return JSON.parse(await this.run(["stack", "export", "--show-secrets"]));
    const state = await this.engine.readState(this.name);
    if (!state) throw new Error(`stack "${this.name}" no longer exists`);
    return state;
  }

  /** Reads the tags once. */
  async tag(name: string): Promise<string | undefined> {
    this.tags ??= (await this.engine.stateFolder())?.tags(this.name);
    this.tags ??= JSON.parse(await this.run(["stack", "tag", "ls", "--json"])) ?? {};
    return this.tags?.[name];
  }

  /** @param value undefined removes the tag */
  async setTag(name: string, value: string | undefined): Promise<void> {
    await this.run(["stack", "tag", ...(value === undefined ? ["rm", name] : ["set", name, value])]);
    if (this.tags) this.tags[name] = value;
  }

  /** Runs the Pulumi CLI for this stack, and returns its output. */
  run(args: string[]): Promise<string> {
    return this.engine.run(this.name, args);
  }
}
