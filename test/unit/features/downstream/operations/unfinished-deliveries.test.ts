import assert from "node:assert/strict";
import { readUnfinishedDeliveries } from "../../../../../src/features/downstream/operations/unfinished-deliveries.ts";

const summary = (name, feature, metadata = {}) => ({
  metadata: { name, ...metadata },
  status: { featureSummaries: [feature] },
});
const failed = { status: "Failed", failureMessage: "pre-upgrade hooks failed" };
const read = (summaries, applications = []) =>
  readUnfinishedDeliveries(async (_, type) =>
    JSON.stringify({ items: type.includes("sveltos") ? summaries : applications }),
  );

describe("unfinished deliveries to downstream clusters", () => {
  it("names Sveltos' reason for that cluster and add-on only", async () => {
    const reasonOf = await read([
      summary("downstream-reloader-capi-media", failed),
      summary("downstream-reloader-capi-dev", failed, { deletionTimestamp: "2026-01-01T00:00:00Z" }),
      summary("dev-reloader-capi-dev", { status: "Provisioned" }),
    ]);
    assert.equal(reasonOf("media", "reloader"), "pre-upgrade hooks failed");
    assert.deepEqual([reasonOf("dev", "reloader"), reasonOf("media", "cilium")], [undefined, undefined]);
  });

  it("names Argo CD's reason although the old objects are healthy", async () => {
    const application = (name, status, conditions) => ({
      metadata: { name },
      status: { health: { status: "Healthy" }, sync: { status }, conditions },
    });
    const reasonOf = await read(
      [],
      [
        application("media-reloader", "Unknown", [{ message: "chart not found" }]),
        application("dev-reloader", "Synced", []),
      ],
    );
    assert.deepEqual([reasonOf("media", "reloader"), reasonOf("dev", "reloader")], ["chart not found", undefined]);
  });

  it("fails if the management cluster does not answer", async () => {
    await assert.rejects(
      readUnfinishedDeliveries(() => Promise.reject(new Error("timeout"))),
      /timeout/,
    );
  });
});
