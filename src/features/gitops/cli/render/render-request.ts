import type { EngineRequest } from "../../../../cli/command-line/arguments.ts";
import type { StackFiles } from "../../../../config/load.ts";

export interface RenderRequest extends Pick<EngineRequest, "json" | "folder"> {
  verb: "render";
  /** Whether the states of the lab decide which charts wait. @default false */
  lab?: boolean;
  stack: string;
  to: string;
  /** @default those in the folder */
  files?: StackFiles;
  /** Installers with digests that `shared` has published. They come before those in `vendor`. @default none */
  installers?: readonly string[];
  /**
   * Confirms that `up` has taken over downstream clusters from Git, so that their files can be deleted. @default false
   */
  takenBack?: boolean;
}
