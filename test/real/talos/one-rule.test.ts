/**
 * Edits the settings of config/timings.ts that a container can show, and then creates the cluster again from the same file.
 * Each edit adds, changes or removes something.
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { RealCluster } from "./support/cluster.ts";
import { driver } from "./support/driver.ts";
import { effectsOn } from "./support/effects.ts";
import { localCniPatch } from "./support/local-cni.ts";
import { deployForSuite, realCluster, removeAfterSuite, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const [controlPlane, worker] = ["lunacp01", "lunawk01"];
const ipv4 = (name: string): string => `/proc/sys/net/ipv4/${name}`;
const mirrors = "/etc/cri/conf.d/hosts/a.example.net/hosts.toml";
const auditPolicy = "/system/config/kubernetes/kube-apiserver/auditpolicy.yaml";
const resolverOfPods = "/system/resolved/resolv.conf";
const files = [
  ...["tcp_keepalive_time", "tcp_keepalive_probes", "tcp_keepalive_intvl"].map(ipv4),
  ...["/etc/hosts", resolverOfPods, "/etc/kubernetes/kubelet.yaml", "/var/site/note", mirrors, auditPolicy],
];

const document = (kind: string, fields: object): object => ({ apiVersion: "v1alpha1", kind, ...fields });
const taint = (key: string, value: string, effect = "NoSchedule"): object => ({ key, value, effect });
const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "site", labels: { from: "manifest" } } };
const pause = { name: "pause", image: "registry.k8s.io/pause:3.10" };

const talos = "v1.14.1";
const cluster = await realCluster(smallCluster, talos);
const [nameServer] = cluster.driver.machine?.dnsServers ?? ["1.1.1.1"];

/** Sets the file to its first state, or to that after the first or second edit. */
function writeFile(site: RealCluster, edits: 0 | 1 | 2): void {
  const pick = <T>(first: T, later: T): T => (edits === 0 ? first : later);
  site.edit((config) => {
    config.nodes = {
      labels: pick({ changed: "1", removed: "1" }, { changed: "2", added: "1" }),
      annotations: pick({ changed: "1", removed: "1" }, { changed: "2", added: "1" }),
      sysctls: pick(
        { "net.ipv4.tcp_keepalive_time": "601", "net.ipv4.tcp_keepalive_probes": "7" },
        { "net.ipv4.tcp_keepalive_time": "602", "net.ipv4.tcp_keepalive_intvl": "31" },
      ),
    };
    config.workers = {};
    config.workers.wk = {
      count: 1,
      labels: { [`node-role.kubernetes.io/${pick("old", "new")}`]: "" },
      taints: pick(
        [taint("changed", "1"), taint("removed", "1")],
        [taint("changed", "2", "NoExecute"), taint("added", "1")],
      ),
      ...(edits === 2 && { extensions: ["siderolabs/iscsi-tools"], kernelArguments: ["pci=realloc"] }),
    };
    config.controlPlanes = {
      count: 1,
      taints: [taint(pick("removed", "added"), "1", "PreferNoSchedule")],
      patches: pick(
        [],
        [
          { cluster: { apiServer: { extraArgs: { "event-ttl": "2h" } }, scheduler: { extraArgs: { v: "1" } } } },
          { cluster: { controllerManager: { extraArgs: { "terminated-pod-gc-threshold": "99" } } } },
          { cluster: { inlineManifests: [{ name: "site", contents: stringify(namespace) }] } },
          ...(edits === 2 ? [{ cluster: { etcd: { extraArgs: { "election-timeout": "2500" } } } }] : []),
        ],
      ),
    };
    const immediate = [
      { machine: { kubelet: { extraConfig: { maxPods: 151 }, extraArgs: { "image-gc-high-threshold": "81" } } } },
      { machine: { network: { extraHostEntries: [{ ip: "192.0.2.7", aliases: ["nas.example.net"] }] } } },
      document("NetworkRuleConfig", {
        ...{ name: "site", portSelector: { ports: [9999], protocol: "tcp" } },
        ingress: [{ subnet: "192.0.2.0/24" }],
      }),
      {
        machine: {
          pods: [{ apiVersion: "v1", kind: "Pod", metadata: { name: "site" }, spec: { containers: [pause] } }],
        },
      },
    ];
    const atBoot = [
      document("EnvironmentConfig", { variables: { SITE: "edited" } }),
      { machine: { files: [{ path: "/var/site/note", op: "create", permissions: 0o600, content: "edited" }] } },
    ];
    config.machine = {
      ...site.driver.machine,
      patches: [
        ...(site.driver.machine?.patches ?? []),
        localCniPatch(false),
        ...pick([], immediate),
        ...(edits === 2 ? atBoot : []),
      ],
      dnsServers: pick([nameServer], [nameServer, "192.0.2.53"]),
      searchDomains: [pick("old.example.net", "new.example.net")],
      ntpServers: [pick("192.0.2.1", "192.0.2.2")],
      certificateNames: [pick("old.example.net", "new.example.net")],
      registryMirrors: { "a.example.net": [`https://${pick("old", "new")}.example.net`] },
      scheduleOnControlPlanes: edits > 0,
      exposeControlPlaneMetrics: edits > 0,
      etcdMetrics: edits < 2,
      ...(edits > 0 && {
        auditPolicy: { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules: [{ level: "None" }] },
      }),
    };
  });
}

