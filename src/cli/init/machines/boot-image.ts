import { emptySchematic } from "../../../operations/observed/configured-versions.ts";
import { firstRelease } from "../templates.ts";

/**
 * Returns the lines that say which image to boot. It needs no extensions, because `up` installs an image with those of
 * the stack file.
 * @param secureBoot the user's answer. @default not chosen yet
 */
export function bootImageLines(secureBoot?: string): string[] {
  const variant = secureBoot === "yes" ? "-secureboot" : "";
  return [
    `Boot each machine from Talos ${firstRelease.talos}, for example from a USB stick. Its console then shows its address.`,
    `  https://factory.talos.dev/image/${emptySchematic}/${firstRelease.talos}/metal-amd64${variant}.iso`,
    "For ARM servers, replace amd64 with arm64. Single-board computers need their own image from factory.talos.dev.",
    ...(secureBoot === undefined ? ["For Secure Boot, use metal-amd64-secureboot.iso in the same folder."] : []),
    ...(variant ? ['Put the firmware into setup mode first, and choose "Enroll Secure Boot keys: auto".'] : []),
  ];
}
