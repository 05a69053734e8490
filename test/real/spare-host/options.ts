import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { UsageError } from "../../../src/cli/command-line/arguments.ts";
import type { Call, Option } from "../../../src/cli/command-line/command.ts";
import { initOptions } from "../../../src/cli/init/options.ts";
import { messageOf } from "../../../src/model/message.ts";

export const command = "npm run test:host";

/** The questions of `init` that the user answers. The test names the cluster and the pool itself. */
export const asked = [
  ...["hosts", "image-storage", "disk-storage", "id", "bridge"],
  ...["network", "gateway", "dhcp", "vip", "addresses"],
] as const;

const options = {
  fingerprint: initOptions.fingerprint,
  insecure: initOptions.insecure,
  ...(Object.fromEntries(
    // The defaults of `init` are those without a host.
    asked.map((name) => {
      const description = initOptions[name].description.replace(/ \(default: .*/, "");
      return [name, { ...initOptions[name], description }];
    }),
  ) as Record<(typeof asked)[number], { type: "string"; value: string; description: string }>),
  kubernetes: { type: "string", value: "version", description: "version after the upgrade (default: that of init)" },
  "move-to": {
    type: "string",
    value: "storage",
    description: "also encrypt the disks, move them to this storage, and power-cycle the VMs",
  },
  report: { type: "string", value: "file", description: "new file for the report (default: in the clone's .orrery)" },
  "clean-up": { type: "boolean", description: "only remove what a killed test has left" },
  yes: { type: "boolean", short: "y", description: "use the proposed values, and start without asking" },
  help: { type: "boolean", short: "h", description: "show this text" },
} as const satisfies Record<string, Option>;

export type Options = Partial<Call<typeof options>["options"]> & { address?: string };

/** Returns undefined if help is requested. @throws UsageError */
export function parseOptions(args: string[]): Options | undefined {
  let parsed: { values: Options; positionals: string[] };
  try {
    parsed = parseArgs({ args, options, allowPositionals: true }) as typeof parsed;
  } catch (error) {
    throw new UsageError(`${messageOf(error).replace(/\. To specify.*/s, "")}; see ${command} -- --help`);
  }
  const { values, positionals } = parsed;
  if (values.help) return undefined;
  if (positionals.length > 1) throw new UsageError(`the test takes one address, got ${positionals.length}`);
  // npm changes to the clone, but the path refers to the user's folder.
  const report = values.report && resolve(process.env.INIT_CWD ?? ".", values.report);
  if (report && existsSync(report)) throw new UsageError(`--report ${values.report} exists; name a new file`);
  return { ...values, report, address: positionals[0] };
}

export function help(): string {
  const lines = Object.entries<Option>(options).map(([name, { value, description }]) => {
    return `  ${`--${name}${value ? ` <${value}>` : ""}`.padEnd(25)}${description}`;
  });
  return `Usage: ${command} -- [address of a Proxmox VE host] [options]

Tests Orrery on a spare host. It asks the questions of init, lists what it will create, and waits for your
confirmation. It then installs this clone in a temporary site, runs init, up, an upgrade of Talos and Kubernetes, and
destroy, and checks the result of each. You get a report without secrets to attach to an issue.

You need an administrator's login, and free addresses in the host's network. This machine must reach that network, and
the host and its VMs must reach the Internet. Without a terminal, add --yes, and set PROXMOX_VE_API_TOKEN, or
PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD.

The test shares nothing with a site on the same host: its user, roles, pool, VMs and boot images have a random ID. The
images come from the official Image Factory, with that ID as a kernel argument that has no effect.

It removes all of them at the end, also after a failure or Ctrl-C. If it is killed, the next run on that host does
that first. Only the report stays, and the downloads in ~/.orrery/tools, ~/.pulumi and npm's cache.

Options (the test proposes values that fit the host):
${lines.join("\n")}

Exit codes: 0 passed, 1 failed or declined, 2 invalid options, 130 interrupted
`;
}
