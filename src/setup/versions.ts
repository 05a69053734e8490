/**
 * Returns the version in a text such as `v3.259.0`, `go version go1.26.8 linux/amd64` or `Tag: v1.11.5`.
 * @returns the first three-part version without leading v, with its pre-release part
 */
export function versionIn(text: string): string | undefined {
  return /(?<![\d.])\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?/.exec(text)?.[0];
}

/**
 * Returns whether a version is at least the required one. A pre-release is older than its release. The package `semver`
 * cannot be used, because the set-up runs before the packages are installed.
 */
export function isAtLeast(version: string | undefined, required: string): boolean {
  if (version === undefined) return false;
  const [found, foundPre] = split(version);
  const [needed, neededPre] = split(required);
  for (let index = 0; index < 3; index += 1) {
    const difference = (found[index] ?? 0) - (needed[index] ?? 0);
    if (difference !== 0) return difference > 0;
  }
  return foundPre === "" || neededPre !== "";
}

/**
 * Returns the versions in a stack file. Parses the lines with a key, because no YAML library is installed yet.
 * @param text content of `Pulumi.shared.yaml`
 * @returns with leading v, without duplicates, sorted
 */
export function versionsIn(key: "talos" | "kubernetes", text: string): string[] {
  const found = new Set<string>();
  const setting = /(?:^|[\s{,])["']?(talos|kubernetes)["']?\s*:\s*["']?v?(\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?)/gi;
  for (const match of text.replace(/(^|\s)#.*/g, "").matchAll(setting)) {
    if (match[1]?.toLowerCase() === key) found.add(`v${match[2]}`);
  }
  return [...found].sort();
}

function split(version: string): [number[], string] {
  const [numbers = "", ...pre] = version.replace(/^v/, "").split("-");
  return [numbers.split(".").map(Number), pre.join("-")];
}
