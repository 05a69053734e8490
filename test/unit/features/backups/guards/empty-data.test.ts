import { mock } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { backupSecretKey } from "../../../../../src/addons/backup-store.ts";
import { creationVerdict } from "../../../../../src/features/backups/guards/database-restore.ts";
import { guardEmptyData } from "../../../../../src/features/backups/guards/empty-data.ts";
import { storeSecretName } from "../../../../../src/features/backups/plan/store-settings.ts";
import { Bucket } from "../../../../../src/operations/snapshots/bucket.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { toolReplies, withHooks } from "../../../../support/guards.ts";
import { logged } from "../../../../support/logged.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { lines, table } from "../../../../support/tables.ts";

const place = { namespace: "shop", name: "db" };

table(
  "a new database",
  ([settings, generations, wasDeployed = true]) => {
    // A negative number stands for a generation without a complete backup.
    const value = generations?.map((number) => ({ number: Math.abs(number), points: number > 0 ? [{}] : [] }));
    const found = value ? { isKnown: true, value } : { isKnown: false, reason: "timeout" };
    const { refusal, warning, isUnknown } = creationVerdict(place, settings, found, wasDeployed);
    return refusal ? `${isUnknown ? "unknown" : "refused"}: ${refusal}` : warning && `warning: ${warning}`;
  },
  [
    [
      "is restored without an answer",
      [{ generation: 2, restoreFrom: 1 }],
      /^warning: .* is restored from generation 1/,
    ],
    ["does not start empty without one", [{ generation: 2 }], /^unknown: .*\{ generation: 3, restoreFrom: 2 \}/],
    [
      "does not start empty beside its backups",
      [{ generation: 1 }, [1], false],
      /^refused: .* would start empty, although/,
    ],
    [
      "does not return to older data",
      [{ generation: 2, restoreFrom: 1 }, [1, 2]],
      /^refused: .* the older data of generation 1/,
    ],
    [
      "is offered the newest backups, and a generation without files",
      [{ generation: 1 }, [1, 2, 3, -4]],
      /set \S+ to \{ generation: 5, restoreFrom: 3 \}; to start it empty, set it to \{ generation: 5 \}$/,
    ],
    ["starts empty beside incomplete backups", [{ generation: 1 }, [-1]], /^warning: .*no complete backup of it$/],
    [
      "starts empty in a new generation",
      [{ generation: 2 }, [1], false],
      /^warning: .*generation 1 keeps its backups$/,
    ],
    [
      "lets the others be restored if it has no backup",
      [{ generation: 2, restoreFrom: 1 }, []],
      /^warning: .*cannot start/,
    ],
  ],
);

describe("the hooks for databases", () => {
  const replies = toolReplies();
  beforeEach(() => mock.method(Bucket.prototype, "folders", () => Promise.reject(new Error("timeout"))));
  afterEach(() => mock.reset());

  const backup = { barmanObjectStore: { s3Credentials: { region: { name: storeSecretName } } } };
  const database = { kind: "Cluster", metadata: place, spec: { backup } };
  const secret = { kind: "Secret", metadata: { name: storeSecretName, namespace: "shop" } };
  const source = { externalClusters: [{ barmanObjectStore: { serverName: "db-1" } }] };
  const restored = { ...database, spec: { backup, ...source } };
  const type = "kubernetes:postgresql.cnpg.io/v1:Cluster";

  function planWith({ databases = { generation: 1 }, objects = [database], earlier = ["shop"], stored, ...more }) {
    const addon = (name: string, objects = []) => ({
      name,
      namespace: { name },
      provides: [],
      objectsBefore: [],
      objects,
    });
    return {
      facts: { name: "x" },
      config: { addons: { "talos-backup": { settings: { ...ownBackupSettings, ...(databases && { databases }) } } } },
      addons: [addon("talos-backup"), addon("shop", objects)],
      secrets: { [backupSecretKey]: pulumi.output("secret") },
      deployed: {
        ...(earlier && { outputs: () => ({ addons: earlier.map((name) => ({ name })) }) }),
        resources: stateOf(stored && { database: { type, outputs: stored } }),
      },
      deployedStack: {},
      mode: { kind: "up" },
      ...more,
    };
  }

  const unknown = /^error: .*would start empty, and its backups are unknown: timeout/;
  const restoring = { databases: { generation: 2, restoreFrom: 1 }, objects: [restored] };
  table(
    "judge a step:",
    ({ object = database, of = type, event = "beforeCreate", exists = false, hasOwnHook = false, ...plan }) => {
      if (exists) replies.set(/get clusters/, { ...database, spec: {} });
      const program = (watch: () => void): void => {
        guardEmptyData(planWith(plan), pulumi.output("kubeconfig"));
        watch();
        const own = hasOwnHook ? [new pulumi.ResourceHook("own", () => console.log("own hook"))] : [];
        new pulumi.CustomResource(of, "db", object, { hooks: { [event]: own } });
      };
      return logged(() => withHooks(program, event));
    },
    [
      ["a lost database waits for the bucket", {}, unknown],
      ["so does its Secret, if Git applies the database", { object: secret }, unknown],
      ["it waits for the secret of the bucket", { secrets: {} }, /^error: .*does not have the secret of the bucket/],
      ["one that exists is adopted", { exists: true }, []],
      ["one of a new add-on starts empty", { earlier: ["other"] }, []],
      ["one of a new stack starts empty", { earlier: null }, []],
      ["a restore is announced", restoring, /^warning: .* is restored from generation 1/],
      ["its other hooks stay", { exists: true, hasOwnHook: true }, ["own hook"]],
      ["a destroy is not checked", { destroying: true }, []],
      ["an import is not checked", { mode: { kind: "import" } }, []],
      ["another object is not checked", { object: { ...database, kind: "Pooler" } }, []],
      ["a resource of another provider is not checked", { of: "my:own:Thing" }, []],
      ["a database with other backups is not checked", { objects: [{ ...database, spec: { backup: {} } }] }, []],
      ["nothing is checked without the setting", { databases: null }, []],
      [
        "a late restoreFrom gets a warning",
        { ...restoring, stored: database, event: "beforeUpdate" },
        /^warning: .* exists and is not restored/,
      ],
      ["the one of its creation gets none", { ...restoring, stored: restored, event: "beforeUpdate" }, []],
      ["nor does its removal", { stored: restored, event: "beforeUpdate" }, []],
    ],
  );

  table(
    "judge a creation before the first change:",
    async ({ newInputs, ...plan }) => {
      const guards = [];
      const deployedStack = { preflight: { beforeCreations: (guard) => guards.push(guard) } };
      await withHooks(() => guardEmptyData(planWith({ deployedStack, ...plan }), pulumi.output("kubeconfig")));
      return lines(await Promise.all(guards.map((guard) => guard({ newInputs, early: {} }))));
    },
    [
      ["the bucket must answer", { newInputs: database }, /^unknown: [^\n]*timeout[^\n]*$/],
      ["not for another object", { newInputs: { ...database, kind: "Pooler" } }, []],
    ],
  );
});
