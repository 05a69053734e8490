/** Units of sizes and durations. Kubernetes, Talos and Proxmox each have their own syntax, which the callers check. */

/** @param prefix `K`, `M`, `G`, `T` or `P` in either case; none for bytes */
export function toBytes(amount: number, prefix: string | undefined, base: 1000 | 1024): number {
  return amount * base ** " KMGTP".indexOf(prefix?.toUpperCase() || " ");
}

const nanoseconds = { ns: 1, us: 1e3, µs: 1e3, ms: 1e6, s: 1e9, m: 60e9, h: 3600e9, d: 86_400e9 };
type TimeUnit = keyof typeof nanoseconds;

/**
 * Adds up the parts of a duration such as `1m30s`, and returns it in the unit `result`.
 * @param units parts with another unit are ignored. @default those of Go
 */
export function parseDuration(
  text: string,
  result: TimeUnit,
  units: readonly TimeUnit[] = ["ns", "us", "µs", "ms", "s", "m", "h"],
): number {
  return [...text.matchAll(/([\d.]+)([nuµm]s|[smhd])/g)].reduce((sum, [, amount, name]) => {
    const unit = units.find((each) => each === name);
    return unit ? sum + Number(amount) * (nanoseconds[unit] / nanoseconds[result]) : sum;
  }, 0);
}
