import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { automation } from "@pulumi/pulumi";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import type { DeploymentResource } from "../../../src/cli/state/format.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "./automation.ts";
import { TestSite } from "./site.ts";

/** A site whose stack `luna` belongs to a user's own program. */
export class ProgramSite extends TestSite {
  readonly work = foldersOf(this.folder, true).work;

  constructor() {
    super(["shared"]);
    this.setConfig({});
  }

  setConfig(config: object): void {
    writeFileSync(join(this.folder, "Pulumi.luna.yaml"), `config: ${JSON.stringify(config)}\n`);
  }

  /** Runs an operation of the engine with a program that returns nothing, and returns the errors. */
  async pulumi(
    verb: "up" | "preview" | "refresh" | "destroy",
    program: () => unknown,
    { faults, ...more }: automation.UpOptions & { faults?: FaultRule[] } = {},
  ): Promise<string> {
    const errors = await withPulumi(
      this,
      "luna",
      (stack, options) => {
        stack.workspace.program = async () => void program();
        return stack[verb]({ ...options, ...more, ...(verb === "destroy" ? { runProgram: true } : {}) });
      },
      faults,
    );
    return errors.join("\n");
  }

  resources(): DeploymentResource[] {
    return JSON.parse(this.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json")).checkpoint.latest.resources ?? [];
  }

  vmCount(): number {
    return Object.keys(this.world().parts.proxmox?.vms ?? {}).length;
  }
}
