import assert from "node:assert/strict";
import { ownedByGit } from "../../../../../src/addons/delivery/engine-objects.ts";
import cloudnativePg from "../../../../../src/catalogue/cloudnative-pg.ts";
import { syncRules } from "../../../../../src/catalogue/kube-prometheus-stack/sync-alerts.ts";
import { exampleKey, siteBackup } from "../../../../../src/config/backup.ts";
import { clusterSchema, describe as line, readStackFiles } from "../../../../../src/config/index.ts";
import { leavesOf } from "../../../../../src/config/leaf-values.ts";
import { valueAt } from "../../../../../src/config/schema-tree.ts";
import { itemId } from "../../../../../src/features/backups/operations/data/record.ts";
import { bucketOf } from "../../../../../src/features/backups/plan/settings.ts";
import { syncedKinds } from "../../../../../src/model/synced-kinds.ts";
import { receiverWarnings } from "../../../../../src/program/plan/guards/addons/alert-receivers.ts";
import { type ClusterPlan, checkCluster, planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets, inheritedKeys, missingSecrets } from "../../../../../src/program/plan/secrets.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { importForeign, sharedWith } from "../../../../support/foreign.ts";

const { shared } = readStackFiles("examples/fleet");
const backup = siteBackup.parse({ ...ownBackupSettings, region: "auto" });
const storage = { openebs: { settings: { defaultClass: true } } };
const services = {
  ...storage,
  "cert-manager": true,
  "cloudnative-pg": true,
  zitadel: true,
  openbao: { settings: { replicas: 1 } },
};
const volumes = ["photos/library"];

