import { join } from "node:path";
import type { automation } from "@pulumi/pulumi";
import type { StackFiles } from "../../config/load.ts";
import { programClusters } from "../../config/program-clusters.ts";
import type { Lab } from "../../lab/lab.ts";
import type { Deployed } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { revealed } from "../../model/secret-marks.ts";
import { isExpired } from "../../operations/certificates/valid-credentials.ts";
import type { Mode } from "../../program/mode.ts";
import { sharedStack } from "../../program/names.ts";
import type { Caller } from "../../program/options.ts";
import type { GitHistory } from "../../program/read/git-history.ts";
import { backendFolder, runCli } from "../backend/cli.ts";
import { userAgent } from "../backend/cloud-locks.ts";
import { copyState, type Damage, DamagedState, damagedStates } from "../backend/damaged-states.ts";
import { backendUrl, canBeCloud } from "../backend/login.ts";
import { resolveBackend } from "../backend/relative-paths.ts";
import { createWithSharedSalt } from "../backend/shared-salt.ts";
import { removeTornSidecars } from "../backend/sidecars.ts";
import { hasFailedUp, recentOperations, StateFolder } from "../backend/state-folder.ts";
import { currentKey, currentPassphrase } from "../backend/state-key.ts";
import type { Folders } from "../project/folders.ts";
import { projectSettings } from "../project/project-settings.ts";
import { deployedOf } from "../state/deployed.ts";
import { decryptedState } from "../state/export-cache.ts";
import { type Bag, type ExportedState, outputsIn, recordedOutputs } from "../state/format.ts";
import { type Lock, locksIn } from "../state/locks.ts";
import { decryptWithPassphrase, saltOf } from "../state/passphrase.ts";
import { plainOutputs } from "../state/secrets.ts";
import { type ReadOptions, StackState } from "../state/stack-state.ts";
import { runEntry } from "./entry.ts";
import { openStack, openWorkspace, readOutputs } from "./workspace.ts";

export type EngineEvent = automation.EngineEvent;

/** Outputs of a stack, with secrets in plain text. */
export type StackOutputs = Record<string, unknown>;

export interface OperationOptions {
  onEvent: (event: EngineEvent) => void;
  signal: AbortSignal;
  /** URNs of resources that the operation skips. @default none */
  exclude?: string[];
}

interface EngineSettings {
  /** Uses the stacks of the lab, whose protected clusters can be destroyed. @default those of the user's backend */
  lab?: Pick<Lab, "env" | "secretsProvider">;
  /** Stack files to deploy, even if they are edited meanwhile. @default read each time the program runs */
  files?: StackFiles;
  /** The checkout that all stacks of the run share. @default read for each comparison */
  git?: GitHistory;
}

/** Secrets provider in a state. Those of clouds and of Vault have a URL. */
interface SecretsProvider {
  type?: string;
  state?: { url?: string };
}

/** Options of every operation of the engine. */
const common = { color: "never", suppressOutputs: true, userAgent } as const;

/** Access to the stacks of a project, in any backend. Commands get it from `withEngine`. */
export class Engine {
  readonly folders: Folders;
  readonly settings: EngineSettings;
  /** The stacks whose states this command may have changed, each as the command first opened it. */
  readonly changed = new Map<string, EngineStack>();
  private resolved?: Promise<void>;
  private reported?: Promise<string | undefined>;
  private shared?: Promise<Bag | undefined>;
  private folder?: StateFolder;

  constructor(folders: Folders, settings: EngineSettings = {}) {
    this.folders = folders;
    this.settings = settings;
  }

  /** Name of the Pulumi project. */
  get project(): string {
    return String(projectSettings(this.folders.work).name);
  }

