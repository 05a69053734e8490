/**
 * Evaluates the rules of `sol` in examples/platform for clusters that report to it.
 * The test stands in for kube-state-metrics, and for the operator, which loads the rules.
 * @needs promtool
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { exampleWith, expectedBackups, groupsOf, monitoredIn } from "../../support/alert-topologies.ts";
import { Servers } from "./servers.ts";

type Labels = Record<string, string>;

const named = <T extends { name: string }>(all: T[], name: string) =>
  all.find((each) => each.name === name) ?? assert.fail(name);
const now = 100 * 3600;
const ago = (hours: number) => now - hours * 3600;
const text = (metric: string, labels: Labels) =>
  `${metric}{${Object.entries(labels).map(([key, value]) => `${key}="${value}"`)}}`;

describe("alerts for clusters that report their metrics, with promtool", () => {
  const servers = new Servers();
  after(() => servers.stop());
  const clusters = monitoredIn(exampleWith("platform", "next"));
  const report = { url: "https://metrics.example.net/api/v1/write" };
  const site = exampleWith("platform", "next", {
    sol: { addons: { "talos-backup": { settings: { everyHours: 6 } } } },
  });
  Object.assign(site.clusters.sol?.addons ?? {}, { "kube-prometheus-stack": { settings: { report } } });
  const expected = { media: named(clusters, "media"), luna: named(monitoredIn(site), "sol") };

  /** Asserts which alerts fire for a cluster, by their labels. @param series that have had their values for two hours */
  function check(cluster: keyof typeof expected, series: [string, Labels, number][], firing: Labels[]): void {
    const all = [
      ...expectedBackups(expected[cluster]).map(
        ({ record = "", labels = {}, expr }) => [record, labels, Number(expr)] as const,
      ),
      ...series,
    ];
    const input = all.map(([metric, labels, value]) => ({
      series: text(metric, { cluster, job: "kube-state-metrics", ...labels }),
      values: `_x${98 * 12} ${value}+0x25`,
    }));
    const query = {
      expr: `group without (alertstate, severity, job) (ALERTS{cluster="${cluster}", alertstate="firing"})`,
      eval_time: "100h",
      exp_samples: firing.map((labels) => ({ labels: text("", { cluster, ...labels }), value: 1 })),
    };
    const rules = servers.file("rules.yaml", stringify({ groups: groupsOf(named(clusters, "sol")) }));
    const tests = [{ interval: "5m", input_series: input, promql_expr_test: [query] }];
    const file = servers.file("test.yaml", stringify({ rule_files: [rules], evaluation_interval: "1h", tests }));
    try {
      servers.run(["promtool", "test", "rules", file]);
    } catch (error) {
      const { stdout, stderr } = error as { stdout?: string; stderr?: string };
      assert.fail(`${error}\n${stdout}\n${stderr}`);
    }
  }

  const plex = { namespace: "plex", name: "plex" };
  const volume = (last: number, created = ago(90)): [string, Labels, number][] => [
    ["orrery_volume_backup_time", plex, last],
    ["orrery_volume_created", plex, created],
  ];
  const missing = { alertname: "DataBackupMissing", kind: "volume", ...plex };

  it("are silent for a recent backup", () => check("media", volume(ago(47)), []));
  it("are silent for a first backup that is not due yet", () => check("media", volume(0, ago(5)), []));
  it("fire for a backup that is 60 hours old", () => check("media", volume(ago(60)), [missing]));
  it("fire for a volume that has never had a backup", () => check("media", volume(0), [missing]));
  it("fire for a volume without a schedule", () => check("media", [], [missing]));

  it("ignore other clusters' backups, and objects that the stack file does not list", () => {
    check("media", [["orrery_volume_backup_time", { ...plex, cluster: "dev" }, ago(2)]], [missing]);
    check("media", [...volume(ago(2)), ["orrery_database_created", { namespace: "shop", name: "shop" }, ago(90)]], []);
  });

  it("fire once if kube-state-metrics has two pods", () => {
    const second = { ...plex, kind: "volume", pod: "second" };
    check("media", [...volume(ago(60)), ["orrery_backup_max_age_seconds", second, 49 * 3600]], [missing]);
  });

  describe("for another stack", () => {
    const database = { namespace: "zitadel", name: "zitadel-database" };
    const [bao, etcd, ofMedia] = [
      { namespace: "openbao", cronjob: "openbao-backup" },
      { namespace: "talos-backup", cronjob: "talos-backup" },
      { namespace: "talos-backup", cronjob: "etcd-media" },
    ];
    const jobs = (hours: { bao: number; etcd: number; database: number }): [string, Labels, number][] => [
      ["orrery_database_backup_time", { namespace: "powerdns", name: "powerdns-database" }, ago(3)],
      ["orrery_volume_backup_time", { namespace: "seaweedfs", name: "seaweedfs" }, ago(3)],
      ["orrery_database_created", database, ago(90)],
      ["orrery_database_backup_time", database, 0],
      ["orrery_database_base_backup_time", { ...database, object: "first" }, ago(80)],
      ["orrery_database_base_backup_time", { ...database, object: "last" }, ago(hours.database)],
      ["kube_cronjob_status_last_schedule_time", bao, ago(3)],
      ["kube_cronjob_status_last_successful_time", bao, ago(hours.bao)],
      ["kube_cronjob_status_last_successful_time", etcd, ago(hours.etcd)],
      ["kube_cronjob_status_last_successful_time", ofMedia, ago(hours.etcd)],
      ...[bao, etcd, ofMedia].map((job): [string, Labels, number] => ["kube_cronjob_created", job, ago(90)]),
    ];

    it("follow its own schedule of snapshots", () => check("luna", jobs({ bao: 2.9, etcd: 12, database: 3 }), []));

    it("fire for each kind of backup", () =>
      check("luna", jobs({ bao: 60, etcd: 14, database: 60 }), [
        { alertname: "EtcdBackupMissing", ...etcd },
        { alertname: "EtcdBackupMissing", ...ofMedia },
        { alertname: "DataBackupMissing", kind: "database", ...database },
        { alertname: "DataBackupMissing", kind: "openbao", namespace: "openbao", name: "openbao" },
        { alertname: "OpenBaoBackupFailed", ...bao },
      ]));
  });
});
