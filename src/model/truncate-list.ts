interface TruncateOptions {
  /** Number of items that remain of a list that is too long. @default `limit` */
  keep?: number;
  /** Returns the last entry, given a text such as `3 more`. @default that text */
  label?: (more: string) => string;
}

/** Replaces the end of a list of more than `limit` items with an entry such as `3 more`. */
export function truncateList<Item>(
  items: readonly Item[],
  limit: number,
  { keep = limit, label = (more) => more }: TruncateOptions = {},
): (Item | string)[] {
  return items.length > limit ? [...items.slice(0, keep), label(`${items.length - keep} more`)] : [...items];
}

/** Returns `a, b, c`, or for more than `limit` items, `a, b and 3 more`. */
export function joinTruncated(items: readonly string[], limit: number, { keep = limit } = {}): string {
  const shown = truncateList(items, limit, { keep });
  return items.length > limit ? `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}` : shown.join(", ");
}
