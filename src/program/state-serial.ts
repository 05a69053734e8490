import * as pulumi from "@pulumi/pulumi";
import { types } from "../model/resource-types.ts";
import { nextSerial, serialIn, serialName } from "../model/serial.ts";
import type { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { afterUp } from "../operations/hooks/after-up.ts";
import { resourceHook, sendReport, whenSettled } from "../operations/hooks/hooks.ts";
import { readState, type State } from "../operations/hooks/read-state.ts";
import { whenOutputsRegistered } from "../operations/sdk-patches/stored-outputs.ts";

/**
 * Keeps the serial in a state. It is an output, so a higher one is not a step, and an update with `--target` stores it too.
 * The resource keeps its outputs until the program registers new ones. It has no dependencies, so a destroy deletes it last.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step.go (`SameStep.Apply`); step_generator.go
 * (`ScheduleDeletes`).
 */
export class StateSerial extends pulumi.ComponentResource {
  /** The serial that this run has registered so far. */
  value: number | undefined;
  private isSet = false;

  constructor(state: State, deployed: DeployedStack) {
    const reason = (): string => "the serial of the state cannot be replaced";
    const beforeCreate = [deployed.refuseReplacement("record-replacement", "keep-serial", reason)];
    // With `--continue-on-error`, a refused destroy still deletes the resources that the deletion guard does not depend on.
    const mayDelete = resourceHook("serial-stays", () => {
      if (deployed.hasGuard && !deployed.isDestroyed)
        throw new Error("the serial is only deleted with the whole stack");
    });
    super(types.serial, serialName, {}, { hooks: { beforeCreate, beforeDelete: [mayDelete] } });
    this.value = serialIn(Object.values(state));
    if (!this.value) sendReport({ kind: "outdated-records" });
    if (pulumi.runtime.isDryRun()) {
      this.isSet = true;
      super.registerOutputs({ serial: afterUp(0) });
    }
  }

  /** Does nothing in a preview, or after {@link keep}. */
  raise(): Promise<void> {
    if (!this.isSet) this.value = nextSerial(this.value);
    return this.register();
  }

  /** Leaves the serial as it is, unless it was raised. */
  keep(): Promise<void> {
    return this.register();
  }

  /**
   * Returns the serial that the backend has now. The engine stores no higher one if it refreshes this resource or skips its
   * creation, or before its end with PULUMI_SKIP_CHECKPOINTS.
   */
  async stored(): Promise<number> {
    return serialIn(Object.values(await readState(pulumi.getStack()))) ?? 0;
  }

  /** The SDK would register empty outputs after the constructor. */
  protected override registerOutputs(): void {}

  private async register(): Promise<void> {
    if (this.isSet) return;
    this.isSet = true;
    const registered = whenOutputsRegistered(await whenSettled(this.urn));
    super.registerOutputs({ serial: this.value });
    await registered;
  }
}
