import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../../src/addons/addon.ts";
import { awaitedItems } from "../../../../../src/features/backups/operations/data/presence.ts";
import type { BackupItem } from "../../../../../src/features/backups/operations/data/types.ts";
import { canBeCreatedBy } from "../../../../../src/features/backups/plan/restore-order.ts";

describe("the first backup schedule of a downstream cluster", () => {
  it("waits for a database that is installed late, also after a failed request, and says so once", async () => {
    const place = { namespace: "shop", name: "orders" };
    const answers = [[], undefined, [{ metadata: { ...place, uid: "one" } }]];
    const kubectl = async (): Promise<string> => JSON.stringify({ items: answers.shift() ?? assert.fail("EOF") });
    const lines: string[] = [];
    const item = { kind: "database", ...place } as BackupItem;
    assert.deepEqual(Object.values(await awaitedItems([item], kubectl, (text) => lines.push(text))), ["one"]);
    assert.deepEqual(lines, ["waiting up to 600 seconds for database shop/orders"]);
  });

  it("does not wait for an item that no add-on creates", async () => {
    const item = { kind: "database", namespace: "shop", name: "orders" } as BackupItem;
    const addon = (name: string) => ({ name, namespace: { name }, objects: [] }) as unknown as AddonPlan;
    assert.deepEqual(
      ["cilium", "shop", "flux"].map((name) => canBeCreatedBy([addon(name)], item)),
      [false, true, true],
    );
    let requests = 0;
    const kubectl = async (): Promise<string> => JSON.stringify({ items: [], request: ++requests });
    assert.deepEqual([await awaitedItems([item], kubectl, assert.fail, []), requests], [{}, 1]);
  });
});
