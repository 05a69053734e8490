import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import { patchTimings, settingTimings, type Timing, timingsOf } from "../../../../src/config/timings.ts";
import { rebootsOn } from "../../../../src/operations/configuration/boot-settings.ts";
import { changedManifestsWarning } from "../../../../src/operations/configuration/changed-manifests.ts";
import {
  encryptionProblem,
  userVolumeProblem,
} from "../../../../src/operations/configuration/configuration-problem.ts";
import { vmArguments } from "../../../../src/proxmox/vms/vm-arguments.ts";
import { disksGrow, hardwareDiffers } from "../../../../src/proxmox/vms/vm-changes.ts";
import { generationOf } from "../../../../src/talos/config/checks/index.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { generate } from "../../../../src/talos/config/talosctl-generate.ts";
import { document, planned } from "../../../unit/talos/config/planned.ts";

type Settings = Record<string, unknown>;

describe("the table of the times at which settings take effect, and the decisions of `up`", () => {
  function nodeWith(value: Settings) {
    const { plan = assert.fail(planned(value).problems.join("\n")) } = planned(value);
    const [node = assert.fail()] = plan.facts.nodes;
    const patches = clusterPatches({ ...plan, requirements: [], deployed: { nodes: new Map() } as never })(
      node,
      "installer:v1",
    );
    const { text = assert.fail() } = generate(
      generationOf(plan.facts, node),
      patches.map((each) => parse(each)),
    );
    const vm = vmArguments({ ...plan, image: { fileIds: {} } } as never, node, node.vm ?? assert.fail());
    return { text, vm, image: node.image, talos: plan.facts.release.talos };
  }

  /** Returns what the program decides for an edit. */
  function decided(from: Settings, to: Settings): Timing {
    const [a, b] = [nodeWith(from), nodeWith({ ...from, ...to })];
    assert.notDeepEqual(a, b, "the edit changes nothing");
    if (encryptionProblem(a.text, b.text) ?? userVolumeProblem(a.text, b.text)) return "refused";
    if (!isDeepStrictEqual(a.image, b.image)) return "upgrade";
    if (hardwareDiffers(a.vm, b.vm)) return "restart";
    if (rebootsOn(a.talos, a.text, b.text)) return "reboot";
    if (changedManifestsWarning({ name: "a", address: "", role: "controlplane" }, a.text, b.text)) return "unobserved";
    return disksGrow(a.vm.disks, b.vm.disks) ? "next-reboot" : "immediately";
  }

  type Row = [setting: string, expected: Timing, to: Settings, from?: Settings];
  function check(table: typeof settingTimings, rows: Row[]): void {
    for (const [setting, expected, to, from = {}] of rows) {
      it(`${setting}: ${expected}`, () => {
        assert.ok(timingsOf(table, setting).includes(expected), "the table has another answer");
        assert.equal(decided(from, to), expected);
      });
    }
  }

  const ofNodes = (expected: Timing, values: Settings): Row[] =>
    Object.entries(values).map(([key, value]) => [key, expected, { nodes: { [key]: value } }]);
  const ofMachine = (expected: Timing, values: Settings, from?: Settings): Row[] =>
    Object.entries(values).map(([key, value]) => [`machine.${key}`, expected, { machine: { [key]: value } }, from]);
  const volume = (more: Settings) => ({
    nodes: {
      dataDisksGiB: [99],
      userVolumes: [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 9, maxSizeGiB: 50, ...more }],
    },
  });
  const ofVolume = (expected: Timing, values: Settings): Row[] =>
    Object.entries(values).map(([key, value]) => [
      `userVolumes[].${key}`,
      expected,
      volume({ [key]: value }),
      volume({}),
    ]);
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a reference to a secret key
  const registryCredentials = { "ghcr.io": { username: "a", password: "${secret:password}" } };

  check(settingTimings, [
    ...ofNodes("immediately", {
      ...{ labels: { a: "b" }, annotations: { a: "b" }, taints: [{ key: "a", effect: "PreferNoSchedule" }] },
      ...{ sysctls: { "vm.swappiness": "1" }, backup: false, onBoot: false, startup: { order: 1 }, tags: ["a"] },
      ...{ dataDisksGiB: [10], networkDevices: [{ bridge: "vmbr1" }] },
    }),
    ...ofNodes("reboot", { sysctls: { "vm.nr_hugepages": "1024" } }),
    ...ofNodes("restart", { cores: 8, memoryMiB: 9000, cpuType: "x86-64-v3", sockets: 2, numa: true }),
    ...ofNodes("restart", { ballooning: true, iothread: true, watchdog: true }),
    ...ofNodes("upgrade", {
      extensions: ["siderolabs/crun"],
      kernelArguments: ["pci=realloc"],
      releaseExtensions: false,
    }),
    ...ofNodes("next-reboot", { diskGiB: 99 }),
    ...ofVolume("reboot", { minSizeGiB: 20, maxSizeGiB: 60 }),
    ...ofVolume("refused", { name: "b", filesystem: "ext4" }),
    ...ofMachine("immediately", {
      ...{
        dnsServers: ["192.0.2.53"],
        searchDomains: ["example.net"],
        ntpServers: ["192.0.2.1"],
        bootTimeoutSeconds: 9,
      },
      ...{ exposeControlPlaneMetrics: true, certificateNames: ["a.example.net"] },
      registryMirrors: { "ghcr.io": ["https://a.example.net"] },
      oidc: { issuerUrl: "https://a.example.net", clientId: "a" },
    }),
    ...ofMachine("reboot", { etcdMetrics: false, registryCredentials }),
    ...ofMachine("immediately", { registryCredentials }, { release: "next" }),
    ...ofMachine("refused", { diskEncryption: "nodeID" }),
  ]);

  const patched = (patch: object): Settings => ({ machine: { patches: [patch] } });
  const at = (path: string, value: unknown): Settings =>
    patched(path.split(".").reduceRight((inner, key) => ({ [key]: inner }), value) as object);
  const ofPatch = (expected: Timing, path: string, value: unknown, from?: Settings): Row => [
    path,
    expected,
    at(path, value),
    from,
  ];
  const manifest = (name: string, level: string) => ({
    name,
    contents: stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels: { level } } }),
  });
  const udev = { rules: ['SUBSYSTEM=="drm", MODE="0660"'] };
  const rings = (sizes: object) => patched(document("EthernetConfig", { name: "eth0", rings: sizes }));
  const withManifest = at("cluster.inlineManifests", [manifest("a", "1")]);
  const ownVolume = (more: object) => patched(document("UserVolumeConfig", { name: "a", ...more }));
  const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "1GiB" };

  check(patchTimings, [
    ofPatch("immediately", "machine.sysfs", { "kernel.mm.ksm.run": "1" }),
    ofPatch("immediately", "machine.kubelet", { extraConfig: { maxPods: 200 } }),
    ofPatch("immediately", "cluster.apiServer", { extraArgs: { "event-ttl": "4h" } }),
    ofPatch("immediately", "machine.kernel.modules", [{ name: "nbd" }]),
    ofPatch("reboot", "machine.kernel.modules", [{ name: "nbd", parameters: ["nbds_max=4"] }]),
    ofPatch("reboot", "cluster.etcd.extraArgs", { "election-timeout": "2500" }),
    ofPatch("reboot", "machine.env", { GRPC_GO_LOG_SEVERITY_LEVEL: "info" }),
    ofPatch("reboot", "machine.files", [{ path: "/var/a", op: "create", content: "a" }]),
    ofPatch("reboot", "machine.features.hostDNS.forwardKubeDNSToHost", true),
    ofPatch("reboot", "machine.features.hostDNS.forwardKubeDNSToHost", true, { release: "next" }),
    ["EthernetConfig", "immediately", rings({ rx: 8, tx: 8 }), rings({ rx: 4 })],
    ["EthernetConfig", "reboot", rings({ rx: 8 }), rings({ rx: 8, tx: 8 })],
    ofPatch("reboot", "machine.udev", udev),
    ofPatch("immediately", "machine.udev", udev, { release: "next" }),
    ofPatch("immediately", "cluster.inlineManifests", [manifest("a", "1"), manifest("b", "1")], withManifest),
    ofPatch("unobserved", "cluster.inlineManifests", [manifest("a", "2")], withManifest),
    ofPatch("unobserved", "cluster.inlineManifests", [manifest("a", "2")], { ...withManifest, release: "next" }),
    ofPatch("unobserved", "cluster.coreDNS", { image: "registry.example.net/coredns:v1" }),
    [
      "UserVolumeConfig",
      "refused",
      ownVolume({ volumeType: "directory" }),
      { ...ownVolume({ provisioning }), nodes: { dataDisksGiB: [9] } },
    ],
  ]);
});
