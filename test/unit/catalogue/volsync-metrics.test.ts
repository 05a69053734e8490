import assert from "node:assert/strict";
import { check } from "../program/plan/images/site.ts";

describe("catalogue: the metrics of VolSync", () => {
  for (const name of ["volsync", "volsync-kopia"]) {
    it(`need no token if the cluster has Prometheus: ${name}`, () => {
      const metricsWith = (others: object): unknown => {
        const { plan, problems } = check({ addons: { [name]: true, "snapshot-controller": true, ...others } });
        assert.deepEqual(problems, []);
        return plan.addons.find((addon) => addon.name === name)?.values.metrics;
      };
      assert.equal(metricsWith({}), undefined);
      assert.deepEqual(metricsWith({ "kube-prometheus-stack": { settings: { storageGiB: 0 } } }), {
        disableAuth: true,
      });
    });
  }
});
