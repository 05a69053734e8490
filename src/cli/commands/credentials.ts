import { cli } from "../../config/command-name.ts";
import { roles, userLabel } from "../../operations/access/roles.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";

const defaultHours = "8";
const mostHours = 365 * 24;

/** The name becomes part of a file name, a label and a certificate's common name, which has at most 64 characters. */
const personName = /^[a-z0-9]([a-z0-9._-]{0,38}[a-z0-9])?$/;

const talosNote =
  "The talosconfig cannot be revoked, and can read the token with which nodes join: only hand it to people you trust.";

export default defineCommand({
  names: "<cluster> <name>",
  details: `Writes <name>.kubeconfig to .orrery/<cluster>, for you to hand to that person. A reader can read most
objects and all pod logs, but not Secrets. An operator can also reboot nodes and take etcd snapshots. Operators and admins
also get <name>.talosconfig, which can't be revoked, so choose a short lifetime. See docs/inspect.md for what each role can do.`,
  examples: [
    ["Give alice read access to the cluster luna", "credentials luna alice"],
    ["Give bob the role operator for two hours", "credentials luna bob --role operator --hours 2"],
  ],
  options: {
    role: { type: "string", choices: roles, description: "what the person can do (default: reader)" },
    hours: { type: "string", value: "number", description: `lifetime of the files (default: ${defaultHours})` },
    talos: { type: "boolean", description: "also give a reader a talosconfig, which can read the nodes' join token" },
    ...commonOptions,
  },
  check({ names: [, name = ""], options: { hours = defaultHours } }) {
    if (!personName.test(name)) {
      const allowed = `up to 40 lowercase letters and digits, with ".", "_" or "-" between them`;
      throw new UsageError(`the name must have ${allowed}, got ${JSON.stringify(name)}`);
    }
    if (!/^[1-9]\d*$/.test(hours) || Number(hours) > mostHours) {
      throw new UsageError(`--hours must be a whole number from 1 to ${mostHours}, got ${JSON.stringify(hours)}`);
    }
  },
  async run({ names: [cluster = "", name = ""], options }) {
    const [{ openTerminal }, { interruptible, report }, { writeCredentials }] = await Promise.all([
      import("../progress/terminal.ts"),
      import("../progress/result.ts"),
      import("../access/personal-files.ts"),
    ]);
    const { role = "reader", hours = defaultHours } = options;
    const person = { name, role, untilMs: Date.now() + Number(hours) * 3_600_000 };
    const written = writeCredentials(cluster, person, options, interruptible(openTerminal({ ...options, json: true })));
    return report(options.json, written, ({ expires, kubeconfig, talosconfig }) =>
      [
        `${name} has the role ${role} in ${cluster} until ${expires}`,
        `  ${kubeconfig}`,
        ...(talosconfig ? [`  ${talosconfig}`, talosNote] : []),
        `To revoke the kubeconfig: ${cli("kubectl", cluster)} delete clusterrolebindings -l ${userLabel}=${name}`,
      ].join("\n"),
    );
  },
});
