import assert from "node:assert/strict";
import { parse } from "yaml";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { vmOf } from "../../../../../src/features/import/cli/existing-vms.ts";
import { locateNodes } from "../../../../../src/features/import/cli/found-nodes.ts";
import { describeCluster } from "../../../../../src/features/import/cli/stack-file.ts";
import type { NodeDetails } from "../../../../../src/features/import/operations/running-node.ts";
import { imageOf } from "../../../../../src/operations/observed/running-image.ts";
import { projectFolder } from "../../../../../src/setup/places.js";
import { generate } from "../../../../../src/talos/config/talosctl-generate.ts";

// biome-ignore lint/suspicious/noExplicitAny: patches and resources of Talos
type Open = any;

const shared = structuredClone(readStackFiles(projectFolder).shared);
// These nodes have the older keys.
Object.assign(shared.releases.stable ?? {}, { talos: "v1.13.9" });
const { talos = "", kubernetes = "" } = shared.releases.stable ?? {};
const port = (id: string, index: number, more = {}) => {
  const hardwareAddr = `02:00:00:00:00:${String(index).padStart(2, "0")}`;
  return { id, index, kind: "", mtu: 1500, hardwareAddr, permanentAddr: hardwareAddr, ...more };
};

/** A node with a configuration from the real `talosctl`, on the last of its links. */
function nodeOf(
  number: number,
  role: NodeDetails["role"],
  patches: Open[],
  links: Open[] = [port("eno1", number)],
): NodeDetails {
  const generation = {
    cluster: "home",
    endpoint: "https://k8s.example.net:6443",
    role,
    talos,
    format: talos,
    kubernetes,
  };
  const { text, error } = generate(generation, patches);
  assert.ok(text && !error, error);
  // The default installer depends on the version of `talosctl`, which can be a later one.
  const configuration = text.replace(
    /factory\.talos\.dev\/metal-installer\/\S+/,
    `ghcr.io/siderolabs/installer:${talos}`,
  );
  const [address, linkName] = [`192.168.1.${number}`, links.at(-1).id];
  const routes = [{ dst: "", gateway: "192.168.1.1", table: "main", outLinkName: linkName, priority: 1024 }];
  return {
    ...{ name: `node-${number}`, address, role, configuration, talos, kubernetes, internalAddresses: [address] },
    network: { links, addresses: [{ address: `${address}/24`, linkName }], routes, operators: [] },
    image: { extensions: [], secureBoot: false, platform: "metal" },
    systemDisk: "/dev/nvme0n1",
  };
}

async function stackFileOf(nodes: NodeDetails[], vms: Open[] = [], peers = new Map()) {
  const file = await describeCluster(
    { stack: "home", files: { shared, clusters: {} }, id: 7 },
    locateNodes({ nodes, peers }, vms),
  );
  return { ...file, config: parse(file.text).config["orrery:cluster"] };
}

