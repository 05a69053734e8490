import assert from "node:assert/strict";
import { foreignChanges } from "../../../components/network/sdn-pending.ts";
import { RequestError } from "../../../src/model/request-error.ts";
import { findDormantRules } from "../../../src/program/shared/firewall/dormant-rules.ts";

function failingAt(failing: string, reason: string) {
  const lists: Record<string, object[]> = {
    "/nodes": [{ node: "pve1", status: "online" }],
    "/cluster/sdn/vnets": [{ vnet: "dmz" }],
  };
  const call = async <T>(_method: string, path: string): Promise<T> => {
    if (path === failing) throw new RequestError(reason, { status: Number.parseInt(reason, 10) });
    return (path.includes("fabrics") ? { fabrics: [], nodes: [] } : (lists[path] ?? [])) as T;
  };
  return { call, reply: call<Record<string, unknown>> };
}

describe("an error of Proxmox VE", () => {
  it("does not mean that a host has no pending interfaces", async () => {
    await assert.rejects(foreignChanges(failingAt("/nodes/pve1/network", "500 got timeout"), []), /got timeout/);
    assert.equal(await foreignChanges(failingAt("/nodes/pve1/network", "595 No route to host"), []), undefined);
  });

  it("does not mean that VNets have no firewall", async () => {
    const unknown = async (path: string, reason: string) =>
      (await findDormantRules(failingAt(`/cluster/sdn/vnets${path}`, reason))).unknown;
    assert.deepEqual(await unknown("", "500 got timeout"), ["the VNets"]);
    assert.deepEqual(await unknown("/dmz/firewall/options", "500 got timeout"), ["VNet dmz"]);
    assert.deepEqual(await unknown("/dmz/firewall/options", "501 not implemented"), []);
  });
});