const effectsIn = async (site: RealCluster): Promise<Record<string, Record<string, string>>> => ({
  [controlPlane]: await effectsOn(site, controlPlane, files),
  [worker]: await effectsOn(site, worker, files),
});

/** Waits until a node has each effect, because Talos and Kubernetes need a moment. */
function expect(node: string, expected: Record<string, RegExp>): Promise<void> {
  return within(120, async () => {
    const effects = await effectsOn(cluster, node, files);
    for (const [name, pattern] of Object.entries(expected)) assert.match(effects[name], pattern, `${node}: ${name}`);
  });
}

async function remainingAfter(line: string): Promise<string[]> {
  const { summary } = await cluster.succeed(line);
  assert.ok(summary?.kind === "cluster");
  return (summary.remaining ?? []).map(({ nodes, reason }) => `${nodes}: ${reason}`);
}

(cluster.driver.canReboot ? describe : describe.skip)("an edited cluster on real Talos", () => {
  let edited: object;
  if (!process.env.ORRERY_TALOS_SITE) writeFile(cluster, 0);
  deployForSuite(cluster);

  it("starts with the labels and taints that a worker cannot set", async () => {
    await expect(worker, { labels: /node-role.kubernetes.io\/old/, taints: /^\["changed=1:NoSchedule","removed=1/ });
    assert.deepEqual(await remainingAfter("status luna"), []);
  });

  it("gets the immediate settings without a reboot, and keeps a taint of another tool", async () => {
    const boots = await cluster.boots();
    await cluster.kubectl("taint", "node", worker, "other=1:NoSchedule", "--overwrite");
    writeFile(cluster, 1);
    assert.deepEqual(await remainingAfter("up luna --only"), []);
    const ofBoth = {
      labels: /^(?!.*removed).*"added":"1".*"changed":"2"/,
      annotations: /^(?!.*removed).*"added","1".*"changed","2"/,
      [ipv4("tcp_keepalive_time")]: /^602$/m,
      [ipv4("tcp_keepalive_intvl")]: /^31$/m,
      [mirrors]: /new\.example\.net/,
      "/etc/hosts": /192\.0\.2\.7\s+nas\.example\.net/,
      [resolverOfPods]: /search new\.example\.net/,
      ...{ resolvers: /192\.0\.2\.53/, timeServers: /192\.0\.2\.2/, firewall: /9999/ },
      ...{ capacity: /151/, kubelet: /image-gc-high-threshold=81/ },
    };
    await expect(worker, {
      ...ofBoth,
      labels: /^(?!.*(removed|io\/old)).*"changed":"2".*node-role.kubernetes.io\/new/,
      taints: /^\["added=1:NoSchedule","changed=2:NoExecute","other=1:NoSchedule"\]$/,
    });
    await expect(controlPlane, {
      ...ofBoth,
      taints: /^\["added=1:PreferNoSchedule"\]$/,
      staticPods: /event-ttl=2h.*gc-threshold=99.*--v=1/,
      listeners: /(0\.0\.0\.0|::\]?):10257/,
      certificateNames: /^(?!.*old\.example).*new\.example\.net/,
      [auditPolicy]: /level: None/,
      manifests: /namespace\/site/,
    });
    assert.deepEqual(await cluster.boots(), boots);
    await cluster.kubectl("taint", "node", worker, "other-");
  });

  it("names a taint that a user has removed, until the hint is followed", async () => {
    await cluster.kubectl("taint", "node", worker, "added-");
    assert.match((await remainingAfter("status luna")).join("\n"), /^lunawk01: the node lacks .*added=1:NoSchedule$/);
    assert.deepEqual(await remainingAfter("up luna --only --refresh"), []);
    await expect(worker, { taints: /added=1/ });
  });

  it("gets the other settings with a reboot or an upgrade", async () => {
    writeFile(cluster, 2);
    assert.deepEqual(await remainingAfter("up luna"), []);
    const ofBoth = { kubelet: /SITE=edited/, "/var/site/note": /^edited$/ };
    await expect(worker, ofBoth);
    const [schematic = "?"] = (await cluster.configurationOf(worker)).match(/(?<=installer\/)\w{64}/) ?? [];
    assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), [worker]);
    await expect(controlPlane, { ...ofBoth, etcd: /election-timeout=2500/, listeners: /^(?!.*:2381)/ });
    await cluster.assertComplete();
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
    edited = await effectsIn(cluster);
  });

  describe("and a new cluster from the same file", () => {
    const created = new RealCluster(cluster.driver, []);
    removeAfterSuite(created);

    it("are equal", async () => {
      await cluster.dataCenter.close();
      for (const node of [controlPlane, worker]) await driver("remove", node);
      created.editRelease((release) => Object.assign(release, { talos }));
      writeFile(created, 2);
      await created.open();
      await created.succeed("up luna");
      await created.saveCredentials();
      await within(120, async () => assert.deepEqual(await effectsIn(created), edited));
    });
  });
});
