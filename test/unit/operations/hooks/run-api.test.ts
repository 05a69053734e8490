import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
// biome-ignore lint/correctness/noUnresolvedImports: missing from the type declarations
import { withLocalStorage } from "@pulumi/pulumi/runtime/state.js";
import { apiOfRun } from "../../../../src/operations/hooks/run-api.ts";
import { GuestConfigs } from "../../../../src/proxmox/vms/guest-configs.ts";

describe("the configurations of guests in a run", () => {
  const inventory = { hosts: [], guests: [{ vmId: 100, host: "a", isVm: true }] };

  /** Returns the name that each decision sees. Each has its own client, and each request gets the next response. */
  function decide(isPreview: boolean, responses: (string | Error)[]) {
    return withLocalStorage(async () => {
      pulumi.runtime._setIsDryRun(isPreview);
      const left = [...responses];
      const seen = [];
      for (const _ of responses) {
        const api = apiOfRun({ hosts: { a: {} } } as never);
        api.call = async () => {
          const name = left.shift();
          if (name instanceof Error) throw name;
          return { name };
        };
        const [guest] = await new GuestConfigs(api, inventory as never).read();
        seen.push(guest.config?.name ?? guest.problem);
      }
      return seen;
    });
  }

  it("are read again for each decision of an update", async () => {
    assert.deepEqual(await decide(false, ["ours", "other"]), ["ours", "other"]);
  });

  it("are read once in each preview", async () => {
    assert.deepEqual(await decide(true, ["ours", "other"]), ["ours", "ours"]);
    assert.deepEqual(await decide(true, ["later", "other"]), ["later", "later"]);
  });

  it("are read again in a preview after a failed request", async () => {
    assert.deepEqual(await decide(true, [new Error("busy"), "ours", "other"]), ["busy", "ours", "ours"]);
  });
});
