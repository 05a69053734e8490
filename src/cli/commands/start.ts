import { readdirSync, statSync } from "node:fs";
import { siteFolder } from "../../setup/places.js";
import { defineCommand } from "../command-line/command.ts";
import { installLabPrograms } from "../context/install-tools.ts";
import { performOnStacks } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, planOptions, stackRequest } from "../run/stack-options.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `This is the same as \`up --lab\`. Without names, it deploys luna, or the first cluster if there is no
luna.`,
  examples: [
    ["Deploy one cluster in the lab", "start"],
    ["Deploy the clusters luna and sol in the lab", "start luna sol"],
  ],
  options: { ...planOptions, ...engineOptions, lab: { ...engineOptions.lab, hidden: true } },
  tools: "lab",
  check: checkEngineOptions,
  async run({ names, options }) {
    const stacks = names.length > 0 ? names : [firstCluster(options.folder)];
    const { useInHints } = await import("../context/invocation.ts");
    const { skipHelmInstallation } = await import("../../util/helm.ts");
    skipHelmInstallation();
    useInHints({ ...options, lab: true, stacks });
    await installLabPrograms("up", options, stacks);
    return performOnStacks(stackRequest("up", { names: stacks, options: { ...options, lab: true } }));
  },
});

export function firstCluster(folder = siteFolder()): string {
  const files = folder && statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(folder).sort() : [];
  const stacks = files.flatMap((file) => /^Pulumi\.([^.].*)\.yaml$/.exec(file)?.[1] ?? []);
  return stacks.includes("luna") ? "luna" : (stacks.find((stack) => stack !== "shared") ?? "luna");
}
