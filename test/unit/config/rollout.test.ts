import assert from "node:assert/strict";
import { downstreamRollout, downstreamRolloutSchema, rolloutSchema } from "../../../src/config/rollout.ts";

describe("the rollout of a downstream cluster", () => {
  const inherited = { requireReady: false, drainTimeoutSeconds: 20, overrideBudgets: ["shop/*"] };
  const own = { overrideBudgets: [], healthTimeoutSeconds: 60 };
  const management = {
    rollout: rolloutSchema.parse({ ...inherited, canaries: ["solwk01"], healthChecks: [{ resource: "pods" }] }),
    downstream: { clusters: { media: { rollout: downstreamRolloutSchema.parse(own) } } },
  };

  it("is that of its management cluster, without that cluster's nodes and objects", () => {
    assert.deepEqual(downstreamRollout(management, "unlisted"), rolloutSchema.parse(inherited));
  });

  it("differs only in the keys that the cluster sets", () => {
    assert.deepEqual(downstreamRollout(management, "media"), rolloutSchema.parse({ ...inherited, ...own }));
  });
});
