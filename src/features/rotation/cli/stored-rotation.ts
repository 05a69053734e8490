/** Keeps the progress of a rotation in the state of its stack, so that any machine can continue it. */

import { isDeepStrictEqual } from "node:util";
import { writeClusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { deployedOf } from "../../../cli/state/deployed.ts";
import {
  type DeploymentResource,
  type ExportedState,
  hasPendingOperations,
  outputsIn,
  resourcesOf,
  storedIn,
  withResources,
} from "../../../cli/state/format.ts";
import { authorityIn, withClient } from "../../../cli/state/key-edits.ts";
import { withNextSerial } from "../../../cli/state/serial.ts";
import { breakStaleLocks } from "../../../cli/state-repair/locks.ts";
import type { Deployed } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { revealed } from "../../../model/secret-marks.ts";
import type { Credentials } from "../../../operations/certificates/certificates.ts";
import type { Api, Authority, RotationRecord } from "../../../operations/certificates/rotation-record.ts";
import { dated } from "../../backups/cli/recovery-file/versions.ts";
import type { Change } from "../operations/authority-changes.ts";
import { recordIn, withAuthority, withRecord } from "./state-edits.ts";

export class StoredRotation {
  private readonly stack: EngineStack;
  /** With secrets in plain text. */
  private state: ExportedState;

  private constructor(stack: EngineStack, state: ExportedState) {
    this.stack = stack;
    this.state = state;
  }

  /** @throws Error if a running process has the stack's lock. That of a killed one is removed. */
  static async open(stack: EngineStack): Promise<StoredRotation> {
    await breakStaleLocks(stack);
    return new StoredRotation(stack, await stack.state.read({ showSecrets: true }));
  }

  get record(): RotationRecord | undefined {
    return recordIn(storedIn(this.state));
  }

  get deployed(): Deployed {
    return deployedOf(revealed(this.state));
  }

  /** Whether an `up` is running or was killed. An import would discard its pending operations. */
  get isBusy(): boolean {
    return hasPendingOperations(this.state);
  }

  authority(api: Api): Authority {
    return authorityIn(storedIn(this.state), api);
  }

  /**
   * Saves the progress. The resources keep the old authority.
   * @param credentials for the outputs of the stack, so that other commands keep working. @default unchanged
   */
  save(record: RotationRecord, credentials?: Credentials): Promise<void> {
    const { crt } = this.authority(record.api);
    return this.write(record, (resource) =>
      credentials && (resource.type === types.stack || resource.type === types.deletionGuard)
        ? withClient(resource, crt, credentials)
        : resource,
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

  /** Keeps what other runs have stored since the last write, unless they have changed the rotation. */
  private async write(record: RotationRecord | undefined, edit: (resource: DeploymentResource) => DeploymentResource) {
    const change = (current: ExportedState) => {
      if (!isDeepStrictEqual(progressIn(current), progressIn(this.state))) throw this.stack.state.conflict();
      return withResources(current, withRecord(resourcesOf(current).map(edit), record));
    };
    this.state = await this.stack.state.edit((state) => dated(withNextSerial(change(state))), { showSecrets: true });
    writeClusterFiles(this.stack.engine.folders, this.stack.name, revealed(outputsIn(this.state)));
  }
}

function progressIn(state: ExportedState): unknown[] {
  const resources = storedIn(state);
  return [recordIn(resources), authorityIn(resources, "talos"), authorityIn(resources, "kubernetes")];
}
