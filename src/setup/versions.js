/**
 * Returns the version in a text such as `v3.259.0`, `go version go1.26.8 linux/amd64` or `Tag: v1.11.5`.
 * @param {string} text
 * @returns {string | undefined} the first three-part version without leading v, with its pre-release part
 */
export function versionIn(text) {
  return /(?<![\d.])\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?/.exec(text)?.[0];
}

/**
 * Returns whether a version is at least the required one. A pre-release is older than its release. The package `semver`
 * cannot be used, because the set-up runs before the packages are installed.
 * @param {string | undefined} version
 * @param {string} required
 */
export function isAtLeast(version, required) {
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
 * @param {"talos" | "kubernetes"} key
 * @param {string} text content of `Pulumi.shared.yaml`
 * @returns {string[]} with leading v, without duplicates, sorted
 */
export function versionsIn(key, text) {
  const found = new Set();
  const setting = /(?:^|[\s{,])["']?(talos|kubernetes)["']?\s*:\s*["']?v?(\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?)/gi;
  for (const match of text.replace(/(^|\s)#.*/g, "").matchAll(setting)) {
    if (match[1]?.toLowerCase() === key) found.add(`v${match[2]}`);
  }
  return [...found].sort();
}

/**
 * @param {string} version
 * @returns {[number[], string]}
 */
function split(version) {
  const [numbers = "", ...pre] = version.replace(/^v/, "").split("-");
  return [numbers.split(".").map(Number), pre.join("-")];
}
