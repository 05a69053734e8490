/**
 * Decides which bucket and key may protect a recovery file. It cannot be limited to one cluster, because a recovery needs
 * the passphrase, the tokens and the state of `shared`, which give access to all of them.
 */
import type { z } from "zod";
import { storeOf } from "../../../../cli/cluster-state/cluster-files.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { usableFiles } from "../../../../cli/project/usable-files.ts";
import { storedIn } from "../../../../cli/state/format.ts";
import { bucketSettings } from "../../../../config/backup.ts";
import { clusterStacksIn } from "../../../../config/load.ts";
import { keysIn, type PublicKeys } from "../../../../config/public-keys.ts";
import { sharedStack } from "../../../../program/names.ts";
import { bucketOf } from "../../plan/settings.ts";
import type { States } from "./backend-states.ts";

export type BucketChoice = z.infer<typeof bucketSettings>;

export interface Choices {
  /** `backup` in `orrery:shared`. @default not set */
  site?: BucketChoice;
  /** All stacks except `shared`, with the settings of their own talos-backup. */
  own: { stack: string; bucket?: BucketChoice }[];
}

/** @param states add the deployed stacks that have no stack file. @default none */
export function choicesOf({ folders, settings }: Engine, states: States = {}): Choices {
  const { shared, clusters } = settings.files ?? usableFiles(folders);
  const deployed = Object.keys(states).filter((name) => !storedIn(states[name] ?? {}).isEmpty);
  const stacks = [...new Set([...clusterStacksIn(folders.project), ...deployed])];
  const own = stacks
    .filter((stack) => stack !== sharedStack)
    .map((stack) => {
      const config = clusters[stack];
      // A program has the settings of its cluster.
      const bucket = config ? bucketOf(config) : bucketSettings.strip().safeParse(storeOf(folders, stack)?.access).data;
      return { stack, bucket };
    });
  return { site: shared?.backup, own };
}

/** Returns the stacks for which the user has not chosen all these keys, and the bucket if one is given. */
export function uncoveredStacks({ site, own }: Choices, publicKey: PublicKeys, place?: BucketChoice): string[] {
  const isChosen = (choice?: BucketChoice): boolean =>
    choice !== undefined &&
    keysIn(publicKey).every((key) => keysIn(choice.publicKey).includes(key)) &&
    (!place || bucketUrl(choice) === bucketUrl(place));
  return isChosen(site) ? [] : own.flatMap(({ stack, bucket }) => (isChosen(bucket) ? [] : stack));
}

/** Returns why the buckets of the clusters get no recovery file; undefined if they do, or if the site has its own. */
export function coverageGap(choices: Choices): string | undefined {
  const { stack, bucket } = choices.own.find((each) => each.bucket) ?? {};
  const others = bucket && !choices.site ? uncoveredStacks(choices, bucket.publicKey, bucket) : [];
  if (others.length === 0) return undefined;
  return `the bucket of ${stack} gets no recovery file, because its key would also open ${others.join(", ")}`;
}

export function bucketUrl({ endpoint, bucket }: BucketChoice): string {
  return new URL(bucket, endpoint).href;
}
