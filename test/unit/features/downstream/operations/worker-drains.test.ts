import assert from "node:assert/strict";
import { settleKeptMachines } from "../../../../../src/features/downstream/cli/blocked-deletions.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

describe("the drain of a downstream worker that is down, at the end of `up`", () => {
  const kubectl = fakeKubectl();
  const metadata = { name: "db", namespace: "shop" };
  async function settle(overrideBudgets: string[], reason = "DrainingNode", ready = 1): Promise<string[]> {
    const objects: Record<string, object> = {
      machines: {
        metadata: { name: "a", deletionTimestamp: "2026-01-01T00:00:00Z" },
        spec: { clusterName: "media" },
        status: { nodeRef: { name: "a" }, conditions: [{ type: "Deleting", reason }] },
      },
      nodes: { metadata: { name: "a" }, spec: {}, status: { conditions: [{ type: "Ready", status: "Unknown" }] } },
      poddisruptionbudgets: { metadata, spec: { selector: {} }, status: { disruptionsAllowed: 0 } },
      pods: { metadata, spec: { nodeName: "a" }, status: { phase: "Running" } },
    };
    kubectl.respond = (command) => {
      if (/^(delete|drain)/.test(command)) return command.includes("--wait=false") ? "" : new Error("timed out");
      const type = /get (\w+)/.exec(command)?.[1] ?? "";
      return JSON.stringify(type === "secret" ? { data: { value: btoa("kubeconfig") } } : { items: [objects[type]] });
    };
    const downstream = [{ name: "media", state: "", machines: { ready, total: 2 } }];
    return settleKeptMachines("sol", { downstream, kubeconfig: "file" }, { rollout: { overrideBudgets } });
  }

  it("loses the pods of an overridden budget, without a wait for their end", async () => {
    assert.match(String(await settle(["shop/*"])), /^deleting shop\/db on a .*media.rollout.overrideBudgets` allows$/);
    assert.ok(kubectl.commands.some((command) => command.startsWith("delete pod/db")));
  });

  it("keeps the pods of other budgets, and all pods while a hook holds the machine", async () => {
    assert.deepEqual([await settle(["other/*"]), await settle(["shop/*"], "WaitingForPreDrainHook")], [[], []]);
  });

  it("costs no request without an override, or if all machines are ready", async () => {
    await settle([]);
    await settle(["shop/*"], undefined, 2);
    assert.deepEqual(kubectl.commands, []);
  });
});
