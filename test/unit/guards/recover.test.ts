import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { downstreamData } from "../../../src/addons/plan/lost-volumes.ts";
import { deployedOf } from "../../../src/cli/state/deployed.ts";
import { noSnapshot } from "../../../src/features/backups/cli/commands.ts";
import { backendVerdict, clusterStep, keysVerdict } from "../../../src/features/backups/cli/recover/decide.ts";
import { withNewKeys } from "../../../src/features/backups/cli/recover/new-keys/assess.ts";
import { firstStep, withoutBackup } from "../../../src/features/backups/cli/recover/new-keys/decide.ts";
import { backupsVerdict } from "../../../src/features/backups/cli/recover/new-keys/verify.ts";
import { journalFor, withBackups } from "../../../src/features/backups/cli/recover/plan-data.ts";
import { machinesVerdict } from "../../../src/features/backups/cli/recover/rehearsal.ts";
import { fitVerdicts } from "../../../src/features/backups/cli/recover/stack-file-checks.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { storedCluster } from "../../../src/operations/observed/stored-state.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { testGuard, toolReplies } from "../../support/guards.ts";
import { check, clusterWith, machine, sharedWith } from "../program/plan/images/site.ts";

describe("the decisions of recover", () => {
  const replies = toolReplies();
  const siteWith = (settings: object) => ({ shared: sharedWith(), clusters: { x: clusterWith(settings) } });
  const remains = (state: string) => ({ hasQuorum: false, nodes: [{ name: "xcp01", role: "controlplane", state }] });
  const rebuild = { action: "rebuild", etcd: noSnapshot, lostNodes: ["xcp01"] };
  const clusterStateWith = (changes: object = {}) => ({
    stack: { name: "x", engine: { settings: {} } },
    state: {},
    outputs: {},
    deployed: deployedIn(StoredResources.none),
    stored: { nodes: [{ name: "xcp01", vmId: 50_011 }] },
    running: async () => ({}),
    kubeconfig: async () => "kubeconfig",
    ...changes,
  });

  testGuard("recover-state", /another deployment/, (isHarmful) =>
    backendVerdict("x", isHarmful ? "unrelated" : "newer", "file"),
  );
  testGuard("recover-keys", /not accepted by xcp01/, (isHarmful) =>
    keysVerdict("x", { ...remains("foreign"), hasQuorum: !isHarmful }),
  );
  testGuard("recover-remains", /data can still be on xcp01/, (isHarmful) =>
    clusterStep(remains(isHarmful ? "alive" : "lost"), {}),
  );
  testGuard("rehearsal-machines", /some of its machines exist/, (isHarmful) =>
    machinesVerdict("x", isHarmful ? { action: "none" } : rebuild),
  );

  testGuard("recover-time", /has begun with the backups of the latest time/, (isHarmful) =>
    journalFor(
      { action: "deploy", lostNodes: [] },
      {
        earlier: { lostNodes: [] },
        target: isHarmful ? { until: "2026-03-02T00:00:00Z" } : {},
        stored: { nodes: [] },
        state: {},
      },
    ),
  );
  testGuard("recover-backups", /cannot choose the backups of volume shop\/db: .*AccessDenied/, async (isHarmful) => {
    const server = createServer((_, reply) => reply.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const endpoint = `http://127.0.0.1:${server.address().port}`;
    const access = { endpoint, bucket: "backups", region: "us-east-1", accessKeyId: "id", secretAccessKey: "key" };
    const items = [{ kind: "volume", namespace: "shop", name: "db", startEmpty: !isHarmful }];
    const before = { journal: { etcd: noSnapshot }, items, downstream: [] };
    return withBackups(before, clusterStateWith(), { access }).finally(() => server.close());
  });

  const fitOf = (clusterState: object, settings: object, nodes = []) =>
    fitVerdicts(clusterStateWith(clusterState), siteWith(settings), check(settings).plan, {
      loss: { vms: [], nodes: [] },
      nodes,
    });
  testGuard("recover-removed-nodes", /no longer has xwk01/, (isHarmful) =>
    fitOf({ stored: { nodes: [{ name: "xwk01" }] } }, {}, [{ name: "xwk01", state: isHarmful ? "alive" : "lost" }]),
  );
  testGuard("recover-settings", /use the deployed stack files/, (isHarmful) => {
    const urn = urnOf(
      { project: "orrery", stack: "x" },
      [types.downstreamClusters, types.clusterApiCluster],
      "x-cluster-media",
    );
    const resources = [{ urn, type: types.clusterApiCluster, custom: true, outputs: { metadata: { name: "media" } } }];
    return fitOf(
      { state: { deployment: { resources } } },
      { allowDataLoss: isHarmful ? [] : [downstreamData("media")] },
    );
  });

  describe("with --new-keys", () => {
    const runs = { step: { action: "none" }, warnings: [] };
    /** @throws Error unless the running cluster would be deleted */
    async function renew({ settings = {}, clusterState = {}, request = {}, assessment = runs }): Promise<string[]> {
      const session = { request: { newKeys: true, ...request }, files: siteWith(settings) };
      const { step, newKeys, running, warnings } = await withNewKeys(
        assessment,
        clusterStateWith(clusterState),
        session,
      );
      if (step.action === "blocked" && !running) throw new Error(step.reason);
      assert.equal(newKeys, "verify");
      return warnings;
    }
    const management = { outputs: { downstream: { clusters: ["media"] } } };
    const withTenants = {
      stored: storedCluster(
        deployedOf({
          deployment: {
            resources: [types.talosCluster, types.downstreamClusters].map((type) => ({
              urn: urnOf({ project: "orrery", stack: "x" }, [type], "x"),
              type,
              outputs: {},
            })),
          },
        }),
      ),
    };

    testGuard("new-keys-start", /all of its nodes, or none/, (isHarmful) =>
      renew({ assessment: isHarmful ? { ...runs, step: { action: "deploy" } } : runs }),
    );
    testGuard("new-keys-protected", /it is protected/, (protect) => renew({ settings: { protect } }));
    it("take `protect` from the state if a component has the option", async () => {
      const resources = [{ urn: "guard", type: types.deletionGuard, protect: true, outputs: {} }];
      const state = { deployment: { resources } };
      // The stack file had `protect`, and no longer has it.
      await renew({ clusterState: { state, deployed: deployedOf(state) } });
      resources[0].outputs = { protectedByComponent: true };
      await assert.rejects(
        renew({ clusterState: { state, deployed: deployedOf(state) } }),
        /in your program, and run `up`/,
      );
    });
    it("take `protect` from the stack file, and without one from the settings that a program has stored", async () => {
      await assert.rejects(
        renew({ settings: { protect: true }, clusterState: { settings: clusterWith({}) } }),
        /protected/,
      );
      const session = { request: { newKeys: true }, files: { shared: sharedWith(), clusters: {} } };
      const { step } = await withNewKeys(runs, clusterStateWith({ settings: clusterWith({ protect: true }) }), session);
      assert.match(step.reason, /it is protected/);
    });
    testGuard("new-keys-offline", /xwk01 would keep the old keys/, (isHarmful) =>
      renew({ clusterState: { running: async () => ({ [isHarmful ? "offline" : "nodes"]: [{ name: "xwk01" }] }) } }),
    );
    testGuard("new-keys-bucket", /another bucket/, (isHarmful) => {
      const backupStore = { ...ownBackupSettings, ...(isHarmful && { bucket: "former" }) };
      return renew({
        settings: { addons: { "talos-backup": { settings: ownBackupSettings } } },
        clusterState: { outputs: { backupStore } },
      });
    });

    testGuard("new-keys-downstream", /lose its downstream clusters media/, (isHarmful) =>
      renew({ clusterState: isHarmful ? management : {} }),
    );
    testGuard("new-keys-downstream", /lose its downstream clusters shop/, (isHarmful) => {
      const spec = { controlPlaneRef: { kind: "TalosControlPlane" } };
      if (isHarmful) replies.set(/get clusters\.cluster/, [{ metadata: { name: "shop", namespace: "shop" }, spec }]);
      return renew({ clusterState: withTenants });
    });
    testGuard("new-keys-downstream", /cannot list its downstream clusters/, (isHarmful) => {
      if (isHarmful) replies.set(/get clusters\.cluster/, new Error("forbidden"));
      return renew({ clusterState: withTenants });
    });

    const box = { ...machine, macAddress: "02:00:00:00:00:51", maintenanceAddress: "192.168.1.151" };
    testGuard("new-keys-metal", /no longer has box; first run/, (isHarmful) =>
      renew({ settings: { metal: isHarmful ? [] : [box] }, clusterState: { stored: { nodes: [{ name: "box" }] } } }),
    );
    testGuard("new-keys-metal", /box cannot be reset/, (isHarmful) =>
      renew({ settings: { metal: [isHarmful ? machine : box] } }),
    );
    testGuard("new-keys-metal", /Ceph cluster ignores disks/, (isHarmful) =>
      renew({ settings: { metal: isHarmful ? [box] : [], addons: { "rook-ceph": true } } }),
    );
    testGuard("new-keys-metal", /box boots from this cluster/, (isHarmful) =>
      renew({ settings: { metal: [isHarmful ? { ...machine, macAddress: box.macAddress, netboot: "x" } : box] } }),
    );

    testGuard("new-keys-data", /--discard shop\/db/, async (isHarmful) => {
      replies.set(/persistentvolumes /, [{ metadata: { name: "pv" }, spec: {} }]);
      replies.set(/persistentvolumeclaims/, [
        { metadata: { name: "db", namespace: "shop" }, spec: { volumeName: "pv" }, status: { phase: "Bound" } },
      ]);
      const [warning] = await renew({ request: { discard: [isHarmful ? "shop/other" : "shop/db"] } });
      assert.match(warning, /shop\/db is deleted without a backup/);
    });
    testGuard("new-keys-data", /cannot list its PVCs/, (isHarmful) => {
      if (isHarmful) replies.set(/persistentvolumeclaims/, new Error("forbidden"));
      return renew({});
    });

    const item = { kind: "volume", namespace: "shop", name: "db" };
    testGuard("new-keys-backups", /nothing was deleted/, (isHarmful) =>
      backupsVerdict(isHarmful ? [{ item, text: "the bucket is full" }] : []),
    );

    it("only count a backup that is deployed, and that the new cluster restores", () => {
      const lost = (planned: object[], deployed: object[]): number =>
        withoutBackup([item], { plan: { backups: { items: planned } }, outputs: { backups: { items: deployed } } })
          .length;
      assert.deepEqual(
        [lost([item], [item]), lost([item], []), lost([], [item]), lost([{ ...item, startEmpty: true }], [item])],
        [0, 1, 1, 1],
      );
    });

    it("name all refusals together", () =>
      assert.rejects(
        renew({ settings: { protect: true }, clusterState: management }),
        /is protected.*\nit would lose its downstream/,
      ));

    const lost = { step: rebuild, warnings: [], findings: { loss: { nodes: ["xcp01"] } } };
    const blocked = { step: { action: "blocked", reason: "silent" }, warnings: [] };
    for (const [what, changes, expected] of [
      ["keep the keys without the option", { request: {} }, "allowed"],
      ["drop the keys of a lost cluster", { assessment: lost }, "drop"],
      ["drop them in each rehearsal", { assessment: lost, request: {}, isRehearsal: true }, "drop"],
      ["refuse while one node is left", { assessment: lost, nodes: ["xcp01", "xwk01"] }, "refused"],
      ["delete nothing in a rehearsal", { isRehearsal: true }, "refused"],
      ["delete nothing while a node is in doubt", { assessment: { ...runs, warnings: ["silent"] } }, "refused"],
      ["delete nothing with --at", { request: { newKeys: true, at: "1h" } }, "refused"],
      ["leave a blocked recovery blocked", { assessment: blocked }, "allowed"],
      ["continue a deletion", { assessment: blocked, begun: "deleting" }, "delete"],
      ["continue no deletion without the option", { assessment: blocked, begun: "deleting", request: {} }, "refused"],
      ["test the backups again if the cluster still runs", { begun: "deleting" }, "verify"],
      ["do not delete the new cluster", { begun: "building" }, "build"],
    ]) {
      it(what, () => {
        const { step, verdict } = firstStep({
          name: "x",
          assessment: runs,
          nodes: ["xcp01"],
          request: { newKeys: true },
          ...changes,
        });
        assert.equal(step ?? verdict.kind, expected);
      });
    }
  });
});