describe("the stack file of an import", function () {
  this.timeout(120_000);
  const document = (kind: string, name: string, rest: object) => ({ apiVersion: "v1alpha1", kind, name, ...rest });
  const route = { network: "10.9.0.0/16", gateway: "192.168.1.2" };

  it("has keys for bonds, VLANs and the VIP in both of Talos' forms, and leaves links with more to patches", async () => {
    const links = [
      port("eno1", 2, { masterIndex: 4 }),
      port("eno2", 3, { masterIndex: 4 }),
      port("bond0", 4, { kind: "bond", bondMaster: { mode: "802.3ad" } }),
      port("bond0.30", 5, { kind: "vlan", linkIndex: 4, vlan: { vlanID: 30 } }),
    ];
    const vlan = { vlanId: 30, addresses: ["192.168.1.11/24"], vip: { ip: "192.168.1.10" } };
    const forms = (more: (typeof route)[]) => {
      const routes = [{ network: "0.0.0.0/0", gateway: "192.168.1.1" }, ...more];
      const bond = { mode: "802.3ad", interfaces: ["eno1", "eno2"] };
      const older = {
        machine: { network: { interfaces: [{ interface: "bond0", bond, vlans: [{ ...vlan, routes }] }] } },
      };
      const newer = [
        document("BondConfig", "bond0", { links: ["eno1", "eno2"], bondMode: "802.3ad" }),
        document("VLANConfig", "bond0.30", {
          ...{ parent: "bond0", vlanID: 30, addresses: [{ address: "192.168.1.11/24" }] },
          routes: [
            { gateway: "192.168.1.1" },
            ...more.map(({ network, gateway }) => ({ destination: network, gateway })),
          ],
        }),
        document("Layer2VIPConfig", "192.168.1.10", { link: "bond0.30" }),
      ];
      return [[older], newer];
    };
    for (const patches of forms([])) {
      const { config, error } = await stackFileOf([nodeOf(11, "controlplane", patches, links)]);
      assert.equal(error?.message, undefined);
      assert.deepEqual([config.network.vip, config.network.endpoint], ["192.168.1.10", "https://k8s.example.net:6443"]);
      const [{ bond, vlanId, addresses, ownLinks }] = config.metal;
      assert.deepEqual(bond, { mode: "802.3ad", links: ["02:00:00:00:00:02", "02:00:00:00:00:03"] });
      assert.deepEqual([vlanId, addresses, ownLinks], [30, ["192.168.1.11"], undefined]);
      assert.deepEqual(config.kept.nodes["node-11"].patches, patches);
    }
    for (const patches of forms([route])) {
      const { config, error } = await stackFileOf([nodeOf(11, "controlplane", patches, links)]);
      assert.equal(error?.message, undefined);
      const [{ bond, ownLinks, patches: own }] = config.metal;
      assert.deepEqual([bond, ownLinks, own], [undefined, true, patches]);
    }
  });

  it("puts each setting in the widest place, keeps removed defaults, and has no secret", async () => {
    const common = [
      { cluster: { network: { cni: { name: "none" } } } },
      {
        machine: { files: [{ path: "/var/etc/a.conf", op: "create", permissions: 420, content: "LICENSE_KEY abc-1" }] },
      },
      document("ExtensionServiceConfig", "tailscale", { environment: ["TS_KEY=abc-2"] }),
      document("RegistryAuthConfig", "r.example.net", { auth: "abc-3" }),
    ];
    const exemptions = { name: "PodSecurity", configuration: { exemptions: { namespaces: ["rook"] } } };
    const label = { "node.kubernetes.io/exclude-from-external-load-balancers": { $patch: "delete" } };
    const ofRole = {
      machine: { nodeLabels: label },
      cluster: { proxy: { disabled: true }, apiServer: { admissionControl: [exemptions] } },
    };
    const own = { machine: { sysctls: { "vm.nr_hugepages": "1024" } } };
    const nodes = [
      ...[11, 12, 13].map((number) => nodeOf(number, "controlplane", [...common, ofRole])),
      nodeOf(21, "worker", [...common, own]),
      nodeOf(22, "worker", common),
    ].map((node) => ({ ...node, configuration: node.configuration.replace("0o644", "0644") }));
    nodes[4]?.network.operators.push({ operator: "dhcp4", linkName: "eno1" });
    const { config, text, secrets, error, warnings } = await stackFileOf(nodes);
    assert.equal(error?.message, undefined);
    assert.deepEqual([...secrets.values()], ["LICENSE_KEY abc-1", "TS_KEY=abc-2", "abc-3"]);
    assert.doesNotMatch(text, /abc-\d|LS0t/);
    assert.equal(config.network.vip, undefined);
    const [main, ...documents] = config.machine.patches;
    assert.deepEqual([main.cluster, main.machine.files[0].permissions], [common[0]?.cluster, 0o644]);
    assert.deepEqual(
      documents.map(({ kind }: Open) => kind),
      ["ExtensionServiceConfig", "RegistryAuthConfig"],
    );
    assert.deepEqual(config.machine.controlPlanePatches, [ofRole]);
    assert.deepEqual(
      config.metal.map(({ patches, dhcp }: Open) => patches ?? dhcp),
      [undefined, undefined, undefined, [own], true],
    );
    assert.deepEqual(warnings, ["node-22 has 192.168.1.22 from DHCP and must keep it: reserve it in the DHCP server"]);
  });

  it("describes a VM by the configuration that Proxmox VE returns, with the extensions that it runs", async () => {
    const vm = vmOf(
      { type: "qemu", vmid: 800, node: "pve02", name: "node-11" },
      {
        ...{
          cores: 4,
          memory: "current=6144",
          boot: "order=virtio0;ide2",
          ide2: "local:iso/talos.iso,media=cdrom,size=300M",
        },
        ...{
          scsi1: "tank:vm-800-disk-1,size=1T",
          scsi2: "tank:vm-9999-pvc-1,size=5G",
          virtio0: "local-lvm:vm-800-disk-0,size=20992M",
        },
        net0: "virtio=02:00:00:00:00:11,bridge=vmbr1,firewall=1,tag=30",
      },
    );
    const extraInfo =
      "customization: { systemExtensions: { officialExtensions: [siderolabs/qemu-guest-agent, siderolabs/zfs] } }";
    const image = {
      ...imageOf([{ name: "schematic", version: "1", extraInfo }]),
      secureBoot: false,
      platform: "nocloud",
    };
    const { config } = await stackFileOf([{ ...nodeOf(11, "controlplane", []), image }], [vm]);
    await assert.rejects(stackFileOf([nodeOf(11, "controlplane", [])], [vm]), /set platform to metal$/);
    await assert.rejects(stackFileOf([{ ...nodeOf(11, "controlplane", []), image }]), /import it as a VM/);
    const withGap = { ...vm, networks: { ...vm.networks, net2: { macAddress: "02:00:00:00:01:11", bridge: "vmbr2" } } };
    await assert.rejects(stackFileOf([{ ...nodeOf(11, "controlplane", []), image }], [withGap]), /has no net1, but a/);
    assert.deepEqual([config.network.bridge, config.network.vlanId], ["vmbr1", 30]);
    assert.deepEqual(config.overrides.homecp01, {
      ...{
        name: "node-11",
        imported: true,
        vmId: 800,
        macAddress: "02:00:00:00:00:11",
        host: "pve02",
        cores: 4,
        memoryMiB: 6144,
      },
      ...{ diskGiB: 20, dataDisksGiB: [1024], addresses: ["192.168.1.11"], extensions: ["siderolabs/zfs"] },
    });
  });

  it("does not leave the older one of two control planes to `up`", async () => {
    const older = { ...nodeOf(12, "controlplane", []), talos: "v1.13.2" };
    const { warnings } = await stackFileOf([nodeOf(11, "controlplane", []), older]);
    assert.match(warnings.join("\n"), /v1.13.2 runs on node-12.* first upgrade .* --nodes 192.168.1.12/);
  });

  it("refuses what it cannot describe", async () => {
    const [first, worker] = [nodeOf(11, "controlplane", []), nodeOf(21, "worker", [])];
    const refused = (nodes: NodeDetails[], message: RegExp, peers?: Map<string, string>) =>
      assert.rejects(stackFileOf(nodes, [], peers), message);
    await refused(
      [first, { ...worker, talos: "v1.14.99" }],
      /no release with the newest versions .* `talos: v1.14.99`/,
    );
    await refused([{ ...first, kubernetes: "1.31.1" }], /has no release with the versions .* `kubernetes: 1.31.1`/);
    await refused([first], /etcd on node-11 uses 10.0.0.1/, new Map([["node-11", "10.0.0.1"]]));
    const errorOf = async (node: NodeDetails) => (await stackFileOf([node])).error?.message ?? "";
    const mirrored = { machine: { kubelet: { image: `mirror.example.net/kubelet:v${kubernetes}` } } };
    assert.match(await errorOf(nodeOf(11, "controlplane", [mirrored])), /kubelet\.image: is the Kubernetes version/);
    const kernelArguments = ["siderolink.api=https://omni.example.net?jointoken=abc-1"];
    const withToken = await stackFileOf([{ ...first, image: { ...first.image, kernelArguments } }]);
    assert.match(withToken.error?.message ?? "", /kernelArguments: cannot contain the secret in siderolink\.api,/);
    assert.doesNotMatch(`${withToken.text} ${withToken.error?.message}`, /abc-1/);
  });
});
