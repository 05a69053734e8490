import assert from "node:assert/strict";
import { mock } from "node:test";
import { Recovery } from "../../../../src/operations/health/recovery.ts";
import { StorageRecovery } from "../../../../src/operations/health/recovery-storage.ts";
import { table } from "../../../support/tables.ts";

const missing = (type: string) => new Error(`error: the server doesn't have a resource type "${type}"`);

/** Returns a kubectl that lists objects by their type, and notes its arguments. */
function kubectlWith(lists: Record<string, object[] | Error>) {
  const kubectl = async (...args: string[]): Promise<string> => {
    kubectl.calls.push(args.join(" "));
    const items = lists[args[1]] ?? missing(args[1]);
    if (items instanceof Error) throw items;
    return JSON.stringify({ items });
  };
  kubectl.calls = [];
  return kubectl;
}

describe("the recovery of workloads and storage", () => {
  const db = (status?: object, name = "db") => ({ metadata: { name, namespace: "shop" }, status });
  const has = (type: string, status?: string, message?: string) => ({
    conditions: [
      { type: "Other", status: "True" },
      { type, status, message },
    ],
  });
  const recoveryWith = (options: object) => new Recovery({ cluster: {}, ...options });

  table(
    "follows a health check",
    ([check, dbs]) => recoveryWith({ healthChecks: [{ resource: "dbs", ...check }] }).reasons(kubectlWith({ dbs })),
    [
      ["whose object is ready", [{}, [db(has("Ready", "True"))]], []],
      ["whose object is not", [{}, [db(has("Ready", "False", "syncing"))]], ["dbs shop/db is not Ready: syncing"]],
      ["whose condition has no status", [{}, [db(has("Ready"))]], ["dbs shop/db is not Ready"]],
      ["whose object has no status", [{}, [{ metadata: { name: "db" } }]], ["dbs db has no condition Ready"]],
      ["whose object has no conditions", [{}, [db({})]], ["dbs shop/db has no condition Ready"]],
      ["with another condition", [{ condition: "Synced" }, [db(has("Synced", "True"))]], []],
      ["in the form of kubectl wait", [{ condition: "Degraded=false" }, [db(has("Degraded", "False"))]], []],
      ["for one name", [{ name: "db" }, [db(has("Ready", "True")), db({}, "other")]], []],
      [
        "that matches nothing",
        [{ name: "typo" }, [db(has("Ready", "True"))]],
        ["rollout.healthChecks[0] matches no dbs"],
      ],
      ["for an unknown type", [{}, undefined], ["rollout.healthChecks[0]: the cluster has no resource type dbs"]],
      ["without an answer", [{}, new Error("connection refused")], "error: connection refused"],
      ["with a field instead of a condition", [{ fields: { "status.ready": 3 } }, [db({ ready: 3 })]], []],
      [
        "with a field that differs",
        [{ fields: { "status.ready": [2, 3] } }, [db({ ready: 1 })]],
        ["dbs shop/db has status.ready 1 instead of 2 or 3"],
      ],
      [
        "with a field that is missing",
        [{ fields: { "status.phase": "undefined" } }, [db({})]],
        ["dbs shop/db has status.phase unset instead of undefined"],
      ],
    ],
  );

  table(
    "lists the objects of a health check",
    async (check) => {
      const kubectl = kubectlWith({ dbs: [] });
      await recoveryWith({ healthChecks: [{ resource: "dbs", ...check }] }).reasons(kubectl);
      return kubectl.calls;
    },
    [
      ["in all namespaces", {}, /^get dbs --all-namespaces --output/],
      ["that it selects", { namespace: "shop", selector: "a=b" }, /^get dbs --namespace=shop --selector=a=b --output/],
    ],
  );

  describe("with storage checks", () => {
    const [ceph, longhorn] = ["cephclusters.ceph.rook.io", "volumes.longhorn.io"];
    beforeEach(() => {
      mock.method(StorageRecovery.prototype, "reasons", async (clusters, volumes) => [...clusters, ...volumes]);
    });
    afterEach(() => mock.reset());

    table("waits", ([storageChecks, lists]) => recoveryWith({ storageChecks }).check(kubectlWith(lists)), [
      [
        "for Ceph and Longhorn",
        [true, { [ceph]: ["a"], [longhorn]: ["b"] }],
        { reasons: ["a", "b"], isOfStorage: true },
      ],
      ["for nothing without them", [true, {}], { reasons: [], isOfStorage: false }],
      ["for nothing without the option", [undefined, { [ceph]: ["a"] }], { reasons: [], isOfStorage: false }],
      ["for an answer", [true, { [ceph]: new Error("timeout") }], "error: timeout"],
    ]);

    it("asks only once for a type that the cluster does not have", async () => {
      const [recovery, kubectl] = [recoveryWith({ storageChecks: true }), kubectlWith({ [ceph]: ["a"] })];
      await recovery.reasons(kubectl);
      assert.deepEqual(await recovery.reasons(kubectl), ["a"]);
      assert.equal(kubectl.calls.filter((call) => call.includes(longhorn)).length, 1);
    });

    it("forgets what it has seen of the storage when a node returns", () => {
      const restart = mock.method(StorageRecovery.prototype, "restart");
      recoveryWith({}).restart();
      assert.equal(restart.mock.callCount(), 1);
    });
  });
});
