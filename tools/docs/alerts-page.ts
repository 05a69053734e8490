import { backupAddon } from "../../src/addons/backup-store.ts";
import { dataRules } from "../../src/catalogue/kube-prometheus-stack/data-alerts.ts";
import { missingClusterAlert } from "../../src/catalogue/kube-prometheus-stack/metrics-receiver.ts";
import { syncRules } from "../../src/catalogue/kube-prometheus-stack/sync-alerts.ts";
import { valueAt } from "../../src/config/schema-tree.ts";
import { samplesOfFeatures } from "../../src/program/charts/samples.ts";

interface Rule {
  alert: string;
  for?: string;
  labels: { severity: string };
  annotations: { summary: string };
}

const kubectl = "npx orrery exec --stack luna kubectl";

/** Remedy for each alert, by the heading of its table. */
const hints: Record<string, Record<string, string>> = {
  "Failed and missing backups": {
    EtcdBackupMissing: `Run \`npx orrery backup luna\`, which takes a snapshot. For the cause, read the log of the last job in the namespace \`${backupAddon}\`. For a downstream cluster, the label \`cronjob\` names the job`,
    DataBackupMissing:
      "It also fires for a database and for OpenBAO; the labels `kind`, `namespace` and `name` identify the data. Run `npx orrery backup luna`, which also renews the schedule. If the data no longer exists, remove it from `backup` in the stack file, and run `up`",
    VolumeBackupFailed: `Read the job's log in the output of \`${kubectl} describe replicationsources -n <namespace>\`, fix the cause, and run \`npx orrery backup luna\`. See [the limits for volumes](../backups.md#your-own-volumes-and-databases)`,
    DatabaseBackupFailed: `Read the error with \`${kubectl} get backups.postgresql.cnpg.io -n <namespace>\`, fix the cause, and run \`npx orrery backup luna\`. See [the limits for databases](../backups.md#your-own-volumes-and-databases)`,
    DatabaseArchivingFailed:
      "Check that the cluster reaches the bucket, and that its access key is valid. The database stops when its volume is full, so enlarge the volume, with `storageGiB` for an add-on, if the outage lasts",
    OpenBaoBackupFailed:
      "Check that OpenBAO is unsealed, and run `npx orrery backup luna`. It prints a command if the job needs a token",
  },
  Storage: {
    CephDegraded: `Read the warning with \`${kubectl} describe cephclusters -n rook-ceph\`. Bring back a node that is down, or [purge its OSDs](../volumes.md#ceph). Warnings about the types of keys do not fire it`,
    CephFailed:
      "Run `npx orrery status luna`, which names the error. See [Ceph's monitors and OSDs](../volumes.md#ceph)",
    LonghornVolumeDegraded:
      "Bring back a node that is down, or add space. With [too few nodes](../volumes.md#too-few-nodes), lower the number of copies",
    LonghornVolumeFaulted:
      "Bring back a node with a replica. If all of them are lost, [restore the volume](../backups.md#restore-a-volume-or-a-database)",
  },
  "Renewals and syncs": {
    CertificateNotReady: `Run \`npx orrery status luna\`, which names the cause. See [certificates that aren't issued](../traffic.md#if-a-certificate-isnt-issued)`,
    CertificateRenewalOverdue:
      "Run `npx orrery status luna`, which names the cause and the expiry date. The certificate works until then",
    TrustBundleNotSynced:
      "Run `npx orrery status luna`. Usually a source of the Bundle is missing in the namespace `cert-manager`",
    ExternalSecretNotSynced: `Check that the store is reachable and unsealed, and has the key. For the error, run \`${kubectl} describe <kind> <name> -n <namespace>\``,
    FluxNotSynced:
      "Run `npx orrery status luna`, which quotes Flux's error. If all sources of a Git server fail, check whether its token has expired",
    ArgoCdNotSynced:
      "Run `npx orrery status luna`, which quotes Argo CD's error. An Application that only waits for a manual sync doesn't fire it",
    SveltosNotSynced:
      "Run `npx orrery status luna` for the cluster that runs Sveltos. The label `name` has the profile and its target cluster",
    DnsRecordsNotSynced:
      "Run `npx orrery status luna`, which quotes the DNS provider's error. Until you fix it, new hostnames get no records",
  },
  Clusters: {
    ClusterNotReporting:
      "The label `cluster` names it. Run `npx orrery status` for it. If it is healthy, check [its URL and password](../shared-services.md#collect-metrics-from-several-clusters). For a deleted cluster, the alert ends after a day",
  },
};

