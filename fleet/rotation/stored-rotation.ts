/** Keeps the progress of a rotation in the state of its stack, so that any machine can continue it. */
import { isDeepStrictEqual } from "node:util";
import type { Deployed } from "../../facts/facts.ts";
import type { Credentials } from "../../operations/rotation/certificates.ts";
import type { Change } from "../../operations/rotation/configuration.ts";
import type { Api, Authority, RotationRecord } from "../../operations/rotation/record.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import { runCli } from "../engine/cli.ts";
import { Engine } from "../engine/engine.ts";
import type { Folders } from "../project/folders.ts";
import type { Bag, DeploymentResource } from "../resume/identities.ts";
import { breakStaleLocks } from "../resume/locks.ts";
import type { ExportedState } from "../resume/repair.ts";
import { revealed } from "../resume/state-secrets.ts";
import { writeClusterFiles } from "../summary/cluster-files.ts";
import { authorityIn, recordIn, withAuthority, withClient, withRecord } from "./state-edits.ts";

const stackType = "pulumi:pulumi:Stack";

/** The state only passes through pipes. The CLI encrypts its secrets again when it imports it. */
export class StoredRotation {
  private readonly stack: string;
  private readonly folders: Folders;
  private state: ExportedState = {};

  private constructor(stack: string, folders: Folders) {
    this.stack = stack;
    this.folders = folders;
  }

  /** @throws Error if a running process has the stack's lock. That of a killed one is removed. */
  static async open(stack: string, folders: Folders): Promise<StoredRotation> {
    // A session of the lab has set its variables in this process.
    const opened = await new Engine(folders, async () => ({ env: {} })).open(stack);
    if (opened) await breakStaleLocks(opened);
    const stored = new StoredRotation(stack, folders);
    await stored.read();
    return stored;
  }

  get record(): RotationRecord | undefined {
    return recordIn(this.resources);
  }

  get deployed(): Deployed {
    const current = this.resources.filter((each) => !each.delete);
    return deployedIn(
      Object.fromEntries(
        current.map(({ urn, type, outputs = {} }) => [urn, { type, outputs: revealed<Bag>(outputs) }]),
      ),
    );
  }

  /** Whether an `up` is running or was killed. An import would discard its pending operations. */
  get isBusy(): boolean {
    return (this.state.deployment?.pending_operations ?? []).length > 0;
  }

  authority(api: Api): Authority {
    return authorityIn(this.resources, api);
  }

  /**
   * Saves the progress. The resources keep the old authority.
   * @param credentials for the outputs of the stack, so that other commands keep working. @default unchanged
   */
  save(record: RotationRecord, credentials?: Credentials): Promise<void> {
    const { crt } = this.authority(record.api);
    return this.write(record, (resource) =>
      credentials && resource.type === stackType ? withClient(resource, crt, credentials) : resource,
    );
  }

  /**
   * Gives all resources the new authority, in one write.
   * @param next record of the following rotation. @default none
   */
  finish(change: Change, credentials: Credentials, leftOut: string[], next?: RotationRecord): Promise<void> {
    return this.write(next, (resource) =>
      withAuthority(withClient(resource, change.old.crt, credentials), change, leftOut),
    );
  }

  private get resources(): DeploymentResource[] {
    return this.state.deployment?.resources ?? [];
  }

  private async read(): Promise<void> {
    this.state = JSON.parse(
      await runCli(["stack", "export", "--show-secrets", "--stack", this.stack], this.folders.work),
    );
  }

  /** The CLI only locks the stack during the import, so the state is read again immediately before it. */
  private async write(record: RotationRecord | undefined, edit: (resource: DeploymentResource) => DeploymentResource) {
    const seen = () => [this.record, this.authority("talos"), this.authority("kubernetes")];
    const before = seen();
    await this.read();
    if (this.isBusy || !isDeepStrictEqual(seen(), before))
      throw new Error(`another run has changed stack ${this.stack}; wait for it`);
    const resources = withRecord(this.resources.map(edit), record);
    const state = { ...this.state, deployment: { ...this.state.deployment, resources } };
    await runCli(["stack", "import", "--stack", this.stack], this.folders.work, {}, JSON.stringify(state));
    this.state = state;
    const outputs = resources.find(({ type }) => type === stackType)?.outputs;
    writeClusterFiles(this.folders, this.stack, revealed(outputs ?? {}));
  }
}
