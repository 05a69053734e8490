import assert from "node:assert/strict";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { mock } from "node:test";
import { stringify } from "yaml";
import type { Display } from "../../../src/cli/progress/display.ts";
import { Tracker } from "../../../src/cli/progress/tracker.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { parseClusterKey } from "../../../src/lab/kubernetes/cluster-keys.ts";
import type { ClusterState } from "../../../src/lab/kubernetes/state.ts";
import type { VmState } from "../../../src/lab/proxmox/state.ts";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import { showCommands } from "../../../src/lab/vyos/router.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { ifLost } from "../../../src/operations/guards/deployed-stack.ts";
import { withPulumi } from "../support/automation.ts";
import { changed } from "../support/judge.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestRepository } from "../support/repository.ts";
import { silent, TestSite } from "../support/site.ts";

const host = "10.0.0.1";

interface DownstreamSection {
  delivery?: string;
  clusters: Record<string, Record<string, unknown>>;
}

describe("downstream clusters in the lab", () => {
  const site = new TestSite(["shared", "sol"]);
  after(() => site.remove());

  /** Prepares a management cluster with two nodes and the add-ons for Cluster API. */
  function prepare(): void {
    site.edit("shared", (config) => {
      config.routers = { vyos01: { host, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk", interface: "eth1" } };
      const { stable } = config.releases as Record<string, object>;
      config.releases = { stable, next: { ...stable, kubernetes: "1.36.8", kernelArguments: ["quiet"] } };
    });
    site.edit("sol", (config) => {
      config.controlPlanes = { count: 1 };
      config.workers = { wk: { count: 1 } };
      config.overrides = {};
      config.addons = {
        "cert-manager": true,
        "cluster-api-operator": { settings: { infrastructure: ["proxmox", "harvester"] } },
        "ingress-nginx": true,
        crossplane: true,
        sveltos: true,
      };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        harvester: {
          server: "https://harvester.example.net:6443",
          network: "default/vlan40",
          images: { stable: "default/talos" },
          sshKeyPair: "default/unused",
        },
        domain: "example.net",
        network: { router: "vyos01" },
        clusters: {
          media: {
            id: 1,
            bootTimeoutSeconds: 120,
            workers: { min: 1, max: 3 },
            unhealthyAfterSeconds: 60,
            labels: { "cert-manager": "true", capsule: "true" },
          },
        },
      };
    });
  }

  /** Changes the section `downstream` in the stack file. */
  function change(alter: (downstream: DownstreamSection) => void): void {
    site.edit("sol", (config) => alter(config.downstream as DownstreamSection));
  }

  /** Removes the cluster media from the stack file, and allows its deletion. */
  function removeMedia(): void {
    change(({ clusters }) => void delete clusters.media);
    site.edit("sol", (config) => Object.assign(config, { allowDataLoss: ["downstream/media"] }));
  }

  /** Returns the VMs on Proxmox that Cluster API has created. */
  function machines(): VmState[] {
    const vms = Object.values(site.world().parts.proxmox?.vms ?? {});
    return vms.filter(({ config }) => String(config.name).startsWith("media-"));
  }

  function names(): string[] {
    return machines()
      .map(({ config }) => String(config.name))
      .sort();
  }

  /** Returns the router's configuration commands. */
  function routerLines(): string[] {
    const router = site.world().parts.routers?.[host];
    assert.ok(router);
    return showCommands(router).split("\n");
  }

  function harvesterVms() {
    return Object.entries(site.world().parts.harvester ?? {});
  }

  /** Returns the management cluster, or one of its downstream clusters. */
  function cluster(name?: string, world: WorldState = site.world()): ClusterState {
    const found = Object.entries(world.parts.kubernetes?.clusters ?? {}).find(
      ([key]) => parseClusterKey(key).downstream === name,
    );
    assert.ok(found, `there is no cluster ${name ?? "that makes clusters"}`);
    return found[1];
  }

  it("creates a cluster with the minimum number of workers", async () => {
    prepare();
    await site.succeed("up sol");
    const made = machines();
    assert.deepEqual(
      names().map((name) => name.replace(/-[0-9a-f]{5}$/, "")),
      ["media-control-plane", "media-workers"],
    );
    assert.ok(made.every(({ status, vmId }) => status === "running" && vmId >= 101_501 && vmId <= 101_525));
    assert.deepEqual(
      new Set(made.map(({ config }) => `${JSON.stringify(config.cpu)} ${JSON.stringify(config.memory)}`)).size,
      1,
    );
  });

  it("configures their router before the machines are created", () => {
    const lines = routerLines();
    for (const wanted of [
      "set interfaces ethernet eth1 vif 40 address '10.10.40.1/24'",
      "set policy prefix-list DOWNSTREAM-101-V4 rule 10 prefix '10.10.50.16/28'",
      "set protocols bgp listen range 10.10.40.0/24 peer-group 'DOWNSTREAM-101'",
    ]) {
      assert.ok(lines.includes(wanted), wanted);
    }
    const order = site.world().records.filter(({ kind }) => kind === "router.save" || kind === "machine.create");
    assert.equal(order[0]?.kind, "router.save", "machines find their gateway");
  });

  it("shows their machines in the status", async () => {
    const kubeconfig = site.read(".orrery/lab/sol/kubeconfig");
    const args = ["--kubeconfig", "kubeconfig", "get", "machines", "--namespace", "media"];
    const call = { args, files: { kubeconfig }, env: {} };
    const { stdout } = await callInFolder(join(site.folder, ".orrery/lab"), "kubectl", call);
    const [head = "", ...lines] = stdout.trimEnd().split("\n");
    assert.match(head, /^NAME +CLUSTER +NODE NAME +READY +PHASE +AGE +VERSION$/);
    assert.equal(lines.length, 2);
    for (const line of lines) assert.match(line, /^media-\S+ +media +media-\S+ +True +Running +\w+ +v1\.35\.12$/);
  });

  it("installs their add-ons, with their own addresses", async () => {
    await site.pass(600);
    const { objects } = cluster("media");
    for (const wanted of ["DaemonSet.apps/kube-system/cilium", "Deployment.apps/cert-manager/cert-manager"]) {
      assert.ok(wanted in objects, `${wanted} is not among ${Object.keys(objects).join(", ")}`);
    }
    const pool = objects["CiliumLoadBalancerIPPool.cilium.io//default"];
    assert.match(JSON.stringify(pool?.spec), /"blocks":\[\{"cidr":"10\.10\.50\.16\/28"\}\]/);
    const bgp = objects["CiliumBGPClusterConfig.cilium.io//cluster"];
    assert.match(JSON.stringify(bgp?.spec), /"localASN":4220101001,.*"peerASN":4200001000,"peerAddress":"10.10.40.1"/);
  });

  for (const command of ["status sol", "up sol --only"]) {
    it(`reports their add-ons in the result of ${command}`, async () => {
      const summary = (await site.succeed(command)).sol?.summary;
      assert.ok(summary?.kind === "cluster");
      const states = new Map(summary.downstream[0]?.addons?.map(({ name, state }) => [name, state]));
      assert.deepEqual([states.get("cilium"), states.get("capsule-proxy")], ["delivered", "delivered"]);
    });
  }

  it("makes the tenants' API available once capsule-proxy has an address", () => {
    const { objects } = cluster();
    const slice = objects["EndpointSlice.discovery.k8s.io/media/kube-media"];
    assert.deepEqual(slice?.endpoints, [{ addresses: ["10.10.50.17"] }]);
    assert.ok(objects["Service./media/kube-media"]);
    const ingress = objects["Ingress.networking.k8s.io/media/kube-media"];
    assert.match(JSON.stringify(ingress?.spec), /"host":"kube\.media\.example\.net"/);
  });

  it("keeps the machines if Pulumi replaces their object, and refuses the replacement with any command", async () => {
    const before = names();
    const urn = (version: string, kind: string, name: string) =>
      `urn:pulumi:sol::orrery::orrery:index:DownstreamClusters$kubernetes:${version}:${kind}::sol-${name}`;
    const loss =
      "all machines of cluster media would be deleted, but it is still in the stack file; to replace its machines, change downstream.clusters.media.renewal";
    for (const [kind, object] of [
      ["Cluster", urn("cluster.x-k8s.io/v1beta2", "Cluster", "cluster-media")],
      ["Namespace", urn("core/v1", "Namespace", "media")],
    ] as const) {
      const errors = await withPulumi(site, "sol", (stack, options) => stack.up({ ...options, replace: [object] }));
      const refusal = `cannot replace the ${kind} media: ${loss}; ${ifLost}`;
      assert.ok(errors.includes(refusal), errors.join("\n"));
    }
    assert.deepEqual(names(), before);
    // A version of this program that uses another API version.
    const errorsOfMove = await withPulumi(site, "sol", async (stack, options) => {
      const state = JSON.stringify(await stack.exportStack());
      await stack.importStack(JSON.parse(state.replaceAll("x-k8s.io/v1beta2:Cluster::", "x-k8s.io/v1beta1:Cluster::")));
      await stack.up(options);
    });
    assert.deepEqual(errorsOfMove, []);
    assert.deepEqual(names(), before);
  });

  it("adds workers for pods that do not fit", async () => {
    site.changeWorld((world) => {
      cluster("media", world).objects["Deployment.apps/default/load"] = {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { name: "load", namespace: "default" },
        spec: { replicas: 3, template: { spec: { containers: [{ resources: { requests: { cpu: "3" } } }] } } },
      };
    });
    await site.pass(600);
    assert.equal(machines().length, 4);
  });

  it("replaces a worker that is not ready after the timeout in the stack file", async () => {
    const victim = machines().find(({ config }) => String(config.name).startsWith("media-workers"));
    assert.ok(victim);
    await withLab(site, ({ env }) => stopVms(env, [victim.config.name]));
    await site.pass(40);
    assert.ok(names().includes(String(victim.config.name)), "takes effect after a minute");
    const mark = site.mark();
    await site.pass(600);
    assert.ok(!names().includes(String(victim.config.name)));
    assert.equal(machines().length, 4);
    assert.equal(site.recordsSince(mark, "machine.remediate").length, 1);
  });

  it("moves to a TenantCluster during an upgrade, with the autoscaler's number of machines", async () => {
    const before = names();
    change(({ clusters }) => Object.assign(clusters.media ?? {}, { release: "next" }));
    const { sol: planned } = await site.succeed("preview sol --only");
    const replaced = "the cluster media replaces machines, one at a time:";
    assert.deepEqual(planned?.warnings, [
      "add-on ingress-nginx: the project was retired in March 2026 and gets no security fixes, so its NGINX keeps a buffer overflow in rewrites (CVE-2026-42945); use the Gateway API, see docs/traffic.md",
      "Kubernetes in media: the upgrade from 1.35.12 to 1.36.8 cannot be undone",
      `${replaced} ${before[0]} (Kubernetes v1.35.12 -> v1.36.8)`,
      `${replaced} ${before.slice(1).join(", ")} (Kubernetes v1.35.12 -> v1.36.8)`,
    ]);
    change(({ clusters }) => {
      Object.assign(clusters.media ?? {}, { writeAs: "tenant-cluster" });
      // The label for capsule also selects capsule-proxy, which dev must not get.
      const addons = { "cert-manager": true, capsule: true };
      Object.assign(clusters, {
        dev: { id: 2, infrastructure: "harvester", workers: 2, writeAs: "tenant-cluster", addons },
      });
    });
    const mark = site.mark();
    const { sol } = await site.succeed("up sol --only");
    const after = names();
    assert.equal(after.length, 4);
    assert.deepEqual(
      after.filter((name) => before.includes(name)),
      [],
    );
    const planes = site
      .recordsSince(mark)
      .filter(
        ({ kind, subject }) => /^machine\.(create|delete)$/.test(kind) && subject.startsWith("media-control-plane"),
      );
    assert.deepEqual(
      planes.map(({ kind }) => kind),
      ["machine.create", "machine.delete"],
      "the new control plane is created before the old one is deleted",
    );
    assert.deepEqual(changed(sol, "update"), [
      "ClusterProfile sol-clusterprofile-downstream-capsule-proxy",
      "Command sol-downstream-router",
      "Command sol-machines-finish",
      "Command sol-machines-start",
      // Its template now fails for dev.
      "ConfigMap sol-configmap-downstream-capsule-proxy-values",
      "Release sol-media-autoscaler",
    ]);
    assert.ok(changed(sol, "create").includes("TenantCluster sol-tenantcluster-media"));
    assert.ok(changed(sol, "delete").includes("Cluster sol-cluster-media"));
    assert.deepEqual(sol?.moves, [{ cluster: "media", from: "cluster-api", to: "tenant-cluster" }]);
    change(({ clusters }) => Object.assign(clusters.media ?? {}, { release: "stable" }));
    assert.match(
      JSON.stringify((await site.run("preview sol --only")).stacks),
      /cluster media runs Kubernetes 1\.36\.8, which cannot be downgraded/,
    );
    change(({ clusters }) => Object.assign(clusters.media ?? {}, { release: "next" }));
  });

  it("creates one on Harvester with one more line", () => {
    assert.deepEqual(
      harvesterVms().map(([name, { cpu, memory, network }]) => [
        name.replace(/-[0-9a-f]{5}$/, ""),
        cpu,
        memory,
        network,
      ]),
      ["control-plane", "workers", "workers"].map((role) => [`orrery/dev-${role}`, 4, "8192Mi", "default/vlan40"]),
    );
  });

  it("leaves a cluster to Git, and only takes it over again when Git can no longer delete it", async () => {
    const before = names();
    const uids = () =>
      Object.entries(cluster().objects)
        .filter(([key]) => /\/media\/|downstream-/.test(key) && !key.includes("helm.release"))
        .map(([key, { metadata }]) => `${key} ${metadata.uid}`);
    const git = new TestRepository(join(site.folder, ".orrery/lab/repositories"));
    const to = join(site.folder, "clusters");
    // Argo CD treats an empty folder as an error, and would delete nothing.
    const other = join(to, "clusters/sol/apps/other.yaml");
    mkdirSync(dirname(other), { recursive: true });
    writeFileSync(
      other,
      stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "o", namespace: "argocd" } }),
    );
    const push = (takenBack = false) => {
      // The lab has its own records of images, which users commit.
      cpSync(join(site.folder, ".orrery/lab/work/vendor/images"), join(site.folder, "vendor/images"), {
        recursive: true,
      });
      const rendered = renderStack({ verb: "render", stack: "sol", to, json: false, takenBack }, site.folder);
      git.pushFolder(to);
      return rendered;
    };
    /** Argo CD polls every two minutes, and any request runs it up to the current time. */
    const read = async () => {
      await site.pass(130);
      await site.succeed("status sol");
    };
    change((downstream) => Object.assign(downstream, { delivery: "git" }));
    site.edit("sol", ({ addons }) =>
      Object.assign(addons as object, { argocd: { settings: { repository: { url: TestRepository.url } } } }),
    );
    push();
    const left = await site.succeed("up sol --only");
    const kinds = left.sol?.leftToGit.map((urn) => urn.split("::")[2]?.split(":").at(-1));
    for (const kind of ["ClusterProfile", "TenantCluster", "CompositeResourceDefinition"]) {
      assert.ok(kinds?.includes(kind), `${kind} is not among ${kinds}`);
    }
    await read();
    const inDev = Object.keys(cluster("dev").objects).filter((key) => /^Deployment.*capsule/.test(key));
    assert.deepEqual(inDev, ["Deployment.apps/capsule-system/capsule-controller-manager"]);
    assert.deepEqual(names(), before);
    const here = uids();
    assert.ok(here.some((key) => key.startsWith("ClusterProfile.config.projectsveltos.io//downstream-cilium ")));

    let media: object | undefined;
    change(({ clusters }) => {
      media = clusters.media;
      delete clusters.media;
    });
    const without = await site.succeed("preview sol --only");
    assert.deepEqual(
      without.sol?.warnings.filter((text) => text.includes("still exists")),
      [
        "nothing in the namespace media was deleted: the cluster media still exists, and its machines would be kept; delete it from the repository, or run kubectl delete clusters.cluster.x-k8s.io media --namespace media, then run the same command again",
      ],
    );
    change((downstream) => {
      Object.assign(downstream, { delivery: "direct" });
      Object.assign(downstream.clusters, { media });
    });
    const refused =
      /^the TenantCluster [a-z/]+ and \d+ more: the Application argocd\/orrery-platform would delete it when its file is removed from Git/;
    const planned = await site.succeed("preview sol --only");
    assert.equal(planned.sol?.warnings.filter((text) => refused.test(text)).length, 1);
    const early = await site.run("up sol --only", undefined, { previewFirst: false });
    assert.match(
      JSON.stringify(early.stacks.find(({ stack }) => stack === "sol")?.failure),
      /the TenantCluster [a-z/]+ and \d+ more: the Application argocd\/orrery-platform would delete it when its file is removed from Git/,
    );
    const { kept } = push();
    assert.ok(kept.includes("clusters/sol/apps/downstream/media.yaml"));
    await read();
    const back = await site.succeed("up sol --only");
    assert.ok(changed(back.sol, "create").includes("TenantCluster sol-tenantcluster-media"));
    removeMedia();
    const going = await site.succeed("preview sol --only");
    assert.deepEqual(
      going.sol?.warnings.filter((text) => text.includes("media")),
      [
        "the TenantCluster media/media is still in Git, and Argo CD would recreate it, because the Application argocd/orrery-platform applies it: delete it from the repository with `npx orrery up sol --push`. Or run `npx orrery render sol --to <folder> --taken-back`, commit and push, and retry after Argo CD has synchronized",
      ],
    );
    site.edit("sol", (config) => delete config.allowDataLoss);
    change(({ clusters }) => void Object.assign(clusters, { media }));
    assert.deepEqual(push(true).removed, kept);
    await read();
    assert.deepEqual([names(), uids()], [before, here]);
  });

  it("deletes a cluster with all of its machines, moves another one back from its TenantCluster, and replaces a machine", async () => {
    const others = harvesterVms().map(([name]) => name);
    const victim = others.find((name) => name.startsWith("orrery/dev-workers")) ?? "";
    removeMedia();
    change((downstream) => {
      Object.assign(downstream, { delivery: "direct" });
      Object.assign(downstream.clusters.dev ?? {}, {
        writeAs: "cluster-api",
        replace: [victim.replace("orrery/", "")],
      });
    });
    const planned = await site.succeed("preview sol --only");
    const told = planned.sol?.warnings.filter((text) => /cluster media/.test(text));
    assert.deepEqual(
      told,
      ["the cluster media will be deleted with all of its machines"],
      "by Pulumi, before its namespace",
    );
    site.changeWorld(({ parts }) => {
      const vms = parts.proxmox?.vms ?? {};
      const [id] = Object.entries(vms).find(([, { config }]) => config.template) ?? [];
      assert.ok(id, "an interrupted run has deleted the template");
      delete vms[Number(id)];
    });
    const { sol } = await site.succeed("up sol --only");
    assert.deepEqual(names(), []);
    assert.deepEqual(
      Object.keys(cluster().objects).filter((key) => key.includes("/media")),
      [],
      "nothing of it is left in the management cluster",
    );
    const made = changed(sol, "create");
    for (const wanted of ["Command sol-dev-replace", "Cluster sol-cluster-dev"]) assert.ok(made.includes(wanted));
    assert.ok(changed(sol, "delete").includes("TenantCluster sol-tenantcluster-dev"));
    assert.deepEqual(changed(sol, "update"), [
      "Command sol-downstream-router",
      "Command sol-machines-finish",
      "Command sol-machines-start",
    ]);
    const rules = routerLines().filter(
      (line) => line.startsWith("set policy prefix-list") && line.includes(" prefix "),
    );
    assert.deepEqual(rules, ["set policy prefix-list DOWNSTREAM-101-V4 rule 20 prefix '10.10.50.32/28'"]);
    assert.deepEqual(
      Object.keys(cluster().objects).filter((key) => /platform\.orrery|kubernetes\.m\.crossplane\.io/.test(key)),
      [],
      "there are no more TenantCluster objects",
    );
    const present = harvesterVms().map(([name]) => name);
    assert.equal(present.length, others.length);
    assert.deepEqual(
      others.filter((name) => !present.includes(name)),
      [victim],
    );
  });

  it("are deleted before their management cluster is destroyed, even if they were removed from the stack file", async () => {
    site.edit("sol", (config) => delete config.downstream);
    const mark = site.mark();
    const shown = new Set<string>();
    let look = () => {};
    const phase: Display["phase"] = (_stack, _name, view) => {
      look = () => {
        for (const text of view().current) shown.add(text);
      };
    };
    // The engine's events arrive in batches, so a timer can miss a short step.
    const { take } = Tracker.prototype;
    const spy = mock.method(Tracker.prototype, "take", function (event) {
      take.call(this, event);
      look();
    });
    await site.succeed("destroy sol", { ...silent, phase }).finally(() => spy.mock.restore());
    assert.ok(shown.has("cluster dev: deleting its machines"), [...shown].join(", "));
    const { parts } = site.world();
    assert.deepEqual([parts.harvester, parts.proxmox?.vms], [{}, {}]);
    assert.ok(!routerLines().some((line) => / vif |DOWNSTREAM/.test(line)));
    const order = site.recordsSince(mark).filter(({ kind }) => /^(machine\.gone|vm\.stop)$/.test(kind));
    assert.deepEqual(
      order.map(({ kind }) => kind),
      ["machine.gone", "machine.gone", "machine.gone", "vm.stop", "vm.stop"],
    );
  });
});