  /**
   * Finds the backend and repairs its metadata once. Returns the extra environment variables for the Pulumi CLI and its
   * providers.
   * @throws Error if the backend has two states
   */
  async connect(): Promise<Record<string, string>> {
    const { lab } = this.settings;
    const found = () => (lab ? Promise.resolve() : resolveBackend(this.folders));
    this.resolved ??= found().then(() => removeTornSidecars(this.folders.work, { ...process.env, ...lab?.env }));
    await this.resolved;
    return lab?.env ?? {};
  }

  async open(name: string): Promise<EngineStack | undefined> {
    const opened = await this.readState(name);
    return opened && new EngineStack(this, name, opened);
  }

  async openOrCreate(name: string): Promise<EngineStack> {
    const opened = await this.readState(name);
    const stack = new EngineStack(this, name, opened ?? {});
    if (opened) return stack;
    const readShared = () => this.readState(sharedStack);
    await createWithSharedSalt({ name, folder: this.folders.work, readShared }, () => stack.stack("create"));
    return stack;
  }

  /** Returns the folder of a file backend; undefined for other backends. */
  async backendFolder(): Promise<string | undefined> {
    if (this.settings.lab) return this.folders.state;
    this.reported ??= this.connect().then(() => backendFolder(this.folders.work));
    return this.reported;
  }

  /** Returns the states of a file backend that the CLI cannot read. @param stack @default all */
  async damagedStates(stack?: string): Promise<Damage[]> {
    const folder = await this.backendFolder();
    return folder ? damagedStates(folder, this.project, stack) : [];
  }

  /** Replaces the Pulumi CLI's parser error, which names neither the damaged file nor a fix. */
  private async explain(error: unknown, stack?: string): Promise<never> {
    const isOfParser = /checkpoint|JSON|invalid character|EOF/.test(messageOf(error));
    const [damage] = isOfParser ? await this.damagedStates(stack) : [];
    throw damage ? new DamagedState(damage) : error;
  }

  /** Returns a reader that needs no CLI; undefined if only the CLI can read the backend. */
  async stateFolder(): Promise<StateFolder | undefined> {
    const env = await this.connect();
    this.folder ??= StateFolder.find(this.folders.work, { ...process.env, ...env });
    return this.folder;
  }

