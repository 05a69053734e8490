import { defineCommand } from "../command-line/command.ts";
import { performOnStacks } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, planOptions, stackRequest } from "../run/stack-options.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Deploys the shared stack first, and then the clusters in parallel. Stacks are named after their files,
Pulumi.<name>.yaml. Without names, it deploys all of them. After an interruption, run the same command again.`,
  examples: [
    ["Deploy all stacks", "up"],
    ["Deploy the stack shared, and then the cluster luna", "up luna"],
    ["Try the same in the lab", "up luna --lab"],
    ["Also deploy what Argo CD or Flux reads from Git", "up luna --push"],
    ["Also repair what was changed or deleted outside Orrery", "up luna --refresh"],
  ],
  options: {
    ...planOptions,
    push: { type: "boolean", description: "also push the files for Argo CD or Flux, and wait for their sync" },
    exclusive: { type: "boolean", description: "for CI jobs that never overlap: remove the lock of a cancelled job" },
    ...engineOptions,
  },
  check: checkEngineOptions,
  // The function `up` in ../run/up.ts lists the steps for each stack.
  run: (call) => performOnStacks(stackRequest("up", call)),
});
