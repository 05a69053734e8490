import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Values } from "../../../../src/addons/addon.ts";
import type { StackFiles } from "../../../../src/config/index.ts";
import { projectFolder } from "../../../../src/setup/places.js";
import { listAt } from "../../../../src/talos/config/patches/stack-patches.ts";
import {
  evaluatorOf,
  exampleWith,
  expectedBackups,
  exportedResources,
  groupsOf,
  isAgent,
  type Monitored,
  monitoredIn,
  type Rule,
} from "../../../support/alert-topologies.ts";

const documented =
  readFileSync(join(projectFolder, "docs/reference/alerts.md"), "utf8").match(/(?<=^\| `)[A-Z]\w+/gm) ?? [];
const examples = globSync("*/Pulumi.shared.yaml", { cwd: join(projectFolder, "examples") }).map(dirname);

interface Due {
  alert: string;
  /** Labels of the job or the item, if the alert needs to know that it exists. */
  subject?: Record<string, string>;
}

/** Returns the alerts that the manual promises for a cluster. */
function dueIn(cluster: Monitored): Due[] {
  const { items, snapshotJobs, addons } = cluster;
  const provided = addons.flatMap(({ provides }) => provides);
  const where = (applies: boolean, ...alerts: string[]) => (applies ? alerts.map((alert) => ({ alert })) : []);
  const has = (kind: string) => items.some((item) => item.kind === kind);
  return [
    ...snapshotJobs.map((cronjob) => ({ alert: "EtcdBackupMissing", subject: { cronjob } })),
    ...items.flatMap(({ kind, namespace, name }) =>
      kind === "secret" ? [] : { alert: "DataBackupMissing", subject: { kind, namespace, name } },
    ),
    ...(has("openbao") ? [{ alert: "OpenBaoBackupFailed", subject: { cronjob: "openbao-backup" } }] : []),
    ...where(has("volume"), "VolumeBackupFailed"),
    ...where(has("database"), "DatabaseBackupFailed", "DatabaseArchivingFailed"),
    ...where(provided.includes("crd:ceph.rook.io"), "CephDegraded", "CephFailed"),
    ...where(provided.includes("crd:longhorn.io"), "LonghornVolumeDegraded", "LonghornVolumeFaulted"),
    ...where(true, "CertificateNotReady", "CertificateRenewalOverdue", "TrustBundleNotSynced", "DnsRecordsNotSynced"),
    ...where(true, "ExternalSecretNotSynced", "FluxNotSynced", "ArgoCdNotSynced", "SveltosNotSynced"),
    ...where(isAgent(cluster), "ClusterNotReporting"),
  ];
}

function covers({ alert, expr, labels }: Rule, due: Due, cluster: Monitored): boolean {
  const exported = exportedResources(cluster).flatMap((each) => listAt(each, "metrics").map(({ name }) => name));
  const [, named = cluster.name] = expr.match(/cluster="(.*?)"/) ?? [];
  // A rule also works if the cluster sends nothing that suppresses it.
  const needed = expr.replace(/ unless on \(cluster\) .*/, "").match(/(?<=orrery_)\w+/g) ?? [];
  if (alert !== due.alert || named !== cluster.name || !needed.every((name) => exported.includes(name))) return false;
  const subject = Object.entries(due.subject ?? {});
  if (!needed.includes("backup_max_age_seconds"))
    return subject.every(([key, value]) => labels?.[key] === value || expr.includes(`${key}="${value}"`));
  return expectedBackups(cluster).some(
    (each) =>
      expr.includes(`kind="${each.labels?.kind}"`) && subject.every(([key, value]) => each.labels?.[key] === value),
  );
}

function check(files: StackFiles): { due: string[]; silent: string[] } {
  const all = monitoredIn(files);
  const results = all.flatMap((cluster) => {
    const rules = groupsOf(evaluatorOf(cluster, all)).flatMap((group) => group.rules);
    return dueIn(cluster).map((due) => ({
      text: [cluster.name, due.alert, ...Object.values(due.subject ?? {})].join(" "),
      isCovered: rules.some((rule) => covers(rule, due, cluster)),
    }));
  });
  return {
    due: results.map(({ text }) => text),
    silent: results.flatMap(({ text, isCovered }) => (isCovered ? [] : text)),
  };
}

describe("alerts that some Prometheus evaluates", function () {
  this.timeout(60_000);
  const storage = {
    longhorn: { settings: { defaultClass: false } },
    "rook-ceph": true,
  };
  const extensions = ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
  const withStorage = (example: string, defaults: "v1.6" | "next") => {
    const { clusters } = exampleWith(example, defaults);
    const managers = Object.keys(clusters).filter((stack) => clusters[stack]?.downstream);
    const edit = { downstream: { addons: storage } };
    const files = exampleWith(example, defaults, Object.fromEntries(managers.map((stack) => [stack, edit])));
    for (const release of Object.values(files.shared.releases)) {
      const missing = extensions.filter((name) => !release.extensions.some((each) => each.name === name));
      release.extensions = [...release.extensions, ...missing.map((name) => ({ name }))];
    }
    return files;
  };
  const monitoring = (settings: Values) => ({ "kube-prometheus-stack": { settings } });
  const report = { url: "https://metrics.example.net/api/v1/write" };

  /** `sol` of the platform reports to a new stack without backups or storage. */
  function reportingStack(defaults: "v1.6" | "next"): StackFiles {
    const files = exampleWith("platform", defaults);
    const sol = files.clusters.sol ?? assert.fail();
    const gateway = { name: "public", namespace: "envoy-gateway-system" };
    const hub = exampleWith("fleet", defaults).clusters.terra ?? assert.fail();
    const addons = {
      "cert-manager": true,
      "envoy-gateway": { settings: { gateway: {} } },
      ...monitoring({ receive: { gateway, host: "metrics.example.net" }, storageGiB: 0 }),
    };
    const clusters = {
      sol: { ...sol, addons: { ...sol.addons, ...monitoring({ report }) } },
      hub: { ...hub, labels: {}, delivery: "direct", domain: "hub.example.net", backup: false, addons },
    };
    return { ...files, clusters } as unknown as StackFiles;
  }

  for (const example of examples) {
    it(`cover examples/${example}, also with Ceph and Longhorn in its downstream clusters`, () => {
      assert.deepEqual(check(exampleWith(example, "next")).silent, []);
      assert.deepEqual(check(withStorage(example, "next")).silent, []);
    });
  }

  it("cover a stack that reports to one without backups", () => {
    const { due, silent } = check(reportingStack("next"));
    assert.deepEqual(silent, []);
    assert.ok(
      due.includes("sol EtcdBackupMissing etcd-media") && due.includes("sol OpenBaoBackupFailed openbao-backup"),
    );
  });

  it("include every alert of the manual", () => {
    const { due } = check(withStorage("platform", "next"));
    assert.deepEqual(new Set(due.map((text) => text.split(" ")[1])), new Set(documented));
  });

  it("are as complete with older defaults", () => {
    for (const files of [exampleWith("platform", "v1.6"), withStorage("sveltos-flux", "v1.6"), reportingStack("v1.6")])
      assert.deepEqual(check(files).silent, []);
  });
});
