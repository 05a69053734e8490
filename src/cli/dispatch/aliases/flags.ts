/** The everyday flags of Pulumi, Terraform, kubectl and Helm, and what they are in Orrery. Names have no dashes. */
import { cli, orrery } from "../../../config/command-name.ts";

/** Flags that mean the same as an option, in the commands that have this option. */
export const flagAliases: ReadonlyMap<string, string> = new Map([
  ["s", "stack"],
  ["C", "folder"],
  ["cwd", "folder"],
  ["chdir", "folder"],
  ["j", "json"],
  ["r", "refresh"],
  ["v", "verbose"],
  ["diff", "verbose"],
  ["auto-approve", "yes"],
]);

/** Synonymous flag names, and the hint to print in a given command. Without a hint, the flag is reported as unknown. */
type FlagPointer = [names: readonly string[], answer: (command: string) => string | undefined];

const isDeployment = (command: string): boolean => ["up", "preview", "start"].includes(command);
const inDeployments =
  (answer: () => string): FlagPointer[1] =>
  (command) =>
    isDeployment(command) ? answer() : undefined;
const withStacks =
  (answer: (command: string) => string): FlagPointer[1] =>
  (command) =>
    isDeployment(command) || command === "destroy" ? answer(command) : undefined;
const singleResources = "for single resources, see docs/pulumi.md#what-differs-from-orrery";
const pulumi = (words: string): string => `${cli("pulumi", "<stack>")} ${words}`;

export const flagPointers: readonly FlagPointer[] = [
  [
    ["dry-run", "preview", "preview-only", "check"],
    (command) => {
      if (command === "destroy") return `use ${pulumi("destroy --run-program --preview-only")}`;
      return isDeployment(command) || command === "upgrade" ? `${orrery("preview")} changes nothing` : undefined;
    },
  ],
  [["destroy"], inDeployments(() => `to see what it deletes, use ${pulumi("destroy --run-program --preview-only")}`)],
  [["refresh-only"], inDeployments(() => `to find changes that were made by hand, use ${orrery("drift")}`)],
  [["expect-no-changes", "detailed-exitcode"], () => `${orrery("drift")} exits with 3 if there are differences`],
  [["target", "t", "target-dependents"], withStacks(() => `name whole stacks instead; ${singleResources}`)],
  [["exclude"], withStacks((command) => `only name the stacks that ${command} should act on; ${singleResources}`)],
  [["replace"], inDeployments(() => `to recreate a node, use ${orrery("replace <cluster> <node>")}`)],
  [["skip-preview"], () => "Orrery needs the preview to refuse a change before it starts"],
  [["out", "save-plan", "plan"], inDeployments(() => "only Pulumi saves plans: docs/pulumi.md#deploy-a-saved-plan")],
  [
    ["f"],
    () => "Orrery never skips the preview, and reads Pulumi.<stack>.yaml; name that file's directory with --folder",
  ],
  [
    ["file", "filename", "values", "var-file", "config-file"],
    () => "Orrery reads Pulumi.<stack>.yaml, so name the stack, and its directory with --folder",
  ],
  [["c", "config", "set", "var"], () => "put the setting into Pulumi.<stack>.yaml: docs/reference/configuration.md"],
  [["m", "message"], inDeployments(() => "Orrery records your Git commit instead: docs/ci.md#work-in-a-team")],
  [["force"], () => "each refusal explains how to proceed: docs/reference/guards.md#override-a-guard"],
  [["lock", "lock-timeout"], () => "Orrery always locks the state: docs/troubleshooting.md#an-interrupted-run"],
  [["non-interactive", "input"], () => "Orrery only asks questions in a terminal, so omit it"],
  [["no-color", "color"], () => "to disable colors, set NO_COLOR=1"],
  [["p", "parallelism"], inDeployments(() => "--parallel sets the number of clusters that run at the same time")],
  [["wait", "timeout"], inDeployments(() => "`up` always waits; for a slow chart, set addons.<name>.timeoutSeconds")],
  [["atomic"], inDeployments(() => "after a failure, fix or revert the change, and run the command again")],
  [["install", "create-namespace", "run-program"], () => "Orrery always does that, so omit it"],
  [["w", "watch"], () => `${orrery("status --wait")} waits until the clusters are healthy`],
  [["A", "all"], () => "without names, a command that accepts several stacks uses all of them"],
  [["context", "kube-context", "kubeconfig"], () => "name the cluster instead; its credentials are in its state"],
  [["n", "namespace", "all-namespaces"], () => `for the objects in a namespace, use ${cli("kubectl", "<cluster>")}`],
  [["show-secrets"], () => `use ${pulumi("stack output --show-secrets")}`],
  [["d", "debug"], () => `for details, use --verbose; for a bug report, ${orrery("support")}`],
];
