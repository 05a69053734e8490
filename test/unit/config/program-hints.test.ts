import assert from "node:assert/strict";
import { orrery } from "../../../config/command-name.ts";
import { programCommandsPage, withProgramHints } from "../../../config/program-hints.ts";
import { fleetCommand } from "../../../fleet/command-line/arguments.ts";
import { misreadProblem } from "../../../stacks/checks/misread-vms.ts";

describe("hints for a cluster with arguments", () => {
  const run = (words: string) => `run ${orrery()} ${words}`;

  it("name the program and the Pulumi CLI", () => {
    const cases = {
      "Pulumi.luna.yaml: orrery:cluster.id: is taken": "arguments of Cluster: id: is taken",
      "remove the node from the stack file and run `up`": "remove the node from your program and run `up`",
      [run("up luna --only --refresh")]: "run pulumi refresh -s luna --target '**$proxmoxve:**' && pulumi up -s luna",
      "set it inside orrery:cluster in the stack file": "set it in the arguments of Cluster",
      [run("destroy luna")]: "run pulumi destroy -s luna --run-program",
    };
    for (const [given, wanted] of Object.entries(cases)) assert.equal(withProgramHints(given, "luna"), wanted);
  });

  it("keep the folder of the site, because the current one can have another cluster with this name", () => {
    const words = { site: "site", "/srv/my site, new": "'/srv/my site, new'", "Jo's": "'Jo'\\''s'" };
    for (const [folder, word] of Object.entries(words)) {
      const command = fleetCommand("up", ["luna", "--refresh"], { lab: false, folder });
      const pulumi = orrery(`exec --folder ${word} pulumi`);
      assert.equal(
        withProgramHints(`run ${command}, then wait`, "luna", true),
        `run ${pulumi} refresh -s luna && ${pulumi} up -s luna, then wait`,
      );
    }
  });

  it("refresh the add-ons only if Kubernetes runs", () => {
    assert.equal(
      withProgramHints(run("up luna --refresh"), "luna", true),
      "run pulumi refresh -s luna && pulumi up -s luna",
    );
  });

  it("say once that a command cannot read the arguments", () => {
    const hint = withProgramHints(run("replace luna lunawk01"), "luna");
    assert.match(hint, /lunawk01; `replace` cannot read the arguments of Cluster, so see docs/);
    assert.equal(withProgramHints(hint, "luna"), hint);
  });

  it("keep an `up` that corrects the state, because pulumi cannot", () => {
    const node = { vmId: 100, vmName: "database", host: "b", plannedHost: "a" };
    const server = { hosts: { a: {}, b: { endpoint: "https://b.example.net:8006" } } };
    const problem = misreadProblem("luna", { nodes: new Map([["lunawk01", node]]) }, server);
    const hint = withProgramHints(problem, "luna");
    assert.equal(hint, `${problem}; \`up\` cannot read the arguments of Cluster, so see ${programCommandsPage} first`);
    assert.equal(withProgramHints(hint, "luna"), hint);
  });

  it("keep other stacks, other commands, and the lab", () => {
    for (const text of [
      "the stack file of `shared` lacks it",
      "set it inside orrery:shared in the stack file",
      ...["up luna-2", "up shared", "restore luna", "up luna --lab"].map(run),
    ]) {
      assert.equal(withProgramHints(text, "luna"), text);
    }
  });
});
