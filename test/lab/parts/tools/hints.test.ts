import assert from "node:assert/strict";
import { isOffline } from "../../../../src/lab/tools/offline.js";
import { readToolHints, type ToolHint, unmarkedHostCommands } from "../../../support/hinted-tools.ts";
import { address } from "../talos/helpers.ts";
import { openUsersRig, vmId } from "./users-rig.ts";

/** The verbs of the hints that compute theirs. If the test finds another such hint, add its values here. */
const computedVerbs: Record<string, string[]> = {
  "src/cli/dispatch/aliases/commands.ts": ["get", "rollout restart", "wait --for=delete", "cordon", "uncordon"],
  "src/cli/init/machines/summary.ts": ["wipe disk sdx --method ZEROES", "wipe md /dev/md0"],
  "src/operations/observed/hardware-requirements.ts": ["wipe disk sdx --method ZEROES", "wipe md /dev/md0"],
  "src/operations/observed/node-causes.ts": ["get routes", "dmesg", "services", "containers -k"],
  "src/operations/observed/storage/volume-disks.ts": ["wipe disk sdx --method ZEROES", "wipe md /dev/md0"],
  "src/operations/pending-settings/metadata.ts": ["label", "annotate"],
  "src/program/guards/charts/release-refusals.ts": ["annotate", "delete"],
};

/** Their texts are for real hosts: scripts, help, and commands that have no `--lab`. */
const forRealHosts =
  /^(src\/(cli\/(init|tokens)|features\/import\/cli\/init|config)\/|components\/network\/host-script\.ts)/;

describe("the commands in hints", () => {
  it("work in the lab, or say that they need a real cluster", async () => {
    let rig = await openUsersRig();
    const hints = readToolHints().filter(({ isMarked }) => !isMarked);
    assert.ok(hints.length > 80);
    const problems: string[] = [];
    try {
      for (const { place, tool, args } of hints.flatMap(withVerbs)) {
        // A hint can name only the tool, and the real talosctl runs the commands that need no node.
        if (args.length === 0 || (tool === "talosctl" && isOffline(args))) continue;
        const { stderr } = await rig.run([tool, ...filledIn(tool, args)]);
        // A command that reaches no cluster would prove nothing.
        if (
          /needs a real cluster|one node at a time|is not registered$|refused|no route/m.test(stderr) &&
          args.at(-1) !== "get"
        ) {
          problems.push(`${place}: ${tool} ${args.join(" ")}: ${stderr}`);
        }
        if (!args.some((word) => /^(reset|upgrade|reboot|destroy)$/.test(word))) continue;
        rig.close();
        rig = await openUsersRig();
      }
    } finally {
      rig.close();
    }
    assert.deepEqual(problems, []);
  });

  it("for a host or another tool are not printed bare, because they would act on a real one", () => {
    const found = unmarkedHostCommands().filter(({ file }) => !forRealHosts.test(file));
    // These are constants, which their hints mark.
    assert.deepEqual(found.map(({ text }) => text).sort(), ["bao operator raft remove-peer <pod>", "qm create "]);
  });
});

function withVerbs(hint: ToolHint): ToolHint[] {
  const at = hint.args.findIndex((word, index) => !word.startsWith("-") && !hint.args[index - 1]?.startsWith("-"));
  const verbs = hint.args[at] === "luna" && computedVerbs[hint.place.split(":")[0]];
  return verbs ? verbs.map((verb) => ({ ...hint, args: hint.args.toSpliced(at, 1, ...verb.split(" ")) })) : [hint];
}

function filledIn(tool: string, args: string[]): string[] {
  if (tool === "qm") return args.map((word, index) => (index === 1 ? String(vmId) : word));
  if (tool !== "talosctl") return args;
  const isNode = (index: number) => /^(-n|-e|--nodes)$/.test(args[index] ?? "");
  return ["-n", address(11), ...args.filter((_, index) => !isNode(index) && !isNode(index - 1))];
}
