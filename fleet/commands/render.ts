import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<cluster>",
  details: "Writes the manifests of the add-ons that Argo CD, Flux or Sveltos delivers. It neither commits nor pushes.",
  options: {
    to: { type: "string", value: "folder", required: true, description: "folder of the Git repository" },
    "taken-back": {
      type: "boolean",
      description: "after up has taken over downstream clusters from Git: delete their files",
    },
    json: commonOptions.json,
    folder: commonOptions.folder,
  },
  tools: "lab",
  async run({ names: [stack = ""], options: { "taken-back": takenBack, ...options } }) {
    const { renderedText, renderStack } = await import("../render/render-stack.ts");
    const rendered = renderStack({ ...options, verb: "render", stack, takenBack }, projectFolder(options));
    process.stdout.write(`${options.json ? JSON.stringify(rendered, undefined, 2) : renderedText(rendered)}\n`);
    return exitCodes.ok;
  },
});
