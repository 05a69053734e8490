import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { useInHints } from "../../../src/cli/context/invocation.ts";
import { commandTable } from "../../../src/cli/dispatch/command-table.ts";
import {
  cli,
  cliWithoutStack,
  correctionHint,
  deployCommand,
  orrery,
  settingsPlace,
  stackFileCommand,
} from "../../../src/config/command-name.ts";
import { aboutStack, aboutThisStack, type Invocation, setInvocation } from "../../../src/config/hint-context.ts";
import { describe as describeProblem } from "../../../src/config/problems.ts";
import { calledWith } from "../../support/hints.ts";

const program = "npx orrery";

describe("a hint", () => {
  const [real, lab] = [{ lab: false }, { lab: true, folder: "site" }];
  const cases: [Invocation | undefined, () => string, string][] = [
    [lab, () => orrery("up luna --only"), `${program} up luna --only --lab --folder site`],
    [real, () => orrery("status", { lab: true }), `${program} status --lab`],
    [lab, () => orrery("up own --only"), `${program} exec --lab --folder site pulumi up -s own`],
    [
      real,
      () => orrery("up a own b --refresh"),
      `${program} up a b --refresh && pulumi refresh -s own --target '**$proxmoxve:**' && pulumi up -s own`,
    ],
    [real, () => orrery("up own --refresh", { isRunning: true }), "pulumi refresh -s own && pulumi up -s own"],
    [real, () => orrery("preview own --refresh"), "pulumi preview -s own --refresh"],
    [real, () => orrery("destroy own"), "pulumi destroy -s own --run-program"],
    [real, () => orrery("backup own"), `${program} backup own`],
    [real, () => correctionHint("luna"), `run \`${program} up luna\`, which corrects the state`],
    [
      real,
      () => stackFileCommand("upgrade own", "own"),
      `\`${program} upgrade own\` (first move the arguments of Cluster to the stack file: docs/pulumi.md#commands-for-a-cluster-defined-in-code)`,
    ],
    [real, () => correctionHint("own"), `run \`${program} up own\`, which corrects the state`],
    [undefined, () => deployCommand("shared"), "pulumi up -s shared"],
    [lab, () => deployCommand("shared"), `${program} up shared --lab --folder site`],
    [undefined, () => cli("kubectl"), "kubectl"],
    [lab, () => cli("kubectl", "sol"), `${program} exec --stack sol --lab --folder site kubectl`],
    [{ ...real, execTools: ["pulumi"] }, () => cliWithoutStack("pulumi"), `${program} exec pulumi`],
  ];
  for (const [invocation, build, expected] of cases) {
    it(`can be: ${expected}`, () => assert.equal(calledWith(invocation, build, ["own"]), expected));
  }

  it("keeps --lab and --folder for every command that accepts them", async () => {
    for (const [name, entry] of commandTable) {
      const { options } = await entry.load();
      const flags = `${options.lab && name !== "start" ? " --lab" : ""}${options.folder ? " --folder site" : ""}`;
      assert.equal(
        calledWith(lab, () => orrery(name)),
        `${program} ${name}${flags}`,
      );
    }
  });

  it("names the program as the user has called it", () => {
    process.env.ORRERY_COMMAND = "orrery";
    const hint = orrery("up luna");
    delete process.env.ORRERY_COMMAND;
    assert.equal(hint, "orrery up luna");
  });

  it("is about the stack of its hook while other stacks run", async () => {
    const hook = async () => {
      await setImmediate();
      const problem = describeProblem({ file: "Pulumi.own.yaml", path: "orrery:cluster.id", message: "is taken" });
      return `${problem}; change ${settingsPlace()}, then run ${orrery("up")}`;
    };
    const hooks = ["own", "luna"].map((name) =>
      aboutStack({ name, hasArguments: name === "own" }, () => aboutThisStack(hook)),
    );
    assert.deepEqual(await Promise.all(hooks.map((each) => each())), [
      "arguments of Cluster: id: is taken; change your program, then run pulumi up -s own",
      `Pulumi.own.yaml: orrery:cluster.id: is taken; change the stack file, then run ${program} up`,
    ]);
  });
});

describe("the hints of a command line", () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "my site "));
    writeFileSync(join(folder, "Pulumi.own.yaml"), "config: {}\n");
    writeFileSync(join(folder, "Pulumi.sol.yaml"), "config: { orrery:cluster: { id: 1, release: stable } }\n");
  });
  afterEach(() => setInvocation(undefined));
  after(() => rmSync(folder, { recursive: true }));

  it("use pulumi for a stack whose file has no cluster", () => {
    useInHints({ folder });
    assert.equal(
      orrery("up sol own"),
      `${program} up sol --folder '${folder}' && ${program} exec --folder '${folder}' pulumi up -s own`,
    );
  });

  it("only name a stack if they cannot be about another one", () => {
    useInHints({ folder, stacks: ["shared", "sol"] });
    assert.match(cli("kubectl"), / --stack sol /);
    assert.match(cli("pulumi"), / --stack <stack> /);
    useInHints({ folder, stacks: ["shared"] });
    assert.match(cli("kubectl"), / --stack <stack> /);
  });
});
