/**
 * The replies were recorded from Kubernetes 1.34 on Talos, with add-ons that were broken on purpose. The crashing container
 * had a readiness probe: without one, it is ready for a moment before each crash, which Helm can take for a success.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { describeCause } from "../../../../../src/operations/observed/platform/causes.ts";
import { observePlatform } from "../../../../../src/operations/observed/platform/read.ts";

const recordings: Record<string, Record<string, RegExp>> = {
  workloads: {
    claim: /PVC data is pending: .*"fast" not found\nnext: create the storage class/,
    crash: /exit code 3 \(Error\)\n\| cannot log in with \[secret\]\nnext: .* logs web-\S+ --container main/,
    image: /no-such-tag: not found\nnext: correct the name and the tag/,
    large: /1 Insufficient cpu\nnext: lower the requests/,
    mount: /FailedMount: .*\nnext: create the Secret login in the namespace mount/,
    secret: /CreateContainerConfigError: .*\nnext: create the Secret login in the namespace secret/,
    security: /violates PodSecurity .*hostNetwork=true.*\nnext: .*`podSecurity`/,
  },
  git: { flux: /GitRepository .*authentication required.*\nnext: correct the URL/ },
  dns: { flux: /GitRepository .* lookup /, image: /lookup .*\nnext: .*`dnsServers`/ },
};

describe("the causes in real replies", () => {
  for (const [name, wanted] of Object.entries(recordings)) {
    it(`are found once each in ${name}.yaml`, async () => {
      const { expected, replies } = parse(readFileSync(join(import.meta.dirname, "replies", `${name}.yaml`), "utf8"));
      const kubectl = async (...args: string[]): Promise<string> =>
        replies[args.join(" ")] ?? assert.fail(args.join(" "));
      const { causes, applications } = await observePlatform(kubectl, JSON.parse(expected));
      assert.deepEqual(causes.map(({ addons }) => addons.join()).sort(), Object.keys(wanted));
      for (const cause of causes) assert.match(describeCause(cause), wanted[cause.addons[0]]);
      assert.deepEqual(
        applications.flatMap(({ object, state }) => (state === "failed" ? object : [])),
        ["Deployment default/web"],
      );
    });
  }
});
