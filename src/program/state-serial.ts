import * as pulumi from "@pulumi/pulumi";
import { types } from "../model/resource-types.ts";
import { nextSerial, serialIn, serialName } from "../model/serial.ts";
import type { StoredResources } from "../model/stored-resources.ts";
import type { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { afterUp } from "../operations/hooks/after-up.ts";
import { resourceHook, sendReport, whenSettled } from "../operations/hooks/hooks.ts";
import { readState } from "../operations/hooks/read-state.ts";
import { whenOutputsRegistered } from "../operations/sdk-patches/stored-outputs.ts";

/**
 * Stores the serial in the Pulumi state: a counter that each deployment raises, so that an outdated copy of the state
 * can be detected. The serial is an output of this resource, so a new value shows as no change, and `up --target`
 * stores it too. The resource keeps its outputs until the program registers new ones. It has no dependencies, so a
 * destroy deletes it last.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step.go (`SameStep.Apply`); step_generator.go
 * (`ScheduleDeletes`).
 */
export class StateSerial extends pulumi.ComponentResource {
  /** The serial that this run has registered so far. */
  value: number | undefined;
  private isSet = false;

  constructor(state: StoredResources, deployed: DeployedStack) {
    const reason = (): string => "the serial of the state cannot be replaced";
    const beforeCreate = [deployed.refuseReplacement("record-replacement", "keep-serial", reason)];
    // Refuse the deletion unless the whole stack is destroyed. With `--continue-on-error`, Pulumi would otherwise
    // delete this resource even after the deletion guard (a resource with a delete hook) has refused the destroy.
    const mayDelete = resourceHook("serial-stays", () => {
      if (deployed.hasGuard && !deployed.isDestroyed)
        throw new Error("the serial is only deleted with the whole stack");
    });
    super(types.serial, serialName, {}, { hooks: { beforeCreate, beforeDelete: [mayDelete] } });
    this.value = serialIn(state);
    if (!this.value) sendReport({ kind: "outdated-records" });
    if (pulumi.runtime.isDryRun()) {
      this.isSet = true;
      super.registerOutputs({ serial: afterUp(0) });
    }
  }

  /** Stores the next serial. Does nothing in a preview, or after {@link keep}. */
  raise(): Promise<void> {
    if (!this.isSet) this.value = nextSerial(this.value);
    return this.register();
  }

  /** Leaves the serial as it is, unless it was raised. */
  keep(): Promise<void> {
    return this.register();
  }

  /**
   * Returns the serial that the backend has now. It can lag behind `value`: Pulumi doesn't store the new one if it
   * refreshes this resource or skips its creation, and with PULUMI_SKIP_CHECKPOINTS only does so at the end of the run.
   */
  async stored(): Promise<number> {
    return serialIn(await readState(pulumi.getStack())) ?? 0;
  }

  /** Does nothing, because the SDK would otherwise register empty outputs after the constructor. */
  protected override registerOutputs(): void {}

  private async register(): Promise<void> {
    if (this.isSet) return;
    this.isSet = true;
    const registered = whenOutputsRegistered(await whenSettled(this.urn));
    super.registerOutputs({ serial: this.value });
    await registered;
  }
}
