import type { ExportedState } from "../../src/cli/state/format.ts";
import { StackState, type StateStore } from "../../src/cli/state/stack-state.ts";

/** A stack whose state is in memory. Like the CLI, it discards pending operations when it imports a state. */
export class MemoryStack implements StateStore {
  readonly name = "luna";
  readonly state: StackState = new StackState(this);
  stored: ExportedState;
  hasLock = false;

  constructor(stored: ExportedState) {
    this.stored = stored;
  }

  get opened(): ExportedState {
    return this.stored;
  }

  async export(): Promise<ExportedState> {
    return structuredClone(this.stored);
  }

  async import({ deployment, ...rest }: ExportedState): Promise<void> {
    const { pending_operations: _, ...kept } = structuredClone(deployment ?? {});
    this.stored = { ...rest, deployment: kept };
  }

  async isLocked(): Promise<boolean> {
    return this.hasLock;
  }

  async locks(): Promise<[]> {
    return [];
  }
}
