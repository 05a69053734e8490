import assert from "node:assert/strict";
import { emptyOutcome, type RunOutcome, type StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../../src/cli/summary/outcome-text.ts";
import { clusterSummary, sharedSummary } from "../../../../src/cli/summary/stack-summary.ts";
import { parseMachines } from "../../../../src/operations/managed/machines.ts";
import { downstreamMovesOf, movesOf } from "../../../../src/program/summary/moves.ts";
import { calledWith } from "../../../support/hints.ts";

const outputs = {
  purpose: "staging",
  owner: "platform",
  contacts: ["platform@example.net"],
  endpoint: "https://[fd00:102::10]:6443",
  release: { name: "stable", talos: "v1.11.5", kubernetes: "1.31.4" },
  nodes: [
    { name: "lunacp01", role: "controlplane", host: "pve01", vmId: 102011, addresses: ["fd00:102::11", "10.102.0.11"] },
    { name: "lunawk01", role: "worker", addresses: ["fd00:102::21"] },
  ],
  addons: [{ name: "cilium", version: "1.18.4", delivery: "direct" }],
  kubeconfig: "canary-kubeconfig",
};
const files = { kubeconfig: "/p/.orrery/lab/luna/kubeconfig", talosconfig: "/p/.orrery/lab/luna/talosconfig" };

function outcomeOf(stack: StackOutcome, extra: Partial<RunOutcome> = {}): RunOutcome {
  return { verb: "up", lab: true, ok: true, seconds: 12, stacks: [stack], ...extra };
}

function machine(name: string, phase: string, status: string, message = "") {
  const conditions = [{ type: "Ready", status, message }];
  return { metadata: { name }, spec: { clusterName: "media" }, status: { phase, conditions } };
}

describe("src/cli/summary", () => {
  const summary = clusterSummary(outputs, new Map([["lunacp01", "ready"]]), files);
  const created = [{ urn: "urn:pulumi:luna::orrery::a:b:Vm::lunacp01", operation: "create" as const, properties: [] }];

  it("shows the summary of a cluster", () => {
    const stack: StackOutcome = {
      ...emptyOutcome("luna"),
      result: "changed",
      seconds: 11.6,
      changes: created,
      summary,
    };
    const text = renderOutcome(outcomeOf(stack, { state: "/p/.orrery/lab/state" }), "/p");
    for (const line of [
      "luna: 1 created, 0 unchanged, in 12 s",
      "  endpoint    https://[fd00:102::10]:6443",
      "  release     stable (Talos v1.11.5, Kubernetes 1.31.4)",
      "  purpose     staging",
      "  owner       platform, platform@example.net",
      "  add-ons     cilium 1.18.4",
      "  kubeconfig  .orrery/lab/luna/kubeconfig",
      "state: .orrery/lab/state",
    ]) {
      assert.ok(text.split("\n").includes(line), `${line}\nis missing in\n${text}`);
    }
    assert.match(text, /lunacp01 +│ controlplane +│ pve01 +│ 102011 +│ fd00:102::11 +│ ready/);
    assert.match(text, /lunawk01 +│ worker +│ bare metal +│ +│ fd00:102::21 +│ not joined/);
    assert.doesNotMatch(text, /canary/);
    assert.doesNotMatch(JSON.stringify(outcomeOf(stack)), /canary/);
  });

  it("says that the lab's kubeconfig only works through exec", () => {
    const stack: StackOutcome = { ...emptyOutcome("luna"), result: "changed", summary };
    const note = (lab: boolean) =>
      calledWith({ lab }, () => renderOutcome(outcomeOf(stack, { lab }), "/p")).match(/.*only work.*/)?.[0];
    assert.equal(note(true), "  in the lab, both files only work through `exec`");
    assert.equal(note(false), undefined);
  });

  it("shows no boot images without Proxmox VE", () => {
    const releases = { stable: { talos: "v1.13.9", kubernetes: "1.35.12" } };
    const shared = sharedSummary({ releases, images: { stable: { fileIds: {} } } });
    const stack: StackOutcome = { ...emptyOutcome("shared"), result: "shown", summary: shared };
    const text = "shared:\n  releases    stable (Talos v1.13.9, Kubernetes 1.35.12)";
    assert.equal(renderOutcome(outcomeOf(stack, { verb: "status" }), "/p").trim(), text);
  });

  it("shows the state unknown for nodes if the cluster is not available", () => {
    assert.deepEqual(
      clusterSummary(outputs, undefined, files)?.nodes.map(({ state }) => state),
      ["unknown", "unknown"],
    );
  });

  it("shows the state of downstream clusters' machines", () => {
    const machines = parseMachines(
      JSON.stringify({
        items: [
          machine("media-workers-x7k2p", "Running", "True"),
          machine("media-workers-9fz4d", "Provisioned", "False", "waiting for its node"),
        ],
      }),
    );
    const states = new Map([
      ["media", machines],
      ["dev", []],
    ]);
    const exported = { ...outputs, downstream: { clusters: ["media", "dev", "lab"], router: "" } };
    const stack = { ...emptyOutcome("luna"), summary: clusterSummary(exported, undefined, files, states) };
    const [, text = ""] = renderOutcome(outcomeOf(stack), "/p").split("downstream  ");
    assert.deepEqual(text.split("\n").slice(0, 4), [
      "media: 1 of 2 machines ready,",
      "              not media-workers-9fz4d (Provisioned: waiting for its node)",
      "              dev: no machines",
      "              lab: unknown",
    ]);
  });

  it("has no summary for a stack that was never deployed", () => {
    assert.equal(clusterSummary({}, undefined, files), undefined);
  });

  it("lists planned changes with the names of properties, but without values", () => {
    const changes = [
      ...created,
      { urn: "urn:pulumi:luna::orrery::a:b:Vm::lunawk01", operation: "replace" as const, properties: ["nodeName"] },
    ];
    const stack: StackOutcome = { ...emptyOutcome("luna"), result: "planned", changes, unchangedResources: 7 };
    assert.equal(
      calledWith({ lab: true, folder: "/p" }, () => renderOutcome(outcomeOf(stack, { verb: "preview" }), "/")),
      [
        "luna: 1 to create, 1 to replace, 7 unchanged",
        "  + create  Vm lunacp01",
        "  ± replace Vm lunawk01: nodeName",
        "",
        "next steps:",
        "  npx orrery up luna --lab --folder /p",
        "",
      ].join("\n"),
    );
  });

  it("suggests commands with --only after such a run, if the command supports it", () => {
    const next = (extra: Partial<RunOutcome>, stack: Partial<StackOutcome>) => {
      const outcome = outcomeOf({ ...emptyOutcome("luna"), ...stack }, { only: true, ...extra });
      const text = calledWith({ lab: true }, () => renderOutcome(outcome, "/p"));
      return text.match(/npx orrery .*/g);
    };
    assert.deepEqual(next({ verb: "preview" }, { result: "planned" }), ["npx orrery up luna --only --lab"]);
    assert.deepEqual(next({}, { result: "changed", summary }), [
      "npx orrery preview luna --only --lab",
      "npx orrery exec --stack luna --lab kubectl get pods -A",
      "npx orrery status --lab",
    ]);
  });

  it("suggests tools through `exec`, which selects the cluster", () => {
    const stack: StackOutcome = { ...emptyOutcome("luna"), result: "changed", summary };
    const next = (called: { lab: boolean; folder?: string }) =>
      calledWith(called, () => renderOutcome(outcomeOf(stack, called), "/p")).match(/exec .*/g);
    assert.deepEqual(next({ lab: true, folder: "/p" }), ["exec --stack luna --lab --folder /p kubectl get pods -A"]);
    assert.deepEqual(next({ lab: false }), [
      "exec --stack luna kubectl get pods -A",
      "exec --stack luna talosctl -n fd00:102::11 dashboard",
    ]);
  });

  it("lists resources that only Git manages in one line", () => {
    const urn = (name: string) => `urn:pulumi:luna::orrery::a:b:Application::${name}`;
    const stack: StackOutcome = { ...emptyOutcome("luna"), leftToGit: ["a", "b", "c", "d", "e"].map(urn) };
    const names = "Application a, Application b, Application c, 2 more";
    const text = (verb: "up" | "preview") => renderOutcome(outcomeOf(stack, { verb }), "/p");
    assert.match(text("up"), new RegExp(`^  now managed by Git only, not deleted: ${names}$`, "m"));
    assert.match(text("preview"), new RegExp(`^  will be managed by Git only, not deleted: ${names}$`, "m"));
  });

  it("shows add-ons that move to another delivery", () => {
    const release = (name: string) => `urn:pulumi:luna::orrery::kubernetes:helm.sh/v3:Release::luna-${name}`;
    const profile = "urn:pulumi:luna::orrery::kubernetes:config/v1:ClusterProfile::luna-reloader-clusterprofile";
    const deleted = [release("metrics-server"), release("coredns"), release("spegel"), profile];
    const changes = deleted.map((urn) => ({ urn, operation: "delete" as const, properties: [] }));
    const addons = [
      { name: "metrics-server", delivery: "argocd" },
      { name: "coredns", delivery: "argocd" },
      { name: "reloader", delivery: "direct" },
      { name: "server", delivery: "argocd" },
    ];
    const stack: StackOutcome = { ...emptyOutcome("luna"), changes, moves: movesOf("luna", changes, addons) };
    const text = (result: "planned" | "changed") => renderOutcome(outcomeOf({ ...stack, result }), "/p").split("\n");
    assert.deepEqual(text("planned").slice(1, 3), [
      "  coredns, metrics-server move from direct to argocd: running workloads are kept",
      "  reloader moves from sveltos to direct: running workloads are kept",
    ]);
    assert.deepEqual(text("changed").slice(1, 3), [
      "  coredns, metrics-server moved from direct to argocd: running workloads were kept",
      "  reloader moved from sveltos to direct: running workloads were kept",
    ]);
  });

  it("shows downstream clusters and platforms that move to another delivery", () => {
    const change = (operation: "create" | "delete", type: string, name: string) => ({
      urn: `urn:pulumi:sol::orrery::a:b:${type}::sol-${type.toLowerCase()}-${name}`,
      operation,
      properties: [],
    });
    const changes = [
      change("create", "ApplicationSet", "downstream-cilium"),
      change("create", "ApplicationSet", "dev-coredns"),
      change("create", "ApplicationSet", "downstream-reloader"),
      change("create", "TenantCluster", "media"),
      change("create", "TenantCluster", "new"),
      change("delete", "ClusterProfile", "downstream-cilium"),
      change("delete", "ClusterProfile", "downstream-capsule"),
      change("delete", "ClusterProfile", "dev-coredns"),
      change("delete", "Cluster", "media"),
      change("delete", "Cluster", "gone"),
      change("delete", "ProxmoxCluster", "media"),
    ];
    const moves = downstreamMovesOf("sol", changes);
    assert.deepEqual(moves, [
      { platform: "downstream", from: "sveltos", to: "argocd" },
      { cluster: "media", from: "cluster-api", to: "tenant-cluster" },
    ]);
    const stack: StackOutcome = { ...emptyOutcome("sol"), result: "planned", changes, moves };
    assert.deepEqual(
      renderOutcome(outcomeOf(stack, { verb: "preview" }), "/p")
        .split("\n")
        .slice(1, 3),
      [
        "  the platform of downstream clusters moves from sveltos to argocd: running workloads are kept",
        "  cluster media moves from cluster-api to tenant-cluster: running workloads are kept",
      ],
    );
  });

  it("sorts changes", () => {
    const change = (operation: "create" | "update" | "delete", type: string, name: string) => ({
      urn: `urn:pulumi:luna::orrery::a:b:${type}::${name}`,
      operation,
      properties: operation === "update" ? ["cpu"] : [],
    });
    const changes = [
      change("delete", "Vm", "lunawk10"),
      change("update", "Vm", "lunawk10"),
      change("update", "Vm", "lunawk9"),
      change("create", "Vm", "lunacp03"),
      change("update", "Apply", "lunawk10"),
    ];
    const stack: StackOutcome = { ...emptyOutcome("luna"), result: "planned", changes };
    const lines = renderOutcome(outcomeOf(stack, { verb: "preview" }), "/p").split("\n");
    assert.deepEqual(lines.slice(1, 6), [
      "  + create  Vm lunacp03",
      "  ~ update  Apply lunawk10: cpu",
      "  ~ update  Vm lunawk9: cpu",
      "  ~ update  Vm lunawk10: cpu",
      "  - delete  Vm lunawk10",
    ]);
  });

  it("shows the effect of a change instead of its properties, if the preview contains it", () => {
    const urn = "urn:pulumi:luna::orrery::talos:machine/configurationApply:ConfigurationApply::lunawk01";
    const effect = 'machine.sysctls["vm.max_map_count"], without a reboot';
    const changes = [{ urn, operation: "update" as const, properties: ["machineConfigurationHash"], effect }];
    const stack: StackOutcome = { ...emptyOutcome("luna"), result: "planned", changes };
    const [, line] = renderOutcome(outcomeOf(stack, { verb: "preview" }), "/p").split("\n");
    assert.equal(line, '  ~ update  node lunawk01: machine.sysctls["vm.max_map_count"], without a reboot');
  });

  const failure = { during: "deploying", interrupted: false, causes: [], state: "", next: "" };
  const headlines: [Partial<StackOutcome>, string][] = [
    [{ result: "unchanged", seconds: 2.34, unchangedResources: 118 }, "luna: no changes, 118 unchanged, in 2.3 s"],
    [{ result: "absent" }, "luna: not deployed"],
    [{ result: "skipped", skipped: "because shared failed" }, "luna: skipped, because shared failed"],
    [{ result: "failed", seconds: 83, changes: created, failure }, "luna: deploying failed after 83 s, 1 created"],
    [{ result: "failed", failure: { ...failure, interrupted: true } }, "luna: deploying was interrupted after 0 s"],
  ];
  for (const [extra, line] of headlines) {
    it(`says "${line}"`, () => {
      const text = renderOutcome(outcomeOf({ ...emptyOutcome("luna"), ...extra }, { ok: false }), "/p");
      assert.equal(text.split("\n")[0], line);
    });
  }
});
