/** Linux names disks in the order in which it finds them, so two disks can swap their names in any boot. */

export const namesCanChange = "the kernel's disk names can change between boots";

/** Also matches the start of a pattern, such as `/dev/sd[b-z]` or `/dev/(sd|nvme).*`. */
const kernelName =
  /\/dev\/\(?(?:(?:sd|x?vd)(?:[a-z]{1,2}\d*)?|nvme(?:\d+(?:n\d+(?:p\d+)?)?)?|mmcblk(?:\d+(?:p\d+)?)?)(?![\w/-])/g;

/** Returns the kernel's names of disks and partitions in a path, a CEL expression, a pattern or a script. */
export function kernelNamesIn(text: unknown): string[] {
  const found = typeof text === "string" ? (text.match(kernelName) ?? []) : [];
  return [...new Set(found.map((name) => name.replace("(", "")))];
}

export function hasKernelName(text: unknown): boolean {
  return kernelNamesIn(text).length > 0;
}

/** Returns whether a disk might have had a name in another boot: both are of one driver, such as `sd` or `nvme`. */
export function canTakeName(disk: string, name: unknown): boolean {
  const driverOf = (path: string): string | undefined => /^\/dev\/(sd|x?vd|nvme|mmcblk)/.exec(path)?.[1];
  return kernelNamesIn(name).some((each) => driverOf(each) === driverOf(disk));
}
