/**
 * Finds recovery files with which the key of one cluster opens others: those of a site's first cluster can
 * have the passphrase and the tokens of later ones. The user deletes them, because they can be the only copy.
 */

import type { Engine } from "../../../../cli/engine/engine.ts";
import { orrery } from "../../../../config/command-name.ts";
import { keysIn } from "../../../../config/public-keys.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import type { Exposure } from "../../../../model/reported-status.ts";
import { readStates } from "./backend-states.ts";
import { type BucketChoice, bucketUrl, type Choices, choicesOf, uncoveredStacks } from "./coverage.ts";
import { openClusterStore } from "./destination.ts";
import type { RecoveryStore } from "./store.ts";

const guide = "docs/replace-credentials.md#a-backup-key-that-opens-other-clusters";

/** Makes no request unless a cluster has its own bucket. */
export async function findExposures(engine: Engine): Promise<Exposure[]> {
  const own = choicesOf(engine).own.flatMap(({ stack, bucket }) => (bucket ? { stack, bucket } : []));
  if (own.length === 0) return [];
  // Without the backend, the stack files still name the clusters.
  const states = await observe(() => readStates(engine));
  const choices = choicesOf(engine, states.isKnown ? states.value : {});
  const suspects = own.filter(({ bucket }) => uncoveredStacks(choices, bucket.publicKey, bucket).length > 0);
  const byBucket = new Map(suspects.toReversed().map((each) => [bucketUrl(each.bucket), each]));
  const found = [...byBucket].map(async ([url, { stack, bucket }]): Promise<Exposure[]> => {
    try {
      return await exposuresIn(await openClusterStore(engine, stack, bucket), bucket, choices);
    } catch (error) {
      const message = `cannot check whether ${url} has recovery files that open other clusters than ${stack}: ${messageOf(error)}`;
      return [{ message, fix: `check its folder recovery yourself: ${guide}`, isKnown: false }];
    }
  });
  return (await Promise.all(found)).flat();
}

async function exposuresIn(store: RecoveryStore, bucket: BucketChoice, choices: Choices): Promise<Exposure[]> {
  const [patterns, others, saved] = [[] as string[], new Set<string>(), new Set<string>()];
  const isOfSite = choices.site && bucketUrl(choices.site) === bucketUrl(bucket);
  // All files of a series have the same key and the same stacks.
  const allSeries = Map.groupBy(await store.list(), ({ series }) => series);
  for (const [series, files] of allSeries) {
    const summary = await store.summaryOf(files.at(-1));
    // Other keys in the site's bucket are its current and earlier ones.
    const ofClusters = choices.own.flatMap((each) => keysIn(each.bucket?.publicKey));
    if (isOfSite && !keysIn(summary?.publicKey).some((key) => ofClusters.includes(key))) continue;
    const uncovered = uncoveredStacks(choices, summary?.publicKey ?? bucket.publicKey, bucket);
    if (uncovered.length > 0) patterns.push(`${store.location}*-${series}*`);
    for (const stack of uncovered) (!summary || summary.stacks[stack]?.origin ? saved : others).add(stack);
  }
  if (patterns.length === 0) return [];
  const place = patterns.length === allSeries.size ? `${store.location}*` : patterns.join(", ");
  const names = [...(saved.size > 0 ? saved : others)].join(", ");
  const [content, renewal] =
    saved.size > 0
      ? ["the admin credentials, the passphrase", `rotate the CAs of ${names}, and `]
      : ["the passphrase", ""];
  const first = choices.site ? "" : "set backup in orrery:shared to get new ones, ";
  return [
    {
      message: `the recovery files ${place} have ${content} and the tokens of ${names}, whose settings do not name that bucket with their key`,
      fix:
        `${first}run ${orrery("backup")}, then delete these files; if others have their private key, ` +
        `${renewal}change the passphrase, the tokens and the secrets: ${guide}`,
      isKnown: true,
    },
  ];
}
