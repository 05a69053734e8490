import type { Purpose } from "../../program/plan/neighbor-files.ts";
import type { Ask } from "../../util/askpass.ts";
import type { LabSettings } from "../lab/enter-lab.ts";
import type { Display } from "./display.ts";
import type { Stop } from "./stop.ts";

/** Everything that the caller of a run provides in addition to the command line. */
export interface RunOptions extends LabSettings {
  display: (stacks: string[]) => Display;
  /** Stops the run after the current operations have finished. */
  stop: Stop;
  /** Asks for confirmation before stacks are destroyed; false stops the run. @default always yes */
  confirm?: (stacks: string[]) => Promise<boolean>;
  /** Asks for confirmation before a node loses its system disk; false stops the run. @default always yes */
  confirmReplace?: (node: string, pending: string[]) => Promise<boolean>;
  /** Asks for the name of data that a backup replaces; false stops the command. @default always yes */
  confirmRestore?: (consequence: string, name: string) => Promise<boolean>;
  /** Shows reboots and deletions unless the site sets `confirm: false`; false stops them. @default always yes */
  ask?: (lines: string[]) => Promise<boolean>;
  /** Asks for a password or a passphrase that Git needs. @default Git fails instead */
  askForGit?: Ask;
  /** Prints warnings that must come before their step, such as one that cannot be undone. @default nothing is printed */
  announce?: (lines: string[]) => void;
  /** Folder with the stack files to use instead of those of the project. @default the project's folder */
  stackFiles?: string;
  /** Allows the run to ignore mistakes in the files of other clusters. @default only `status` and `destroy` do */
  purpose?: Purpose;
  /** Command that continues after a failure. @default that of the request */
  command?: string;
  /** Whether stacks without changes since their last `up` are skipped. @default true */
  skipUpToDate?: boolean;
  /** Whether `up` previews a stack before it deploys the stack. @default true */
  previewFirst?: boolean;
}