/** Returns the first rule of each alert, with the default schedules. */
function rules(): Rule[] {
  const all = [
    ...samplesOfFeatures().flatMap(({ alerts }) => alerts?.() ?? []),
    ...dataRules(),
    ...syncRules,
    valueAt(missingClusterAlert, ["cluster-reports", "groups", 0, "rules"]),
  ].flat() as Rule[];
  return all.filter(({ alert }, index) => all.findIndex((other) => other.alert === alert) === index);
}

/** Returns the page `docs/reference/alerts.md`. @throws Error if an alert has no remedy, or a remedy no alert */
export function alertsPage(): string {
  const all = rules();
  const unexplained = all.find(({ alert }) => !Object.values(hints).some((table) => alert in table));
  if (unexplained) throw new Error(`add a remedy for the alert ${unexplained.alert} to tools/docs/alerts-page.ts`);
  const row = ([name, hint]: [string, string]): string => {
    const rule = all.find(({ alert }) => alert === name);
    if (!rule) throw new Error(`no rule has the alert ${name}; remove it from tools/docs/alerts-page.ts`);
    const message = rule.annotations.summary.replaceAll("<", "&lt;");
    return `| \`${name}\` | ${rule.labels.severity} | ${rule.for ?? "none"} | ${message} | ${hint} |`;
  };
  const sections = Object.entries(hints).map(([heading, table]) =>
    [
      `## ${heading}\n`,
      "| alert | severity | delay | message | what to do |",
      "| --- | --- | --- | --- | --- |",
      ...Object.entries(table).map(row),
    ].join("\n"),
  );
  return `<!-- Generated by \`npm run docs\` from the rules in src/catalogue; edit tools/docs/alerts-page.ts. -->

# Alerts

Orrery adds these alerts to those of the add-on [\`kube-prometheus-stack\`](add-ons.md#kube-prometheus-stack). To get them, [set up a receiver](../shared-services.md#send-alerts).
A cluster that is down sends no alert, so also use [an outside monitor](../backups.md#get-notified-when-backups-stop).

An alert fires when its condition has lasted for its *delay*. The hours in the messages are those of the default schedules: a backup is missing after twice its interval, plus an hour.

${sections.join("\n\n")}

## Which cluster has which alerts

| alerts | cluster |
| --- | --- |
| \`EtcdBackupMissing\` | one with the add-on \`${backupAddon}\`, which [the setting \`backup\`](../backups.md) enables. A management cluster also has it for its downstream clusters |
| the other alerts for backups | one with the setting \`backup\` |
| those for storage | one with Rook or Longhorn, even when another tool installs it and [\`provided\`](configuration.md#orrerycluster) lists \`crd:ceph.rook.io\` or \`crd:longhorn.io\` |
| those for renewals and syncs | every cluster. They also cover your own objects, and controllers that another tool installs. The labels \`customresource_kind\`, \`namespace\` and \`name\` identify the object |
| \`ClusterNotReporting\` | one that [collects the metrics of others](../shared-services.md#collect-metrics-from-several-clusters) |

A downstream cluster only has the alerts for its data if it has [its own setting \`backup\`](../backups.md#downstream-clusters).

## Clusters that report their metrics

The Prometheus of a cluster with [\`report\`](../shared-services.md#collect-metrics-from-several-clusters) is an agent, which evaluates no rules. Downstream clusters report by default if their management cluster has \`receive\`.
Their alerts fire in the receiving cluster, with the label \`cluster\`. For that, the reporting cluster sends a series \`orrery_backup_max_age_seconds\` for each backup that it expects, so an edit of its \`backup\` needs no \`up\` of the receiver.

A receiver outside Orrery, such as Mimir, has none of these rules. Load the PrometheusRules of the reporting cluster into it.
`;
}
