/** Orrery's alerts for backups, from kube-state-metrics to a webhook. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { type OutsideBucket, startBucket } from "./support/bucket.ts";
import { deployAddons, platformCluster } from "./support/platform.ts";
import { busybox } from "./support/pods.ts";
import { removeAfterSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

// biome-ignore lint/suspicious/noExplicitAny: responses of Prometheus
type Open = any;

const cluster = await platformCluster();

/** It records alerts, and is also a second bucket, in which no backup succeeds. */
const server = "http://webhook.failing.svc:8080";
const script = `mkdir -p /tmp/cgi-bin && cd /tmp && touch alerts
printf '#!/bin/sh\\nhead -c $CONTENT_LENGTH >>/tmp/alerts\\necho\\n' >cgi-bin/alerts && chmod +x cgi-bin/alerts
exec httpd -f -p 8080`;
const labels = { app: "webhook" };
const key = { name: "bucket", key: "RESTIC_PASSWORD" };
const object = (apiVersion: string, kind: string, name: string, spec?: object): object => ({
  ...{ apiVersion, kind, metadata: { name } },
  ...(spec && { spec }),
});
const manifests = [
  object("v1", "Service", "webhook", { selector: labels, ports: [{ port: 8080 }] }),
  object("apps/v1", "Deployment", "webhook", {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { containers: [{ name: "webhook", image: busybox, command: ["sh", "-c", script] }] },
    },
  }),
];
const failingBackups = [
  {
    ...object("v1", "Secret", "bucket"),
    stringData: { RESTIC_REPOSITORY: `rest:${server}/files`, RESTIC_PASSWORD: "unused" },
  },
  object("postgresql.cnpg.io/v1", "Cluster", "orders", {
    instances: 1,
    storage: { size: "1Gi" },
    backup: {
      barmanObjectStore: {
        ...{ endpointURL: server, destinationPath: "s3://backups" },
        s3Credentials: { accessKeyId: key, secretAccessKey: key },
      },
    },
  }),
  object("volsync.backube/v1alpha1", "ReplicationSource", "files", {
    sourcePVC: "orders-1",
    paused: true,
    trigger: { manual: "once" },
    restic: { repository: "bucket", copyMethod: "Direct" },
  }),
];

async function prometheus(path: string): Promise<Open> {
  const service = "/api/v1/namespaces/monitoring/services/kube-prometheus-stack-prometheus:9090";
  return JSON.parse(await cluster.kubectl("get", "--raw", `${service}/proxy/api/v1/${path}`)).data;
}

describe("alerts on real Talos", () => {
  let bucket: OutsideBucket | undefined;

  before("deploys the add-ons", async () => {
    const backupSecretKey = randomUUID();
    bucket = await startBucket(join(cluster.site.folder, "bucket"), backupSecretKey);
    const alerts = { receivers: { ops: { type: "webhook" } }, default: "ops" };
    const addons = {
      "cloudnative-pg": true,
      "kube-prometheus-stack": { settings: { alerts }, values: { grafana: { enabled: false } } },
      openebs: { settings: { defaultClass: true } },
      "snapshot-controller": true,
      "talos-backup": { settings: { ...ownBackupSettings, ...bucket.settings } },
      volsync: true,
      failing: { podSecurity: "baseline", manifests },
    };
    const secrets = { alertsOps: `${server}/cgi-bin/alerts`, backupSecretKey };
    await deployAddons(cluster, addons, secrets, { backup: {} });
    const placed = failingBackups.map((each: Open) => ({
      ...each,
      metadata: { ...each.metadata, namespace: "failing" },
    }));
    await cluster.create(placed, "apply");
  });
  after(() => bucket?.stop());
  removeAfterSuite(cluster);

  it("scrapes the control plane, the nodes and the add-ons", () =>
    within(300, async () => {
      const targets: Open[] = (await prometheus("targets?state=active")).activeTargets;
      const jobs = `apiserver coredns kube-controller-manager kube-etcd kube-scheduler kube-state-metrics kubelet
        node-exporter monitoring/cilium-agent monitoring/cilium-operator`.split(/\s+/);
      return [
        ...jobs.filter((job) => !targets.some(({ labels }) => labels.job === job)).map((job) => `${job} is missing`),
        ...targets
          .filter(({ health, labels }) => health !== "up" && labels.job !== "monitoring/cilium-envoy")
          .map(({ scrapePool, lastError }) => `${scrapePool}: ${lastError}`),
      ];
    }));

  it("has the metrics with which the rules find missing backups", async () => {
    for (const metric of [
      'orrery_database_created{cluster="luna", namespace="failing", name="orders"}',
      'orrery_volume_created{cluster="luna", namespace="failing", name="orders-1"}',
      'kube_cronjob_created{cluster="luna", namespace="talos-backup", cronjob="talos-backup"}',
    ]) {
      const path = `query?query=${encodeURIComponent(`abs(time() - ${metric}) < 86400`)}`;
      await within(180, async () => assert.equal((await prometheus(path)).result.length, 1, metric));
    }
  });

  it("evaluates all rules, and accepts a new job without a backup", () =>
    within(180, async () => {
      const rules: Open[] = (await prometheus("rules")).groups.flatMap((group: Open) => group.rules);
      assert.equal(rules.find(({ name }) => name === "EtcdBackupMissing")?.state, "inactive");
      return rules.filter(({ health }) => health !== "ok").map(({ name, lastError }) => `${name}: ${lastError}`);
    }));

  // This alert is pending for 15 minutes.
  it("notices that a database cannot archive its WAL", () =>
    within(420, async () => {
      const active = (await prometheus("alerts")).alerts.map(
        ({ labels }: Open) => `${labels.alertname} ${labels.name}`,
      );
      assert.ok(active.includes("DatabaseArchivingFailed orders"), active.join());
    }));

  it("sends an alert to the webhook when the last backup of etcd is old", async () => {
    const patch = JSON.stringify({ status: { lastSuccessfulTime: "2020-01-01T00:00:00Z" } });
    const job = ["--namespace=talos-backup", "cronjob/talos-backup"];
    const webhook = ["--namespace=failing", "deployment/webhook"];
    await within(420, async () => {
      // Kubernetes restores the time from a finished job.
      await cluster.kubectl("delete", "jobs", "--all", "--namespace=talos-backup");
      await cluster.kubectl("patch", ...job, "--subresource=status", "--type=merge", `--patch=${patch}`);
      const lines = (await cluster.kubectl("exec", ...webhook, "--", "cat", "/tmp/alerts")).split("\n");
      const alerts: Open[] = lines.flatMap((line) => (line ? JSON.parse(line).alerts : []));
      const alert = alerts.find(({ labels }) => labels.alertname === "EtcdBackupMissing");
      assert.deepEqual([alert?.status, alert?.labels.cluster], ["firing", "luna"]);
    });
  });
});
