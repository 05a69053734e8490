import assert from "node:assert/strict";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import { describe, it } from "mocha";
import type { ProxmoxApi } from "../../../../machines/proxmox/api.ts";
import { Leftovers } from "../../../../machines/proxmox/leftovers.ts";
import { runMocked } from "../../../support/mocks.ts";

/** Returns the requests before firewall rules are created. */
async function requestsBefore(newInputs: object): Promise<string[]> {
  const requests: string[] = [];
  const call = async (method: string, path: string) => void requests.push(`${method} ${path}`);
  const hooks: pulumi.ResourceHook[] = [];
  const program = async () => {
    new Leftovers(["another resource"], { call } as ProxmoxApi);
    pulumi.runtime.registerStackTransformation(({ opts }) => void hooks.push(...(opts.hooks?.beforeCreate ?? [])));
    new RulesLegacy("rules", newInputs);
  };
  await runMocked(() => pulumi.runtime.runInPulumiStack(program));
  const args = { urn: "rules", name: "rules", type: "proxmoxve:firewall/rulesLegacy:RulesLegacy", newInputs };
  await hooks.at(-1)?.callback(args as pulumi.ResourceHookArgs);
  return requests;
}

describe("Leftovers", () => {
  it("searches for the firewall rules of a VM, and never for those of the data center", async () => {
    const ofVm = await requestsBefore({ nodeName: "pve01", vmId: 102_011, rules: [] });
    assert.deepEqual(ofVm, ["GET /nodes/pve01/qemu/102011/firewall/rules"]);
    assert.deepEqual(await requestsBefore({ rules: [] }), []);
  });
});
