import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../model/resource-types.ts";
import { revealed } from "../model/secret-marks.ts";
import { supplyConfig } from "../operations/sdk-patches/mock-config.ts";
import { siteFolder } from "../setup/places.js";
import { sha256 } from "../util/checksums.ts";
import { programConfig } from "./read/program-config.ts";

export interface MockedResource {
  /** Such as `proxmoxve:index/vmLegacy:VmLegacy`. */
  type: string;
  name: string;
  /** Plain values, including those that are secret. */
  inputs: pulumi.runtime.MockResourceArgs["inputs"];
}

/**
 * Mocks that answer for Orrery's resources, and record all resources. Extend the class to answer for your own.
 * The program gets the configuration of its stack file and of `Pulumi.yaml`, with a placeholder for each secret.
 * @example
 * ```ts
 * const mocks = new SiteMocks();
 * await pulumi.runtime.setMocks(mocks, "orrery", "luna");
 * await main();
 * assert.equal(mocks.ofType("VmLegacy").length, 6);
 * ```
 */
export class SiteMocks implements pulumi.runtime.Mocks {
  readonly resources: MockedResource[] = [];

  /** Outputs of the stack `shared`. @default those that follow from `Pulumi.shared.yaml` */
  shared: Record<string, unknown> = {};

  /** @param options.folder with the stack files. @default the one that the program names; until then, the site of the working directory */
  constructor({ folder }: { folder?: string } = {}) {
    const given = folder && resolve(folder);
    supplyConfig(this, (named) =>
      programConfig(given ?? named ?? siteFolder() ?? ".", pulumi.getStack(), pulumi.getProject()),
    );
  }

  /** @param type a full type, or its last part, such as `VmLegacy` or `Release` */
  ofType(type: string): MockedResource[] {
    return this.resources.filter((each) => each.type === type || each.type.endsWith(`:${type}`));
  }

  newResource({ type, name, inputs }: pulumi.runtime.MockResourceArgs): pulumi.runtime.MockResourceResult {
    this.resources.push({ type, name, inputs: revealed(inputs) });
    // Like the Image Factory, which names a schematic after its content.
    if (type === types.schematic) return { id: sha256(inputs.schematic), state: inputs };
    if (type === types.stackReference) return { id: name, state: { ...inputs, outputs: this.shared } };
    const credentials = type === types.kubeconfig && { kubeconfigRaw: "mocked-kubeconfig" };
    return { id: `${name}-id`, state: { ...inputs, ...credentials } };
  }

  call({ token, inputs }: pulumi.runtime.MockCallArgs): pulumi.runtime.MockCallResult {
    return token.startsWith("talos:client/") ? { ...inputs, talosConfig: "mocked-talosconfig" } : inputs;
  }
}
