import type { Release } from "../../src/config/index.ts";
import type { Schematic } from "./schematic.ts";

/**
 * An ISO below this size is built again. It is either incomplete because the disk was full, or a dummy from the
 * simulated lab.
 */
const smallestIsoMiB = 20;

export interface ImagerBuild {
  release: Release;
  schematic: Schematic;
  platform: string;
  /** Folder on the machine that runs Pulumi; relative paths start at the project. */
  folder: string;
  /** File name of the ISO. If undefined, only the installer is built. */
  fileName?: string;
  installer: string;
  imager: string;
}

/**
 * Returns a shell script that runs Talos' imager. It builds the ISO into the folder and pushes the installer. The names
 * of both identify their content, so existing ones are not built again and an interrupted run continues. docker and
 * crane use their own credentials for the registry: the script contains none, because it is part of the state. Pulumi
 * would store their output too, so it goes to a log file next to the ISO. After a failure, the script prints the end of
 * that log.
 */
export function imagerScript(build: ImagerBuild): string {
  const { release, platform } = build;
  const customization = [
    `--platform ${quote(platform)} --arch ${quote(release.architecture)}`,
    ...build.schematic.extensionImages.map((image) => `--system-extension-image ${quote(image)}`),
    ...build.schematic.extraKernelArguments.map((argument) => `--extra-kernel-arg ${quote(argument)}`),
  ].join(" ");
  const file = `"$folder"/${quote(build.fileName ?? "")}`;
  const iso = `if [ -z "$(find ${file} -size +${smallestIsoMiB}M 2>/dev/null)" ]; then
  imager iso ${customization}
  mv "$work/${platform}-${release.architecture}.iso" ${file}
fi
`;
  return `set -eu
mkdir -p ${quote(build.folder)}
folder=$(cd ${quote(build.folder)} && pwd)
log="$folder"/${quote(`${build.installer.replaceAll(/[^A-Za-z0-9.-]/g, "_")}.log`)}
work=$(mktemp -d "$folder/.build.XXXXXX")
trap 'rm -rf "$work"' EXIT
try() { "$@" >>"$log" 2>&1 || { tail -n 40 "$log" >&2; exit 1; }; }
imager() { try docker run --rm -v "$work:/out" ${quote(build.imager)} "$@"; }
${build.fileName === undefined ? "" : iso}if ! crane digest ${quote(build.installer)} >>"$log" 2>&1; then
  imager installer ${customization}
  try crane push "$work/installer-${release.architecture}.tar" ${quote(build.installer)}
fi
`;
}

function quote(text: string): string {
  return /^[A-Za-z0-9_./:@=,+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
