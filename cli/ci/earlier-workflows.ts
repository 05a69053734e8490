/** Brings the health gate to the workflows of 1.8 and earlier, whose jobs call `up` themselves. Pure functions. */
import { stepVariable } from "../../model/ci-step.ts";

/** Returns the arguments of the step `up` for the deployment of such a job, and all other arguments unchanged. */
export function withHealthGate(argv: string[], env: NodeJS.ProcessEnv): string[] {
  const { STACK: stack, GITHUB_WORKFLOW: workflow } = env;
  if (!stack || !workflow?.startsWith("Orrery deploy") || env[stepVariable]) return argv;
  const start = argv.indexOf("up");
  const [before, words] = [argv.slice(0, start), argv.slice(start).join(" ")];
  const push = [[], ["--push"]].find((flag) => words === ["up --only --exclusive", ...flag, "--", stack].join(" "));
  return push ? [...before, "ci", "up", ...push, "--", stack] : argv;
}
