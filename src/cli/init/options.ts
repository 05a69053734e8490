import type { Call, Option } from "../command-line/command.ts";
import { type Answers, questions } from "./answers.ts";
import { machineQuestions } from "./machines/options.ts";
import { permanentQuestions } from "./permanent-choices.ts";

const answerOptions = Object.fromEntries(
  Object.entries({ ...questions, ...machineQuestions, ...permanentQuestions }).map(
    ([name, { description, value, suggest }]) => {
      const fallback = suggest({});
      return [
        name,
        { type: "string", value, description: fallback ? `${description} (default: ${fallback})` : description },
      ];
    },
  ),
) as Record<keyof Answers, Option & { type: "string" }>;

export const initOptions = {
  name: { type: "string", value: "name", description: "name of the Pulumi project (default: the folder's name)" },
  endpoint: {
    type: "string",
    value: "addresses",
    multiple: true,
    description: "each standalone host and one host of each Proxmox cluster, or none (default: ask, or none)",
  },
  fingerprint: {
    type: "string",
    value: "sha256",
    multiple: true,
    description: "trust the host that has this certificate",
  },
  insecure: { type: "boolean", description: "never verify the certificates of the hosts" },
  "create-token": {
    type: "boolean",
    description: "use an administrator's login to create a pool, a user and an API token",
  },
  machines: {
    type: "string",
    value: "addresses",
    multiple: true,
    description: "use these machines in maintenance mode instead of Proxmox VE; none only prints the image to boot",
  },
  talosconfig: {
    type: "string",
    value: "file",
    description: "start from the running cluster of this talosconfig, which needs the os:admin role",
  },
  node: {
    type: "string",
    value: "address",
    multiple: true,
    description: "address of one of its control plane nodes (default: the talosconfig's endpoints)",
  },
  ...answerOptions,
  backend: {
    type: "string",
    value: "local|login|url",
    description:
      "keep the state in ~/.orrery/sites, in the backend of your Pulumi login, or at a URL that Pulumi.yaml names",
  },
  ci: { type: "string", choices: ["github"], description: "also write workflows for review, deployment and drift" },
  "install-only": { type: "boolean", description: "install Orrery in the folder, and write no stack files" },
  yes: { type: "boolean", short: "y", description: "use the defaults instead of asking" },
  lab: { type: "boolean", description: "contact no real host or machine, and write a site for the lab" },
  folder: {
    type: "string",
    value: "path",
    description: "write the files to this folder, and install nothing (default: the current one)",
  },
} as const satisfies Record<string, Option>;

export type InitOptions = Call<typeof initOptions>["options"];

/** Returns the names of the options that the command line has. */
export function givenOptions(options: InitOptions): string[] {
  return Object.entries(options).flatMap(([key, value]) => ([value].flat().some(Boolean) ? key : []));
}
