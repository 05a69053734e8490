import { featureParts } from "../../features.ts";
import type { Dialog } from "../command-line/dialog.ts";
import type { NewSite } from "./interview.ts";
import type { InitOptions } from "./options.ts";

/** A starting point from which `init` can create a site, such as Proxmox VE hosts or empty machines. */
export interface SiteStart {
  /** Answer to the first question. */
  name: string;
  /** Line in the first question. */
  description: string;
  /** Options that only this start has. The first one selects it. */
  options: string[];
  /** Whether it also accepts the options for Proxmox VE. @default false */
  readsHosts?: boolean;
  /** Throws a `UsageError` for options that have no effect, before the first question of the interview. */
  check?(options: InitOptions): void;
  run(folder: string, options: InitOptions, dialog: Dialog): Promise<NewSite>;
}

/** The hook with which a feature adds a starting point to `init`. It is part of `CommandLines`. */
export interface FurtherStart {
  /** Loads a further way for `init` to create a site, which prepares it for these commands. */
  siteStart?(): SiteStart;
}

export function startsOfFeatures(): readonly SiteStart[] {
  return featureParts<FurtherStart[]>("commands")
    .flat()
    .flatMap((each) => each.siteStart?.() ?? []);
}
