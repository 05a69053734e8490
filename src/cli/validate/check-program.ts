/** Reads the clusters that a site's program defines, so that `checkSite` includes them. */
import { ConfigError, type Problem } from "../../config/problems.ts";
import { messageOf } from "../../model/message.ts";
import { readProgramOffline, unreadProgram } from "../context/read-program.ts";
import type { SiteFindings } from "./check-site.ts";

export type ProgramFindings = Pick<SiteFindings, "errors" | "warnings">;

/** Returns why the program cannot be read. A cluster that only needs a backend is left to `checkSite`, which skips it. */
export async function checkProgram(project: string): Promise<ProgramFindings> {
  try {
    const readings = [...(await readProgramOffline(project))];
    const withFault = (wanted: string): Problem[] =>
      readings.flatMap(([stack, { problem, fault }]) =>
        problem && fault === wanted ? unreadProgram(stack, problem) : [],
      );
    return { errors: withFault("certain"), warnings: withFault("possible") };
  } catch (error) {
    const errors = error instanceof ConfigError ? [...error.problems] : [{ path: "", message: messageOf(error) }];
    return { errors, warnings: [] };
  }
}
