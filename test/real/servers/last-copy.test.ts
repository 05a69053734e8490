/**
 * Gives the table of volumes to the loop, with its own service account, and then to `up`. One Kubernetes API stands for
 * both clusters.
 * @needs etcd kube-apiserver kubectl busybox
 * @slow
 */
import assert from "node:assert/strict";
import { globSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { releaseKeptMachines } from "../../../src/features/downstream/operations/kept-machines.ts";
import { machineLoop } from "../../../src/features/downstream/resources/services/machines.ts";
import { clusterLabel } from "../../../src/model/downstream-names.ts";
import type { KubernetesObject } from "../../../src/model/facts.ts";
import { lastCopyHook, machinesOf } from "../../../src/operations/managed/machines.ts";
import { debianRoot } from "../../../tools/test-tools.ts";
import { situations, typeOf } from "../../support/volume-table.ts";
import { containerOf, Servers } from "./servers.ts";
import { accountKubeconfig, install } from "./support/controllers.ts";

describe("the last copy of a volume, with a real API server", () => {
  const servers = new Servers();
  const kubectl = async (...args: string[]): Promise<string> => servers.run(["kubectl", ...args]);
  const send = (line: string, items: object[]): string =>
    servers.run(
      ["kubectl", ...line.split(" "), "-f", "-"],
      {},
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
  const machine = (name: string): KubernetesObject => ({
    apiVersion: "cluster.x-k8s.io/v1beta2",
    kind: "Machine",
    metadata: {
      name,
      namespace: "media",
      labels: { [clusterLabel]: "media" },
      annotations: { [lastCopyHook]: "new" },
      finalizers: ["test/drain"],
    },
    spec: { clusterName: "media" },
    status: { nodeRef: { name } },
  });
  const defined = new Set<string>();
  let created: KubernetesObject[] = [];
  let account = "";

  /** Types are defined on demand, so the first situations have no Longhorn. */
  function create(objects: KubernetesObject[]): void {
    for (const object of objects) {
      const [name, [group, version]] = [typeOf(object), object.apiVersion.split("/")];
      if (!name.includes(".") || defined.has(name)) continue;
      defined.add(name);
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      const versions = [{ name: version, served: true, storage: true, schema }];
      const spec = { group, scope: "Namespaced", names: { kind: object.kind, plural: name.split(".")[0] }, versions };
      install(
        servers,
        [{ apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata: { name }, spec }],
        "shop",
      );
    }
    created = objects;
    servers.apply(...objects);
    send(
      "apply --server-side --validate=false --force-conflicts --subresource=status",
      objects.filter((each) => each.status && !defined.has(typeOf(each))),
    );
  }

  function round(trustedVolumeDrivers: string[] = []): void {
    const loop =
      machineLoop({ release: {} }, "media", { trustedVolumeDrivers }, undefined, false, true).at(-1) ?? assert.fail();
    servers.apply(loop);
    const { command, env } = containerOf(loop);
    const once = command.with(2, `sleep() { :; }; wait() { exit; }\n${command[2]}`);
    const access = { KUBECONFIG: account, CLUSTER_KUBECONFIG: servers.env.KUBECONFIG };
    assert.equal(servers.run(once, { ...env, ...servers.env, ...access }), "");
  }

  before(async () => {
    // BusyBox acts as the program whose name it is called by, so the script on the PATH cannot serve.
    const [busybox = assert.fail()] = globSync(join(debianRoot("debian-servers"), "{,usr/}bin/busybox"));
    for (const name of ["sh", "awk", "sed"]) symlinkSync(busybox, join(servers.folder, name));
    await servers.startKubernetes();
    const data = { value: readFileSync(String(servers.env.KUBECONFIG), "base64") };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "media-kubeconfig" }, data };
    install(servers, [...machineLoop({ release: {} }, "media", {}), secret], "media");
    account = accountKubeconfig(servers, "media", "media-machines");
  });
  afterEach(() => {
    send('patch --type merge --patch {"metadata":{"finalizers":null}}', created);
    send("delete --ignore-not-found --wait=false", created);
  });
  after(() => servers.stop());

  for (const { title, verdict, objects, leaving, trusted } of situations) {
    it(`${verdict}: ${title}`, async () => {
      create([...objects, ...leaving.map(machine)]);
      send("delete --wait=false", leaving.map(machine));
      round(trusted);
      const machines = await machinesOf(kubectl, "media");
      if (verdict === "safe") return assert.ok(!machines[0]?.isKept, machines[0]?.message);
      assert.match(String(machines[0]?.message), /can have the only copy/);
      assert.match(
        (await releaseKeptMachines(kubectl, machines)).join(),
        verdict === "loss" ? /will not release/ : /^$/,
      );
      assert.equal(Boolean((await machinesOf(kubectl, "media"))[0]?.isKept), verdict === "loss");
    });
  }

  it("keeps the autoscaler and the health check away, until the twin is back", () => {
    const { objects } = situations.find(({ title }) => title === "two replicas on failed nodes") ?? assert.fail();
    const annotations = (): string => servers.kubectl("get node/a machine/a -n media -o jsonpath={..annotations}");
    create([...objects, machine("a")]);
    round();
    assert.match(annotations(), /scale-down-disabled":"true".*skip-remediation/);
    servers.kubectl(
      'patch node b --subresource=status -p {"status":{"conditions":[{"type":"Ready","status":"True"}]}}',
    );
    round();
    assert.doesNotMatch(annotations(), /scale-down-disabled|skip-remediation/);
  });
});
