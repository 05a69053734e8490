import type * as pulumi from "@pulumi/pulumi";
import type { Release, SharedConfig } from "../../src/config/index.ts";
import { isObject } from "../../src/config/is-object.ts";
import type { PublishedImage } from "../../src/model/facts.ts";
import type { WithGroups } from "../../src/proxmox/group-providers.ts";
import type { ImageRecords } from "./image-checksums.ts";
import type { ImageFiles } from "./image-files.ts";
import type { MetalMachine } from "./image-plan.ts";

/** The complete arguments of `TalosImage`. */
export interface TalosImageArgs extends WithGroups {
  /** Name of the release (a set of versions in the stack `shared`), for messages. */
  releaseName: string;
  release: Release;
  /** `publish` builds the image and uploads it to the hosts; `use` refers to a published image. */
  use: "publish" | "use";
  proxmox: SharedConfig["proxmox"];
  /** Outputs of the stack `shared` for the release; only for `use`. */
  published?: PublishedImage;
  /** Hashes of images. @default images are not verified */
  records?: ImageRecords;
  /** Hooks that run before a built image is uploaded; only for `publish`. @default none */
  beforeUpload?: pulumi.ResourceHook[];
  /** Guards the deletion of the boot images; only for `publish`. @default the provider deletes them by name */
  imageFiles?: ImageFiles;
  /** Bare-metal machines, which need their own installers; only for `use`. @default none */
  metal?: MetalMachine[];
  /** VMs, which get their own installers if their extensions differ from the release; only for `use`. @default none */
  vms?: MetalMachine[];
}

/** Distinguishes the complete arguments from `{ plan }` and from a user's settings, whose `release` is a name. */
export function areImageArgs(args: unknown): args is TalosImageArgs {
  return isObject(args) && !("plan" in args) && isObject(args.release) && isObject(args.proxmox);
}
