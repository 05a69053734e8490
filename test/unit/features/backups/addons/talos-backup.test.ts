import assert from "node:assert/strict";
import { generateHybridIdentity, generateX25519Identity, identityToRecipient } from "age-encryption";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { ConfigError } from "../../../../../src/config/problems.ts";
import talosBackup from "../../../../../src/features/backups/addons/talos-backup/talos-backup.ts";
import { configOf, factsOf } from "../../../addons/facts.ts";
import { at, planned, refused, storage } from "../../../catalogue/planned.ts";
import { certificate, key as privateKey } from "../../../proxmox/test-certificate.ts";

const backup = (more = {}) => ({ settings: { ...(talosBackup.example as object), ...more } });

describe("catalogue: backups", () => {
  it("deletes old snapshots only after a new one, and only those of its cluster", () => {
    const [, job] = planned("luna", "talos-backup", backup({ keepDays: 30 })).objects;
    const pod = at(job, "spec", "jobTemplate", "spec", "template", "spec");
    assert.deepEqual(at(pod, "initContainers", 0, "command"), ["/talos-backup"]);
    assert.match(
      JSON.stringify(at(pod, "containers", 0, "env")),
      /":s3:backups\/etcd\/luna".*"KEEP_DAYS","value":"30"/,
    );
  });

  it("gives a private authority to both programs of the job, and refuses anything but certificates", () => {
    const [, job] = planned("luna", "talos-backup", backup({ authority: certificate })).objects;
    const pod = at(job, "spec", "jobTemplate", "spec", "template");
    assert.deepEqual(at(pod, "metadata", "annotations"), { "orrery/bucket-authority": certificate });
    for (const list of ["initContainers", "containers"])
      assert.match(JSON.stringify(at(pod, "spec", list)), /FILE","value":"(\/[\w-]+)\/ca.crt".*"mountPath":"\1"/);
    for (const authority of [
      "ca.pem",
      certificate.replace(/\n.*\n/, "\n"),
      [certificate, privateKey, certificate].join("\n"),
    ]) {
      const { problems } = planAddons(configOf({ addons: { "talos-backup": backup({ authority }) } }), factsOf("luna"));
      const { message } = new ConfigError(problems);
      assert.match(message, /^1 problem.*\n.*settings.authority: .* in PEM/);
      assert.ok(!message.includes(privateKey.slice(40, 60)));
    }
  });

  it("adds an alert to Prometheus", () => {
    const more = { ...storage, "talos-backup": backup({ everyHours: 6 }) };
    const { values } = planned("luna", "kube-prometheus-stack", true, more);
    const rule = at(values, "additionalPrometheusRulesMap", "talos-backup", "groups", 0, "rules", 0);
    assert.match(String(at(rule, "expr")), /last_successful_time.* or .*kube_cronjob_created.* > 46800$/);
  });

  it("backs up databases on request, and restores them from an earlier generation", () => {
    const powerdns = (more: object) =>
      planned(
        "luna",
        "powerdns",
        { settings: { zones: ["example.net"] } },
        { ...storage, "cloudnative-pg": true, ...more },
      );
    assert.deepEqual(powerdns({ "talos-backup": backup() }).objectsBefore, powerdns({}).objectsBefore);
    const { objectsBefore, secrets } = powerdns({
      "talos-backup": backup({ databases: { generation: 2, restoreFrom: 1 } }),
    });
    const [database, schedule] = objectsBefore;
    const name = database?.metadata.name;
    const store = at(database, "spec", "backup", "barmanObjectStore");
    assert.equal(at(store, "destinationPath"), "s3://backups/postgres/luna/powerdns");
    assert.equal(at(store, "serverName"), `${name}-2`);
    assert.equal(at(database, "spec", "externalClusters", 0, "barmanObjectStore", "serverName"), `${name}-1`);
    const recovery = { source: "backup", database: "powerdns", owner: "powerdns" };
    assert.deepEqual(at(database, "spec", "bootstrap"), { recovery });
    assert.deepEqual(at(database, "spec", "env"), [
      { name: "AWS_REQUEST_CHECKSUM_CALCULATION", value: "when_required" },
      { name: "AWS_RESPONSE_CHECKSUM_VALIDATION", value: "when_required" },
    ]);
    assert.deepEqual([schedule?.kind, at(schedule, "spec", "cluster")], ["ScheduledBackup", { name }]);
    assert.equal(secrets.find(({ configKey }) => configKey === "backupSecretKey")?.namespace, "powerdns");
  });

  it("gives the job each of several keys", async () => {
    const keys = await Promise.all([1, 2, 3].map(async () => identityToRecipient(await generateX25519Identity())));
    const config = configOf({ addons: { "talos-backup": backup({ publicKey: [...keys, keys[0]] }) } });
    const text = JSON.stringify(planAddons(config, factsOf("luna")).addons.map(({ objects }) => objects));
    const [first, ...others] = keys.toSorted();
    assert.ok(text.includes(`"AGE_X25519_PUBLIC_KEY","value":"${first}"`));
    assert.ok(text.includes(`"AGE_RECIPIENT_PUBLIC_KEY","value":"${others.join(",")}"`));
  });

  it("refuses a private key without printing it, a key with a typo, and an endpoint without a scheme", async () => {
    const errorFor = (settings: object) => {
      const { problems } = planAddons(configOf({ addons: { "talos-backup": backup(settings) } }), factsOf("luna"));
      return new ConfigError(problems).message.replace(
        "1 problem in the configuration:\n  addons.talos-backup.settings.",
        "",
      );
    };
    const key = await generateX25519Identity();
    for (const publicKey of [key, key.toLowerCase()]) {
      assert.equal(
        errorFor({ publicKey }),
        'publicKey: is not valid (found "[secret]", expected a public key from age-keygen, which starts with "age1"; ' +
          "this is a private key, so create a new pair)",
      );
    }
    assert.doesNotMatch(errorFor({ publicKey: [`# created\n${key}`] }), new RegExp(key.slice(16, 26)));
    const postQuantum = await identityToRecipient(await generateHybridIdentity());
    const classic = await identityToRecipient(key);
    assert.match(errorFor({ publicKey: [postQuantum, classic] }), /^.{0,400}only post-quantum keys .* -pq=false/);
    assert.match(errorFor({ publicKey: `age1${"q".repeat(58)}` }), /expected a public key with a correct checksum/);
    assert.equal(
      errorFor({ endpoint: "s3.example.net", bucket: "Home-Backups" }),
      'endpoint: is not valid (found "s3.example.net", expected a URL with https:// or http:// and without a path, ' +
        'such as "https://s3.example.net")',
    );
  });

  it("refuses to restore a database into the folder that it reads", () => {
    assert.deepEqual(refused("luna", { "talos-backup": backup({ databases: { generation: 1, restoreFrom: 1 } }) }), [
      "addons.talos-backup.settings.databases.restoreFrom: must be lower than generation, because a restored database needs an empty folder",
    ]);
  });
});
