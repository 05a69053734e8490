import { join } from "node:path";
import { stringify } from "yaml";
import { expectedAddon } from "../../../../catalogue/delivery/expected-addons.ts";
import { writeAtomically } from "../../../../machines/tools/write-atomically.ts";
import { readPlatform } from "../../../../operations/observed/platform/read.ts";
import type { RealCluster } from "./cluster.ts";

const folder = join(import.meta.dirname, "../../../unit/operations/observed/platform/replies");

/** With `ORRERY_TEST_RECORD`, saves what Kubernetes replies to the reader, without the largest fields that it ignores. */
export async function recordReplies(cluster: RealCluster, name: string): Promise<void> {
  if (!process.env.ORRERY_TEST_RECORD) return;
  const omitted = /^(managedFields|images|template|repository|local)$|last-applied/;
  const trimmed = (value: unknown): string =>
    JSON.stringify(value, (key, inner) => (omitted.test(key) ? undefined : inner));
  const expected = { addons: cluster.plan.addons.map(expectedAddon) };
  const replies: Record<string, string> = {};
  const kubectl = async (...args: string[]): Promise<string> => {
    const reply = await cluster.kubectl(...args);
    replies[args.join(" ")] = reply.startsWith("{") ? trimmed(JSON.parse(reply)) : reply;
    return reply;
  };
  await readPlatform(kubectl, expected);
  writeAtomically(join(folder, `${name}.yaml`), stringify({ expected: trimmed(expected), replies }, { lineWidth: 0 }));
}
