import { basename } from "node:path";
import { commandName } from "../../config/command-name.ts";
import { UsageError } from "./arguments.ts";

/** Programs that are known not to have the options of `exec`. A user's own script can have them. */
const tools = ["argocd", "cilium", "clusterctl", "flux", "helm", "k9s", "kubectl", "pulumi", "qm", "talosctl"];

const options = ["--lab", "--folder <path>", "--stack <name>"];

/** @throws UsageError if an option of `exec` follows the name of the program, which would then use the wrong cluster */
export function refuseMisplacedOptions([program = "", ...args]: string[]): void {
  const tool = basename(program);
  if (!tools.includes(tool)) return;
  // The words after `--` belong to yet another program, such as one in a pod.
  const given = args.slice(0, args.includes("--") ? args.indexOf("--") : undefined).map((word) => word.split("=")[0]);
  const misplaced = options.filter((option) => {
    const [flag] = option.split(" ");
    return given.includes(flag) && !(tool === "pulumi" && flag === "--stack");
  });
  if (misplaced.length === 0) return;
  const example = `${commandName()} exec ${misplaced.join(" ")} ${tool} ...`;
  throw new UsageError(`${tool} gets all words after its name, so put the options of exec before it: ${example}`);
}
