import { annotateProblems } from "../../config/annotations.ts";
import { clusterKey, readStackFiles, stackFileName } from "../../config/load.ts";
import { describe, type Problem } from "../../config/problems.ts";
import { readProgramOffline } from "../context/read-program.ts";
import { type StageSettings, type Stages, stagesOf } from "./stages.ts";

const guessed = "your program can get it from ESC, another stack or a provider";

/**
 * Returns the stages of all clusters, including those that the program defines. It uses no backend, so that all jobs agree.
 * @param warns whether to name the stack files that get no job, or only a guessed stage
 */
export async function readStages(project: string, warns = false): Promise<Stages> {
  const readings = await readProgramOffline(project);
  const clusters: Record<string, StageSettings> = { ...readStackFiles(project).clusters };
  const warnings: Problem[] = [];
  for (const [stack, { arguments: given, problem, stage }] of readings) {
    const warn = (message: string) => warnings.push({ file: stackFileName(stack), path: "", message });
    if (given === undefined && problem === undefined) {
      warn(
        `stack ${stack} is in no stage, because this file has no ${clusterKey} and your program has no Cluster for it`,
      );
      continue;
    }
    if (!stage)
      warn(
        `cluster ${stack} counts as production, because its purpose isn't known without a backend: ${problem ?? guessed}`,
      );
    clusters[stack] = { purpose: String(stage?.purpose ?? ""), after: stage?.after };
  }
  if (warns) {
    for (const warning of warnings) process.stderr.write(`warning: ${describe(warning)}\n`);
    annotateProblems("warning", warnings);
  }
  return stagesOf(clusters);
}
