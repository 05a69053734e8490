/** Moves large patches out of a stack file. Pulumi passes the whole file to the program in one variable of at most 128 KiB. */
import { listAt, type Plain } from "../../../talos/config/patches/stack-patches.ts";
import type { Description } from "./describe-cluster.ts";
import { yamlText } from "./stack-text.ts";

/** Size of a manifest or a patch that gets its own file, in characters. */
const large = 4096;

/**
 * Replaces large patches with references, in place, and returns the texts of their files by their paths.
 * @param folder of the files in the project
 */
export function extractLargePatches({ settings, entries }: Description, folder: string): Map<string, string> {
  const files = new Map<string, string>();
  const fileFor = (stem: unknown, patch: Plain): string => {
    const text = yamlText(patch);
    const base = `${folder}/${String(stem)
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, "-")}`;
    const name =
      [...files].find(([, each]) => each === text)?.[0] ??
      `${base}${files.has(`${base}.yaml`) ? `-${files.size}` : ""}.yaml`;
    files.set(name, text);
    return `@${name}`;
  };
  const split = (patch: Plain | string): (Plain | string)[] => {
    if (typeof patch === "string" || JSON.stringify(patch).length < large) return [patch];
    const manifests = listAt(patch, "cluster.inlineManifests");
    if (JSON.stringify(manifests).length < large) {
      return JSON.stringify(patch).length < 4 * large
        ? [patch]
        : [fileFor(patch.name ?? patch.kind ?? "machine", patch)];
    }
    const { cluster: { inlineManifests: _, ...cluster } = {}, ...others } = patch as { cluster?: Plain };
    const rest = { ...others, ...(Object.keys(cluster).length > 0 ? { cluster } : {}) };
    return [
      ...(Object.keys(rest).length > 0 ? split(rest) : []),
      ...manifests.map((manifest) => fileFor(manifest.name, { cluster: { inlineManifests: [manifest] } })),
    ];
  };
  for (const parent of [settings.machine, ...entries, ...Object.values(settings.kept?.nodes ?? {})] as Plain[]) {
    for (const key of ["patches", "controlPlanePatches", "workerPatches"].filter((each) => each in parent)) {
      parent[key] = listAt<Plain | string>(parent, key).flatMap(split);
    }
  }
  return files;
}
