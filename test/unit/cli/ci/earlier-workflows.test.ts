import { withHealthGate } from "../../../../cli/ci/earlier-workflows.ts";
import { stepVariable } from "../../../../model/ci-step.ts";
import { workflowOf } from "../../../support/github.ts";
import { table } from "../../../support/tables.ts";

const { name, jobs } = workflowOf("deploy", "1.8");
const { run } = jobs.staging.steps.find((step) => step.name === "Deploy");
const line = run.replace(/.*orrery /, "").replace('"$STACK"', "luna");
const gated = "ci up --push -- luna";

table(
  "the health gate for a workflow of 1.8",
  ([given, env]) => {
    const result = withHealthGate(given.split(" "), { GITHUB_WORKFLOW: name, STACK: "luna", ...env }).join(" ");
    return result === given ? "unchanged" : result;
  },
  [
    ["applies to its deployment", [line], gated],
    ["applies to a second site", [line, { GITHUB_WORKFLOW: `${name}-edge` }], gated],
    ["applies without --push", [line.replace(" --push", "")], "ci up -- luna"],
    ["keeps the options before the command", [`--folder . ${line}`], `--folder . ${gated}`],
    ["skips the command that the gate starts", [line, { [stepVariable]: "up" }], "unchanged"],
    ["skips another workflow", [line, { GITHUB_WORKFLOW: "Deploy" }], "unchanged"],
    ["skips another CI system", [line, { GITHUB_WORKFLOW: undefined }], "unchanged"],
    ["skips another stack", [line, { STACK: "sol" }], "unchanged"],
    ["drops no option that a user has added", [line.replace("up", "up --refresh")], "unchanged"],
    ["skips other commands", ["stages --json"], "unchanged"],
  ],
);
