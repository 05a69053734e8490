/**
 * Runs the WAL check of `backup.ping` with its own permissions. The same API also plays the downstream cluster.
 * @needs etcd kube-apiserver kube-controller-manager kube-scheduler kubectl
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { withArchivingCheck } from "../../../src/features/backups/addons/talos-backup/archiving-check.ts";
import type { Yaml } from "../../../src/lab/talos/interface.ts";
import { startControlPlane } from "../kubernetes/support/control-plane.ts";
import { sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";

const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "clusters.postgresql.cnpg.io" },
  spec: {
    group: "postgresql.cnpg.io",
    scope: "Namespaced",
    names: { kind: "Cluster", plural: "clusters" },
    versions: [{ name: "v1", served: true, storage: true, schema }],
  },
};

const database = (name: string, status: string): object => ({
  apiVersion: "postgresql.cnpg.io/v1",
  kind: "Cluster",
  metadata: { name },
  status: {
    conditions: [
      { type: "Ready", status: "False" },
      { type: "ContinuousArchiving", status },
    ],
  },
});

describe("the job of backup.ping, with a real Kubernetes API", () => {
  const servers = new Servers();
  after(() => servers.stop());

  it("fails while a database cannot archive its WAL, or cannot be read", async () => {
    const admin = await startControlPlane(servers);
    const kubectl = (line: string, ...items: object[]): string =>
      execFileSync("kubectl", ["--kubeconfig", admin, ...line.split(" ")], {
        input: items.map((item) => JSON.stringify(item)).join("\n"),
        encoding: "utf8",
      });
    const job: Yaml = sol.addons
      .flatMap(({ objects }) => objects)
      .find(({ kind, metadata }) => kind === "CronJob" && metadata.name === "backup-ping");
    // The defaults of the example decide whether its job already has a check.
    const bare = JSON.parse(JSON.stringify(job), (_, value) =>
      Array.isArray(value) ? value.filter(({ name }) => !["archiving", "token"].includes(name)) : value,
    );
    const watched = [
      { namespace: "default", name: "remote", cluster: "media" },
      { namespace: "default", name: "own" },
    ];
    const objects: Yaml[] = withArchivingCheck(bare, watched, sol.facts);
    for (const name of ["talos-backup", "media"]) kubectl(`create namespace ${name}`);
    kubectl("apply --warnings-as-errors -f -", definition, ...objects);
    // `kubectl wait` fails if a new definition has no conditions yet.
    await eventually(() => kubectl(`get ${definition.metadata.name}`));
    const config = parse(readFileSync(admin, "utf8"));
    config.users[0].user = { token: kubectl("create token backup-ping -n talos-backup").trim() };
    const { command, env: own } = objects.at(-1).spec.jobTemplate.spec.template.spec.initContainers.at(-1);
    const KUBECONFIG = servers.file("job.json", JSON.stringify(config));
    const env = {
      ...Object.fromEntries(own.map(({ name, value }: Yaml) => [name, value])),
      ...servers.env,
      KUBECONFIG,
    };
    const check = (): string => {
      const { status, stderr } = spawnSync(command[0], command.slice(1), { env, cwd: servers.folder });
      return `${status} ${stderr}`.trim();
    };

    assert.match(check(), /^1 .*"media-kubeconfig" not found/);
    kubectl(`create secret generic media-kubeconfig -n media --from-file value=${admin}`);
    kubectl("apply -f -", database("own", "False"), database("remote", "False"));
    assert.equal(check(), "1 databases cannot archive their WAL: default/remote in cluster media, default/own");
    kubectl("apply -f -", database("own", "True"), database("remote", "True"));
    assert.equal(check(), "0");
  });
});
