/** Hints for a cluster that a program defines with arguments. It has no settings in a stack file, and `pulumi` deploys it. */
import { cli, orrery } from "./command-name.ts";

export const programCommandsPage = "docs/site.md#commands-for-a-cluster-with-arguments";

/** Rewrites the hints of a message that name the cluster's stack file, or a command that needs this file. */
export function withProgramHints(message: string, stack: string): string {
  const literal = (text: string) => text.replace(/[^\w ]/g, "\\$&");
  const flags = "(?: --(?:only|refresh|lab|folder [^\\s`;,]+))*";
  const command = new RegExp(`${literal(orrery())} (up|preview|destroy) ${literal(stack)}(?![\\w-])(${flags})`, "g");
  return message
    .replaceAll(`Pulumi.${stack}.yaml: orrery:cluster.`, "arguments of Cluster: ")
    .replace(/(?<!folder of )\bthe (current )?stack file\b(?! of | requires )/g, "your $1program")
    .replace(command, (line, verb: string, options: string) => {
      // The same line with `pulumi` would change the real cluster.
      if (options.includes("--lab")) return line;
      const refresh = options.includes("--refresh") ? `${cli("pulumi")} refresh -s ${stack} && ` : "";
      return `${refresh}${cli("pulumi")} ${verb} -s ${stack}${verb === "destroy" ? " --run-program" : ""}`;
    });
}
