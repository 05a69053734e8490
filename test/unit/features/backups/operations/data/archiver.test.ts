import assert from "node:assert/strict";
import { mock } from "node:test";
import { aboutStack } from "../../../../../../src/config/hint-context.ts";
import { availableArchiver } from "../../../../../../src/features/backups/operations/data/postgres/archiver.ts";
import type { DataContext } from "../../../../../../src/features/backups/operations/data/types.ts";

describe("the archiver of a downstream cluster without the Barman Cloud plugin", () => {
  beforeEach(() => mock.timers.enable({ apis: ["Date"] }));
  afterEach(() => mock.timers.reset());

  it("warns with the up --push of the management cluster's stack", async () => {
    const warnings: string[] = [];
    const kubectl = async (): Promise<string> => {
      mock.timers.tick(3_600_000);
      throw new Error(`the server doesn't have a resource type "objectstores"`);
    };
    const context = { barmanPlugin: true, kubectl, progress: () => {}, warn: (text: string) => warnings.push(text) };
    const archiver = await aboutStack({ name: "sol/media" }, () =>
      availableArchiver(context as unknown as DataContext),
    );
    assert.equal(archiver, "barmanObjectStore");
    assert.match(warnings.join(), / up sol --push`/);
  });
});
