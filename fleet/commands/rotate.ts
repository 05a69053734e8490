import { fleetCommand, UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<cluster>",
  details:
    "Replaces certificate authorities, so that all earlier talosconfigs or kubeconfigs are refused. It changes nothing\n" +
    "if a node is down. For --kubernetes, it drains and reboots one node at a time, so that pods trust the new\n" +
    "authority before it is used. After an interruption, run the same command again.",
  options: {
    talos: { type: "boolean", description: "rotate the authority of the Talos API" },
    kubernetes: { type: "boolean", description: "rotate the authority of the Kubernetes API" },
    "no-reboot": { type: "boolean", description: "do not reboot; pods lose the Kubernetes API until you restart them" },
    without: {
      type: "string",
      value: "node",
      multiple: true,
      description: "leave out a lost node, which must be replaced afterwards",
    },
    ...commonOptions,
  },
  check({ options: { talos, kubernetes } }) {
    if (!talos && !kubernetes) throw new UsageError("rotate requires --talos, --kubernetes or both");
  },
  async run({ names: [cluster = ""], options }) {
    const apis = (["talos", "kubernetes"] as const).filter((api) => options[api]);
    const [{ openTerminal }, { rotate }, { interruptible, report }, { apiNames }, { withHintsFor }] = await Promise.all(
      [
        import("../command-line/terminal.ts"),
        import("../rotation/rotate.ts"),
        import("../command-line/result.ts"),
        import("../../operations/rotation/record.ts"),
        import("../project/program-clusters.ts"),
      ],
    );
    const request = { ...options, apis, reboot: !options["no-reboot"] };
    const command = (line: string) => fleetCommand(line, [], options);
    const leftOut = (node: string) => `${node} has the old authority; run ${command(`replace ${cluster} ${node}`)}`;
    const lines = [
      ...apis.map((api) => `rotated the certificate authority of the ${apiNames[api]} API of cluster ${cluster}`),
      `to update your own credentials, run ${command(`kubeconfig ${cluster} --replace`)}`,
      ...(options.kubernetes && !request.reboot ? ["restart all pods that use the Kubernetes API"] : []),
      ...options.without.map((node) => withHintsFor(projectFolder(options), cluster, leftOut(node))),
    ];
    return report(options.json, rotate(cluster, request, interruptible(openTerminal(options))), () => lines.join("\n"));
  },
});
