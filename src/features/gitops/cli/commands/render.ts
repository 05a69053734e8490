import { commonOptions, defineCommand, exitCodes } from "../../../../cli/command-line/command.ts";
import { projectFolder } from "../../../../cli/project/folders.ts";
import { resultJson } from "../../../../config/locations.ts";

export default defineCommand({
  names: "<cluster>",
  details:
    "Writes the manifests of the add-ons that Argo CD, Flux or Sveltos delivers. To commit and push them too, use up --push.",
  examples: [
    ["Write the add-ons of the cluster luna to a clone of your Git repository", "render luna --to ../gitops"],
    ["Also delete the files of downstream clusters that up has taken over", "render sol --to ../gitops --taken-back"],
  ],
  options: {
    to: { type: "string", value: "folder", required: true, description: "folder of the Git repository" },
    "taken-back": {
      type: "boolean",
      description: "delete the files of downstream clusters that up has taken back from Git",
    },
    lab: { type: "boolean", description: "check the change against the cluster in the lab" },
    json: commonOptions.json,
    folder: commonOptions.folder,
  },
  tools: "lab",
  readsProgram: true,
  async run({ names: [stack = ""], options: { "taken-back": takenBack, ...options } }) {
    const { renderedText } = await import("../render/render-stack.ts");
    const { renderCommand } = await import("../render-command.ts");
    const rendered = await renderCommand({ ...options, verb: "render", stack, takenBack }, projectFolder(options));
    process.stdout.write(`${options.json ? resultJson(rendered) : renderedText(rendered)}\n`);
    return exitCodes.ok;
  },
});