function siteWith(more: object, hasBackup = true) {
  const nodes = { network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
  const x = clusterSchema.parse({ id: 50, release: "stable", domain: "x.example.net", ...nodes, ...more });
  return { shared: hasBackup ? { ...shared, backup } : shared, clusters: { x } };
}
const planOf = (more: object, hasBackup?: boolean): ClusterPlan => planCluster("x", siteWith(more, hasBackup));
const problemsOf = (more: object, hasBackup?: boolean): string[] =>
  checkCluster("x", siteWith(more, hasBackup)).problems.map(line);
const namesOf = ({ addons }: ClusterPlan): string[] => addons.map(({ name }) => name).sort();

describe("the setting backup", () => {
  it("enables talos-backup, and VolSync only for listed volumes", () => {
    const added = (more: object) => namesOf(planOf(more)).filter((name) => !["cilium", "gateway-api"].includes(name));
    assert.deepEqual(added({}), ["talos-backup"]);
    assert.deepEqual(added({ backup: { volumes } }), ["snapshot-controller", "talos-backup", "volsync"]);
    assert.deepEqual(added({ backup: { volumes }, provided: ["crd:volsync.backube"] }), ["talos-backup"]);
    assert.deepEqual(added({ backup: false }), []);
  });

  describe("with databases", () => {
    const plugin = "cloudnative-pg-barman";
    const operators = { ...storage, "cert-manager": true, "cloudnative-pg": true };
    const planWith = (addons: object, more = {}) =>
      planOf({ addons: { ...operators, ...addons }, backup: { databases: ["shop/orders"] }, ...more });
    /** Returns whether the plan installs the plugin, uses it, and warns about the built-in Barman. */
    const outcome = (plan: ClusterPlan): boolean[] => [
      namesOf(plan).includes(plugin),
      plan.backups?.barmanPlugin ?? false,
      plan.addons.some(({ warnings }) => /built-in Barman/.test(String(warnings))),
    ];

    it("brings the Barman Cloud plugin into the operator's namespace, before the databases", () => {
      const { addons } = planWith({ "cloudnative-pg": { namespace: "databases" }, zitadel: true }, { backup: {} });
      assert.equal(addons.find(({ name }) => name === plugin)?.namespace.name, "databases");
      assert.ok(addons.find(({ name }) => name === "zitadel")?.after.includes(plugin));
      assert.deepEqual(outcome(planWith({})), [true, true, false]);
      assert.deepEqual(outcome(planWith({}, { backup: {} })), [false, false, false]);
      const apart = { ...operators, [plugin]: { namespace: "other" } };
      assert.match(problemsOf({ addons: apart }).join(), /namespace: must be that of cloudnative-pg/);
    });

    it("only brings cert-manager for an image without Barman", () => {
      const addedFor = (tag: string): string[] => {
        const spec = { imageName: `ghcr.io/cloudnative-pg/postgresql:${tag}`, storage: { size: "1Gi" } };
        const manifests = [
          { apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", metadata: { name: "orders" }, spec },
        ];
        const names = namesOf(planOf({ addons: { ...storage, "cloudnative-pg": true, shop: { manifests } } }));
        return names.filter((name) => name === plugin || name === "cert-manager");
      };
      assert.deepEqual([addedFor("18-standard-trixie"), addedFor("18-system-trixie")], [["cert-manager", plugin], []]);
    });

    it("keeps the built-in Barman where the plugin cannot be added", () => {
      const provided = ["crd:postgresql.cnpg.io"];
      assert.deepEqual(outcome(planWith({ "cert-manager": false })), [false, false, true]);
      assert.deepEqual(outcome(planWith({ "cloudnative-pg": false }, { provided })), [false, false, true]);
      assert.deepEqual(outcome(planWith({ "cloudnative-pg": { chart: { version: "0.28.3" } } })), [
        false,
        false,
        false,
      ]);
      assert.deepEqual(outcome(planWith({ [plugin]: false })), [false, false, true]);
      const breaks = (more: object) => cloudnativePg.breakingVersions?.[0]?.when?.(planWith(more).addons);
      assert.deepEqual([breaks({}), breaks({ "cert-manager": false })], [false, true]);
    });

    it("leaves the user's own installation of the plugin alone, and uses it on request", () => {
      const chart = { repository: "https://cloudnative-pg.github.io/charts", version: "0.6.0" };
      const manifests = [{ apiVersion: "barmancloud.cnpg.io/v1", kind: "ObjectStore", metadata: { name: "own" } }];
      const own = { "plugin-barman-cloud": { chart, namespace: "cnpg-system", manifests } };
      assert.deepEqual(outcome(planWith(own)), [false, false, true]);
      assert.deepEqual(outcome(planWith(own, { provided: ["crd:barmancloud.cnpg.io"] })), [false, true, false]);
    });
  });

  it("covers the data of add-ons, and starts Zitadel's tokens empty with its database", () => {
    const databases = ["shop/orders", "zitadel/zitadel-database"];
    const { backups } = planOf({ addons: services, backup: { volumes, databases, startEmpty: databases.slice(1) } });
    assert.deepEqual(
      backups?.items.map((item) => `${itemId(item)}${item.startEmpty ? " empty" : ""}`),
      [
        "database shop/orders",
        "database zitadel/zitadel-database empty",
        "openbao openbao/openbao",
        "secret cert-manager/cluster-ca",
        "secret zitadel/iam-admin empty",
        "secret zitadel/iam-admin-pat empty",
        "secret zitadel/login-client empty",
        "volume photos/library",
      ],
    );
  });

  it("only needs the bucket for the cluster's authority if the user lists it", () => {
    const isOptional = (secrets: string[]) =>
      planOf({ addons: { "cert-manager": true }, backup: { secrets } }).backups?.items.map((item) => item.isOptional);
    assert.deepEqual([isOptional([]), isOptional(["cert-manager/cluster-ca"])], [[true], [undefined]]);
  });

  it("only starts a listed Secret empty by its own name, and has no item for an authority that is disabled", () => {
    const addons = { "cert-manager": { settings: { clusterCa: false } } };
    const { backups } = planOf({ addons, backup: { volumes, secrets: ["photos/token"], startEmpty: volumes } });
    assert.deepEqual(backups?.items, [
      { kind: "secret", namespace: "photos", name: "token" },
      { kind: "volume", namespace: "photos", name: "library", startEmpty: true },
    ]);
  });

  it("marks the volumes whose files always change, which must have backups", () => {
    const { backups } = planOf({
      backup: { volumes: [...volumes, "photos/dumps"], changingVolumes: ["photos/dumps"] },
    });
    assert.deepEqual(backups?.items.filter(({ isChanging }) => isChanging).map(itemId), ["volume photos/dumps"]);
    assert.match(
      problemsOf({ backup: { volumes, changingVolumes: ["photos/librar"] } }).join(),
      /did you mean.*library/,
    );
  });

  it("leaves a cluster its own bucket, secret and generations", () => {
    const settings = { ...ownBackupSettings, endpoint: "https://other.example.net", databases: { generation: 2 } };
    const addons = { ...services, "talos-backup": { settings } };
    const [plan, before] = [planOf({ addons }), planOf({ addons }, false)];
    assert.equal(before.backups, undefined);
    assert.deepEqual(bucketOf(plan.config), bucketOf(before.config));
    assert.deepEqual(inheritedKeys(plan), []);
    assert.deepEqual(
      plan.backups?.items.filter(({ kind }) => kind === "database"),
      [],
    );
  });

  it("completes single settings of a cluster with the site's, and asks for the secret in shared", () => {
    const plan = planOf({ addons: { "talos-backup": { settings: { keepDays: 90 } } } });
    assert.deepEqual(bucketOf(plan.config), { ...backup, keepDays: 90 });
    const missing = missingSecrets(expectedSecrets(plan), "x", [], inheritedKeys(plan));
    assert.deepEqual(
      missing.map(({ file, path }) => [file, path]),
      [["Pulumi.shared.yaml", "orrery:backupSecretKey"]],
    );
  });

  it("refuses data that it cannot back up, and the example's key for a real bucket", () => {
    const listed = (addons: object, hasBackup?: boolean) =>
      problemsOf({ addons, backup: { volumes } }, hasBackup).join();
    assert.match(listed({}, false), /backup: needs a bucket/);
    assert.match(listed({ "talos-backup": false }), /backup: needs the add-on talos-backup/);
    assert.match(listed({ "talos-backup": { existingSecrets: true } }), /backup: needs the secret of the bucket/);
    assert.match(listed({ volsync: false }), /backup.volumes: needs the add-on volsync/);
    assert.match(problemsOf({ backup: { databases: ["a/b"] } }).join(), /needs the add-on cloudnative-pg/);
    assert.match(problemsOf({ backup: { volumes, startEmpty: ["photos/librar"] } }).join(), /did you mean.*library/);
    const { error } = siteBackup.safeParse({ ...backup, endpoint: "https://other.example.net", publicKey: exampleKey });
    assert.deepEqual(error?.issues[0]?.path, ["publicKey"]);
  });

  it("gives VolSync an earlier wave than the applications whose volumes it restores", () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/x.git", takesOver: true } } };
    const photos = { chart: { repository: "https://charts.example.net", version: "1.0.0" } };
    const plan = planOf({ delivery: "argocd", addons: { ...storage, argocd, photos }, backup: { volumes } });
    const waveOf = (name: string): number =>
      Number(
        ownedByGit(plan.addons).find(({ metadata }) => metadata.name === name)?.metadata.annotations?.[
          "argocd.argoproj.io/sync-wave"
        ],
      );
    assert.ok(waveOf("openebs") < waveOf("volsync") && waveOf("volsync") < 0);
    assert.ok(plan.addons.find(({ name }) => name === "photos")?.after.includes("volsync"));
  });

  it("opens the way to the bucket in namespaces that network-policies closes", () => {
    const egressTo = (endpoint: string): unknown => {
      const addons = { "network-policies": true, "talos-backup": { settings: { ...backup, endpoint } } };
      const objects = planOf({ addons, backup: { volumes } }).addons.flatMap((addon) => addon.objects);
      return valueAt(
        objects.find(({ metadata }) => metadata.name === "volume-backups"),
        ["spec", "egress", 0],
      );
    };
    assert.deepEqual(egressTo("http://[fd00::9]:8333"), {
      toCIDR: ["fd00::9/128"],
      toPorts: [{ ports: [{ port: "8333", protocol: "TCP" }] }],
    });
    assert.deepEqual(valueAt(egressTo("https://s3.example.net/"), ["toFQDNs", 0]), { matchName: "s3.example.net" });
  });

  it("changes no node of an imported cluster", async () => {
    const spec = { endpoint: "https://192.168.7.11:6443", nodes: [{ name: "one", address: "192.168.7.11/24" }] };
    const { config, error, changes } = await importForeign(spec, { ...sharedWith(), backup });
    assert.deepEqual([config.backup, error], [false, undefined]);
    assert.match(changes.join("\n"), /^the cluster has no backups yet.*$/);
  });

  it("is not needed for the alerts of Ceph and Longhorn", () => {
    function namesWith(provided: string[]): unknown[] {
      const { addons } = planOf({ addons: { ...services, "kube-prometheus-stack": true }, provided }, false);
      const { values } = addons.find(({ name }) => name === "kube-prometheus-stack") ?? assert.fail();
      return leavesOf(values).flatMap(({ path, leaf }) =>
        /\.(alert|groupVersionKind\.kind)$/.test(path.join(".")) ? [leaf] : [],
      );
    }
    const ofSyncs = [...syncRules.map(({ alert }) => alert), ...syncedKinds.map(({ kind }) => kind)];
    const monitoring = (...provided: string[]) => namesWith(provided).filter((name) => !ofSyncs.includes(name));
    assert.deepEqual(namesWith([]), ofSyncs);
    const alerts = ["CephDegraded", "CephFailed", "LonghornVolumeDegraded", "LonghornVolumeFaulted"];
    assert.deepEqual(monitoring("crd:ceph.rook.io"), [...alerts, "CephCluster"]);
    assert.deepEqual(monitoring("crd:longhorn.io"), [...alerts, "Volume"]);
  });

  it("has no alert for a Ceph that only warns about key types", () => {
    const { addons } = planOf(
      { addons: { ...services, "kube-prometheus-stack": true }, provided: ["crd:ceph.rook.io"] },
      false,
    );
    const { values } = addons.find(({ name }) => name === "kube-prometheus-stack") ?? assert.fail();
    const leaves = leavesOf(values).map(({ leaf }) => String(leaf));
    const exception = /HEALTH_WARN.* unless .*\(orrery_ceph_check_info\{code=~("AUTH_\S+")\} unless .*\{code!~\1\}\)$/;
    assert.ok(leaves.includes("ceph_check_info") && leaves.some((text) => exception.test(text)));
  });

  it("keeps the user's list of alerts, which the chart ignores beside a map", () => {
    const shop = { name: "shop", groups: [{ name: "shop", rules: [{ alert: "ShopDown", expr: "up == 0" }] }] };
    const addons = { ...services, "kube-prometheus-stack": { values: { additionalPrometheusRules: [shop] } } };
    const { values } = planOf({ addons }).addons.find(({ name }) => name === "kube-prometheus-stack") ?? assert.fail();
    assert.deepEqual(valueAt(values, ["additionalPrometheusRulesMap", "shop", "groups"]), shop.groups);
  });

  it("keeps the user's metrics of a kind that has alerts", () => {
    const groupVersionKind = { group: "longhorn.io", version: "v1beta2", kind: "Volume" };
    for (const [prefix, name] of [
      [{}, "kube_customresource_size"],
      [{ metricNamePrefix: "shop" }, "shop_size"],
      [{ metricNamePrefix: "" }, "size"],
    ] as const) {
      const resources = [{ groupVersionKind, ...prefix, metrics: [{ name: "size" }] }];
      const own = { "kube-state-metrics": { customResourceState: { config: { spec: { resources } } } } };
      const addons = { ...services, "kube-prometheus-stack": { values: own } };
      const plan = planOf({ addons, provided: ["crd:longhorn.io"] }, false);
      const { values } = plan.addons.find((each) => each.name === "kube-prometheus-stack") ?? assert.fail();
      const at = (...path: (string | number)[]) =>
        valueAt(values, ["kube-state-metrics", "customResourceState", "config", "spec", "resources", ...path]);
      const ofVolumes = (at() as (typeof resources)[number][]).filter(
        (each) => each.groupVersionKind.kind === "Volume",
      );
      assert.deepEqual([ofVolumes.length, at(0, "metricNamePrefix"), at(0, "metrics", 0)], [1, "", { name }]);
      assert.match(String(at(0, "metrics", 1, "name")), /^orrery_longhorn/);
      assert.deepEqual(at(0, "metrics", 1, "labelsFromPath", "name"), ["metadata", "name"]);
    }
  });

  it("has an alert for each item, and keeps the user's rules for kube-state-metrics", () => {
    const own = { apiGroups: ["example.net"], resources: ["shops"], verbs: ["list"] };
    const monitoring = { values: { "kube-state-metrics": { rbac: { extraRules: [own] } } } };
    const plan = planOf({ addons: { ...services, "kube-prometheus-stack": monitoring }, backup: { volumes } });
    const { values } = plan.addons.find(({ name }) => name === "kube-prometheus-stack") ?? assert.fail();
    const rules = valueAt(values, ["additionalPrometheusRulesMap", "data", "groups", 0, "rules"]) as {
      labels: { name?: string };
    }[];
    assert.deepEqual(
      rules.flatMap(({ labels }) => labels.name ?? []),
      ["zitadel-database", "openbao", "library"],
    );
    const access = valueAt(values, ["kube-state-metrics", "rbac", "extraRules"]) as (typeof own)[];
    assert.deepEqual(access.flatMap(({ resources }) => resources).slice(0, 5), [
      "shops",
      "replicationsources",
      "clusters",
      "backups",
      "certificates",
    ]);
  });
});

describe("notifications", () => {
  const warningsOf = ({ addons, config }: ClusterPlan) => receiverWarnings(addons, config.provided);
  const withPrometheus = (entry: object, more = {}) =>
    planOf({ addons: { ...storage, "kube-prometheus-stack": entry }, ...more });

  it("have one warning if alerts have no receiver", () => {
    assert.match(warningsOf(withPrometheus({})).join("\n"), /^.*alerts have no receiver.*settings\.alerts.*$/);
    const others = [
      planOf({}),
      withPrometheus({ settings: { alerts: { default: "ops", receivers: { ops: { type: "webhook" } } } } }),
      withPrometheus({ settings: { report: { url: "https://metrics.example.net/api/v1/write" } } }),
      withPrometheus({ values: { alertmanager: { alertmanagerSpec: { useExistingSecret: true } } } }),
      withPrometheus({}, { provided: ["alert-receiver"] }),
      planCluster("sol", readStackFiles("examples/platform")),
    ];
    assert.deepEqual(others.flatMap(warningsOf), []);
  });

  it("let backup.ping check the WAL, even with the oldest defaults", () => {
    const objectsWith = (defaults: "v1.4") => {
      const site = siteWith({ addons: { ...services, "talos-backup": { settings: { ping: true } } } });
      const releases = { ...shared.releases, stable: { ...shared.releases.stable, defaults } };
      const { addons } = planCluster("x", { ...site, shared: { ...site.shared, releases } });
      return addons.flatMap(({ objects }) => objects).filter(({ metadata }) => metadata.name.endsWith("backup-ping"));
    };
    const [, role, , job] = objectsWith("v1.4");
    assert.deepEqual(role.rules, [
      {
        apiGroups: ["postgresql.cnpg.io"],
        resources: ["clusters"],
        resourceNames: ["zitadel-database"],
        verbs: ["get"],
      },
    ]);
    assert.match(JSON.stringify(job), /"DATABASES","value":"zitadel zitadel-database"/);
  });

  it("only add a CronJob and a Secret for backup.ping", () => {
    const { addons } = planOf({ addons: { "talos-backup": { settings: { ping: true } } } });
    const { objects, secrets } = addons.find(({ name }) => name === "talos-backup") ?? assert.fail();
    assert.deepEqual([objects.pop()?.metadata.name, secrets.pop()?.configKey], ["backup-ping", "backupPingUrl"]);
    assert.deepEqual(addons, planOf({}).addons);
  });
});
