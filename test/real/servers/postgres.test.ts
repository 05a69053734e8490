/**
 * Runs the operator of CloudNativePG with the roles and webhooks of its chart, on the databases of examples/platform. No
 * PostgreSQL starts.
 * @needs etcd kube-apiserver kubectl helm cloudnative-pg namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import talosBackup from "../../../catalogue/addons/talos-backup/talos-backup.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { addonsWith, applyAll, named, objectOf, replaced, sol } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { Pod, secretData } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";
import { get, prepareAddon } from "./support/tenants.ts";
import { assertAdmitted } from "./support/workloads.ts";

const owners = ["zitadel", "powerdns"];

/** Returns the objects of all databases. @param databases the setting of talos-backup */
function databasesWith(databases?: object): KubernetesObject[] {
  const addons = addonsWith({ "talos-backup": { settings: { ...(talosBackup.example as object), databases } } });
  return owners.flatMap((name) => named(addons, name).objectsBefore);
}

describe("CloudNativePG", () => {
  let network: ChildProcess;
  let servers: Servers;
  const specOf = (owner: string): Yaml => get(servers, `cluster ${owner}-database -n ${owner}`).spec;

  async function startOperator(): Promise<void> {
    const name = "cloudnative-pg";
    const objects = await prepareAddon(servers, named(sol.addons, name));
    const deployment = objectOf(objects, "Deployment", name);
    const webhooks = objects.filter(({ kind }) => kind.endsWith("WebhookConfiguration"));
    const spec = { type: "ExternalName", externalName: "localhost" };
    const service = { ...objectOf(objects, "Service", "cnpg-webhook-service"), spec };
    servers.apply(deployment, service, ...replaced(webhooks, { '"port":443': '"port":9443' }));
    // The operator creates the Secret of its own volume, and waits until the kubelet has filled the volume.
    const pod = (deployment.spec as Yaml).template.spec;
    pod.volumes = pod.volumes.map((volume: Yaml) => ({ name: volume.name, emptyDir: {} }));
    const operator = new Pod(servers, deployment, { name, program: name, address: "127.0.0.1" });
    operator.write("/manager", `#!/bin/sh\nexec ${name} "$@"\n`, 0o755);
    // The operator only starts databases on architectures for which its image has a program.
    for (const architecture of ["amd64", "arm64"]) operator.write(`/operator/manager_${architecture}`, "");
    operator.start();
    const files = await eventually(() => secretData(servers, "cnpg-system", "cnpg-webhook-cert"));
    for (const [file, text] of Object.entries(files)) operator.write(`/run/secrets/cnpg.io/webhook/${file}`, text);
  }

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    await servers.startKubernetes();
    await startOperator();
    const databases = databasesWith();
    await eventually(() => applyAll(servers, databases));
  });
  after(async () => {
    await servers.stop();
    network.kill();
  });

  for (const owner of owners) {
    it(`starts the database of ${owner} with a job that its namespace admits`, async () => {
      const { podSecurity } = named(sol.addons, owner).namespace;
      servers.kubectl(`label namespace ${owner} pod-security.kubernetes.io/enforce=${podSecurity}`);
      assertAdmitted(
        servers,
        [await eventually(() => get(servers, `job ${owner}-database-1-initdb -n ${owner}`))],
        owner,
      );
    });
  }

  it("creates the user, the service and the certificates that Zitadel expects", () => {
    const { zitadel, env, extraVolumes } = named(sol.addons, "zitadel").values as Yaml;
    const { Host, Database, User } = zitadel.configmapConfig.Database.Postgres;
    const { name, key } = env[0].valueFrom.secretKeyRef;
    const user = secretData(servers, "zitadel", name);
    assert.deepEqual([user.host, user.dbname, user.username], [Host, Database, User.Username]);
    assert.ok(user[key]);
    const read = (secret: string, file: string) =>
      new X509Certificate(String(secretData(servers, "zitadel", secret)[file]));
    const authority = read(extraVolumes[0].secret.secretName, "ca.crt");
    const server = read("zitadel-database-server", "tls.crt");
    assert.ok(server.verify(authority.publicKey) && server.checkHost(Host));
    assert.ok(new Date(authority.validTo).getFullYear() >= new Date().getFullYear() + 9, authority.validTo);
  });

  it("refuses smaller volumes", () => {
    const smaller = replaced(databasesWith(), { '"10Gi"': '"9Gi"' });
    assert.throws(() => servers.apply(...smaller), /can't shrink existing storage from 10Gi to 9Gi/);
  });

  it("requests a backup as soon as backups are enabled", async () => {
    servers.apply(...databasesWith({ generation: 1 }));
    await eventually(() => assert.equal(get(servers, "backups -A").items.length, owners.length));
  });

  it("accepts restoreFrom for a deleted database and for one that still exists, and its removal", () => {
    const methods = (): string[] => owners.flatMap((owner) => Object.keys(specOf(owner).bootstrap));
    servers.kubectl("delete cluster powerdns-database -n powerdns");
    servers.apply(...databasesWith({ generation: 2, restoreFrom: 1 }));
    assert.deepEqual(methods(), ["recovery", "recovery"]);
    servers.apply(...databasesWith({ generation: 2 }));
    assert.deepEqual(methods(), ["initdb", "initdb"]);
  });
});
