/** The everyday commands of Pulumi, Terraform, kubectl and Helm, and what they are in Orrery. */
import { cli, needsRealCluster, orrery } from "../../../config/command-name.ts";

/**
 * Synonymous command names, and the hint to print for them. The hint is a function, because it depends on the command
 * line.
 */
type Pointer = [names: readonly string[], answer: (name: string) => string];

/** Commands that mean the same here. None stands for `destroy`: `helm uninstall` and `kubectl delete` remove far less. */
export const commandAliases: ReadonlyMap<string, string> = new Map([
  ["plan", "preview"],
  ["pre", "preview"],
  ["apply", "up"],
  ["lint", "validate"],
]);

const pulumi = (words: string): string => `${cli("pulumi", "<stack>")} ${words}`;

export const commandPointers: readonly Pointer[] = [
  [["diff"], () => `use ${orrery("preview")}`],
  [["deploy", "install", "sync"], () => `edit the stack file, and run ${orrery("up")}`],
  [["update"], () => `to deploy, use ${orrery("up")}; to find newer versions, use ${orrery("outdated")}`],
  [
    ["edit", "patch", "scale", "set", "label", "annotate"],
    () => `edit Pulumi.<cluster>.yaml, and run ${orrery("preview <cluster>")}`,
  ],
  [
    ["refresh"],
    () => `to find changes that were made by hand, use ${orrery("drift")}; to undo them, ${orrery("up --refresh")}`,
  ],
  [["new"], () => `use ${orrery("init")}`],
  [["create"], () => `for a site, use ${orrery("init")}; for a cluster, add a file: docs/clusters.md#add-a-cluster`],
  [
    ["delete", "down", "dn", "remove", "rm", "uninstall"],
    () =>
      `remove a node or an add-on from its stack file; to delete a whole cluster, use ${orrery("destroy <cluster>")}`,
  ],
  [["rollback", "undo"], () => `revert the change in Git, and run ${orrery("up")}: docs/ci.md#roll-back`],
  [["list", "ls", "show", "workspace", "cluster-info"], () => `use ${orrery("status")}`],
  [["output", "outputs"], () => `use ${pulumi("stack output")}`],
  [["history"], () => `use ${pulumi("stack history")}`],
  [["graph"], () => `use ${pulumi("stack graph <file>")}`],
  [["force-unlock", "unlock"], () => `once the other run has ended, use ${pulumi("cancel")}`],
  [["stack", "config", "state", "cancel", "about"], (name) => `use ${pulumi(name)}`],
  [["login", "logout", "whoami", "plugin"], (name) => `use ${orrery("exec")} pulumi ${name}`],
  [["get", "rollout", "wait", "cordon", "uncordon"], (name) => `use ${cli("kubectl", "<cluster>")} ${name}`],
  [
    ["describe", "logs", "events", "top", "port-forward"],
    (name) => `use ${needsRealCluster(`${cli("kubectl", "<cluster>")} ${name}`)}`,
  ],
  [
    ["drain"],
    () =>
      `to drain and reboot a node, use ${orrery("reboot <cluster> <node>")}; for a host, ${orrery("maintain <host>")}`,
  ],
  [
    ["taint"],
    () =>
      `to recreate a node, use ${orrery("replace <cluster> <node>")}; for taints, see docs/clusters.md#labels-and-taints`,
  ],
  [
    ["template"],
    () =>
      `use ${orrery("render <cluster> --to <folder>")} for add-ons, or ${orrery("machine-config <cluster> <node>")}`,
  ],
  [["fmt", "check", "verify"], () => `to check the stack files, use ${orrery("validate")}`],
  [["test"], () => `to try a change without hosts, use ${orrery("start <cluster>")}`],
  [["explain"], () => "docs/reference/configuration.md describes every key"],
  [["repo", "search"], () => "docs/reference/add-ons.md lists the add-ons; for other charts, see docs/own-charts.md"],
];