  /** Returns the names of the project's stacks in the backend, without their organization. */
  async stackNames(): Promise<string[]> {
    const stored = (await this.stateFolder())?.names();
    if (stored) return stored;
    const text = await runCli(["stack", "ls", "--json"], this.folders.work, await this.connect()).catch(
      (error: unknown) => this.explain(error),
    );
    return (JSON.parse(text) as { name: string }[]).map(({ name }) => name.replace(/.*\//, ""));
  }

  async readState(stack: string): Promise<ExportedState | undefined> {
    try {
      const folder = await this.stateFolder();
      const stored = folder?.state(stack);
      if (stored || folder?.lacks(stack)) return stored;
      return JSON.parse(await this.run(stack, ["stack", "export"]));
    } catch (error) {
      if (error instanceof Error && /no stack named .* found/.test(error.message)) return undefined;
      return this.explain(error, stack);
    }
  }

  /**
   * Returns the outputs of the stack `shared`, with secrets encrypted; undefined if it is not deployed. Reads them once, because
   * a run completes this stack before any cluster.
   */
  sharedOutputs(): Promise<Bag | undefined> {
    this.shared ??= this.readState(sharedStack).then((state) => state && plainOutputs(state) && outputsIn(state));
    return this.shared;
  }

  /** @param input standard input of the CLI */
  async run(stack: string, args: string[], input?: string): Promise<string> {
    return runCli([...args, "--stack", stack], this.folders.work, await this.connect(), input);
  }
}

/** The operations of Pulumi on one stack. The program runs in this process. */
export class EngineStack {
  readonly engine: Engine;
  readonly name: string;
  /** State when the stack was opened, with encrypted secrets. Other processes can have changed it since. */
  readonly opened: ExportedState;
  readonly openedMs: number = Date.now();
  readonly state: StackState;
  /** The program gets the mode and the caller each time it runs. */
  mode: Mode = { kind: "up" };
  readonly caller: Caller;
  private selected?: Promise<automation.Stack>;
  private cluster?: Deployed;
  private tags?: Record<string, string | undefined>;

  constructor(engine: Engine, name: string, opened: ExportedState) {
    this.engine = engine;
    this.name = name;
    this.opened = opened;
    this.state = new StackState({
      name,
      export: (options) => this.export(options),
      import: async (state) => {
        await this.beginChange();
        await engine.run(name, ["stack", "import"], JSON.stringify(state));
        await this.copyState();
      },
      isLocked: async () => (await this.locks()).length > 0,
    });
    this.caller = { unprotected: engine.settings.lab !== undefined };
  }

  /** Records the change, so that the command saves the recovery file when it ends. */
  noteChange(): void {
    if (!this.engine.changed.has(this.name)) this.engine.changed.set(this.name, this);
  }

  private async beginChange(): Promise<void> {
    this.noteChange();
    await this.copyState();
  }

  private async copyState(): Promise<void> {
    const folder = await this.engine.backendFolder();
    if (folder) copyState(folder, this.engine.project, this.name);
  }

  /** The stack in the Automation API. */
  stack(how: "select" | "create" = "select"): Promise<automation.Stack> {
    this.selected ??= this.select(how);
    return this.selected;
  }

  private async select(how: "select" | "create"): Promise<automation.Stack> {
    const { folders, settings } = this.engine;
    // The program must plan as it does under the Pulumi CLI, where it doesn't know the `Cluster` of another stack.
    const inFiles = Object.entries(settings.files?.clusters ?? {}).filter(
      ([name]) => !programClusters(folders.project).has(name),
    );
    const files = settings.files && {
      ...settings.files,
      clusters: Object.assign(Object.create(null), Object.fromEntries(inFiles)),
    };
    // A `Cluster` with arguments reads the stack files again, and must accept those that the command has accepted.
    const copies = files && folders.work;
    const options = { folder: folders.work, files, copies, git: settings.git, env: process.env };
    const workspace = await openWorkspace({
      program: () => runEntry(folders.project, { ...options, mode: this.mode, caller: { ...this.caller } }),
      workDir: folders.work,
      envVars: await this.engine.connect(),
      secretsProvider: settings.lab?.secretsProvider,
    });
    return openStack(how, this.name, workspace);
  }

  /** Cluster in the state when the stack was opened. */
  get deployed(): Deployed {
    this.cluster ??= deployedOf(this.opened);
    return this.cluster;
  }

  /** Whether the command has read the cluster from the site's program. */
  get isDefinedInCode(): boolean {
    return programClusters(this.engine.folders.project).has(this.name);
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
    const { isRefreshed } = this.caller;
    Object.assign(this.caller, { afterShared, afterRefresh: refresh, isRefreshed: isRefreshed || refresh });
    const stack = await this.stack();
    // A refresh configures the Kubernetes provider with the stored kubeconfig, unless it runs the program, which issues
    // a valid one. That is not the default, because the engine then only refreshes what the program still registers.
    // Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/deployment_executor.go (`RefreshProgram`).
    const runsProgram = refresh && (await this.hasExpiredKubeconfig());
    // By default, the engine compares one resource at a time, and a VM takes 40 ms. Updates keep this default.
    // Do not use PULUMI_ENABLE_LEGACY_DIFF instead: it would hide differences after a refresh.
    stack.workspace.envVars.PULUMI_PARALLEL_DIFF = "true";
    try {
      await stack.preview({ ...options, ...common, refresh, ...(runsProgram && { runProgram: true }) });
    } finally {
      Object.assign(this.caller, { afterRefresh: false, isRefreshed });
      delete stack.workspace.envVars.PULUMI_PARALLEL_DIFF;
    }
  }

  async hasExpiredKubeconfig(): Promise<boolean> {
    return this.deployed.hasSecrets && isExpired((await this.outputs()).kubeconfig);
  }

  async up(options: OperationOptions): Promise<StackOutputs> {
    await this.beginChange();
    const { outputs } = await (await this.stack()).up({ ...options, ...common });
    if (this.isDefinedInCode) return this.outputs();
    return Object.fromEntries(Object.entries(outputs).map(([name, { value }]) => [name, value]));
  }

  /** Removes a node from its cluster and deletes the system disk of its VM. The next {@link up} creates both again. */
  async emptyNode(node: string, machine: string, options: OperationOptions): Promise<void> {
    await this.beginChange();
    const { mode } = this;
    this.mode = { kind: "replace", emptiedNode: node };
    try {
      await (await this.stack()).up({ ...options, ...common, target: [machine] });
    } finally {
      this.mode = mode;
    }
  }

  /** Deletes all resources of the stack. Runs the program, because the resources have hooks. */
  async destroy(options: OperationOptions): Promise<void> {
    await this.beginChange();
    this.mode = { kind: "destroy" };
    await (await this.stack()).destroy({ ...options, ...common, runProgram: true });
  }

  /** Refreshes the given resources, or all for an empty list, and removes those that no longer exist from the state. */
  async refresh(urns: string[], options: OperationOptions): Promise<void> {
    await this.beginChange();
    await (await this.stack()).refresh({ ...options, ...common, target: urns });
  }

  /**
   * Returns the locks of other processes in a self-managed backend. The CLI has no command for this, but it locks a stack
   * before it refuses to create it a second time.
   * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/backend.go (`CreateStack`).
   */
  async locks(): Promise<Lock[]> {
    const { type, state } = (this.opened.deployment?.secrets_providers ?? {}) as SecretsProvider;
    // Only Pulumi Cloud has the secrets provider `service`. A new stack has no state that names its provider yet.
    if (this.opened.deployment ? type === "service" : this.canBeInCloud) return [];
    if ((await this.engine.stateFolder())?.isLocked(this.name) === false) return [];
    const provider = state?.url ?? type ?? this.engine.settings.lab?.secretsProvider ?? "default";
    return locksIn(await this.run(["stack", "init", "--no-select", "--secrets-provider", provider]).catch(messageOf));
  }

  /** Removes locks and marks a running update as cancelled. */
  async cancel(): Promise<void> {
    await this.run(["cancel", "--yes"]);
  }

  async outputs(): Promise<StackOutputs> {
    if (this.isDefinedInCode || recordedOutputs(this.opened))
      return revealed(outputsIn(await this.export({ showSecrets: true })));
    return readOutputs(this.name, this.engine.folders.work, await this.engine.connect());
  }

  private async export({ showSecrets }: ReadOptions): Promise<ExportedState> {
    if (showSecrets) {
      const encrypted = (await this.engine.stateFolder())?.state(this.name);
      // Pulumi Cloud's audit log records when the CLI shows secrets.
      if (saltOf(encrypted ?? this.opened) && !this.canBeInCloud) {
        const plain = await decryptWithPassphrase(encrypted ?? (await this.export({})), currentPassphrase());
        if (plain) return plain;
      }
      const decrypt = (): Promise<string> => this.run(["stack", "export", "--show-secrets"]);
      return decryptedState({ stack: this.name, key: currentKey(this.engine) }, encrypted, decrypt);
    }
    const state = await this.engine.readState(this.name);
    if (!state) throw new Error(`stack "${this.name}" no longer exists`);
    return state;
  }

  /** Returns whether the history of the backend shows that the last `up` has failed; false if it cannot be read. */
  async hasFailedUp(): Promise<boolean> {
    const ask = () =>
      this.run(["stack", "history", "--json", "--page-size", String(recentOperations)]).then(JSON.parse);
    const saved = (await this.engine.stateFolder())?.history(this.name, recentOperations);
    const history = await observe(async () => saved ?? ask());
    return history.isKnown && hasFailedUp(history.value);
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
