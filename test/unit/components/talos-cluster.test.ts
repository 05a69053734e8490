import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../../src/model/facts.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { type MockedOutputs, type Registered, resolved, runMocked } from "../../support/mocks.ts";
import { stateOf } from "../../support/stored-state.ts";
import { wiredCluster } from "../../support/wired.ts";
import { clusterConfig, clusterFacts, home, shared } from "../talos/fixtures.ts";

const types = {
  cluster: "orrery:index:TalosCluster",
  vm: "proxmoxve:index/vmLegacy:VmLegacy",
  options: "proxmoxve:firewall/optionsLegacy:OptionsLegacy",
  rules: "proxmoxve:firewall/rulesLegacy:RulesLegacy",
  secrets: "talos:machine/secrets:Secrets",
  apply: "talos:machine/configurationApply:ConfigurationApply",
  bootstrap: "command:local:Command",
  kubeconfig: "talos:cluster/kubeconfig:Kubeconfig",
};

/** Pulumi's marker for secrets in its wire format. */
const secretKey = "4dabf18193072939515e22adb298388d";

class Anchor extends pulumi.CustomResource {
  constructor(name: string) {
    super("test:index:Anchor", name, {});
  }
}

/** Creates a cluster with mocks. With `deployed`, it is a preview. */
async function mocked(
  value: Record<string, unknown> = {},
  options: { firewall?: boolean; name?: string; deployed?: Deployed; outputs?: MockedOutputs } = {},
) {
  const config = options.name === "home" ? { ...home, release: "candidate" } : clusterConfig(value);
  const facts = clusterFacts(config, options.name ?? "sol");
  const hosts = Object.keys(shared.proxmox.hosts);
  const image = {
    schematic: "abc",
    installer: "registry.example.net/talos/installer:v1.11.5",
    fileIds: Object.fromEntries(hosts.map((host) => [host, `resources:iso/${host}.iso`])),
  };
  const metalInstallers = { "k8s-6": "registry.example.net/metal-installer:k8s-6" };
  const requests: Record<string, unknown>[] = [];
  const run = await runMocked(
    () => {
      const network = new Anchor("network");
      const securityGroup = options.firewall ? "cluster-101" : undefined;
      return wiredCluster(facts.name, {
        facts,
        config,
        shared,
        image,
        metalInstallers,
        securityGroup,
        network: [network],
        deployed: options.deployed,
      });
    },
    {
      [types.secrets]: () => ({
        state: { machineSecrets: { cluster: "machine-secret" }, clientConfiguration: { clientKey: "client-secret" } },
      }),
      [types.kubeconfig]: () => ({ state: { kubeconfigRaw: "kubeconfig-secret" } }),
      ...options.outputs,
    },
    "sol",
    {
      "talos:machine/getConfiguration:getConfiguration": (inputs) => {
        requests.push(inputs);
        return { ...inputs, machineConfiguration: `configuration-secret of ${inputs.machineType}` };
      },
      "talos:client/getConfiguration:getConfiguration": (inputs) => ({ ...inputs, talosConfig: "talosconfig-secret" }),
    },
    options.deployed !== undefined,
  );
  const of = (type: string) => run.resources.filter((resource) => resource.type === type);
  return { ...run, of, requests };
}

/** The default cluster, created once, because the tests only read it. */
let usual: ReturnType<typeof mocked> | undefined;
function usualCluster(): ReturnType<typeof mocked> {
  usual ??= mocked();
  return usual;
}

function named(resources: Registered[], name: string): Registered {
  const found = resources.find((resource) => resource.name === name);
  assert.ok(found, `no resource ${name}`);
  return found;
}

describe("TalosCluster", () => {
  it("has the properties `endpoint` and `nodes`", async () => {
    const { result: cluster } = await usualCluster();
    assert.equal(cluster.endpoint, "https://[fd00:101::10]:6443");
    assert.deepEqual(cluster.nodes[0], {
      name: "solcp01",
      role: "controlplane",
      host: "pve01",
      vmId: 101011,
      addresses: ["fd00:101::11", "10.101.0.11"],
    });
  });

  it("registers one tree of resources below the cluster", async () => {
    const { resources } = await usualCluster();
    const nodes = ["solcp01", "solcp02", "solcp03", "solwk01", "solwk02", "solwk03"];
    const tree = resources.filter(({ type }) => type.startsWith("test:") === false);
    assert.deepEqual(
      tree.map(({ type, name }) => `${type} ${name}`).sort(),
      [
        `${types.cluster} sol`,
        `${types.secrets} sol-secrets`,
        `${types.bootstrap} sol-bootstrap`,
        `${types.bootstrap} sol-upgrade`,
        `${types.kubeconfig} sol-kubeconfig`,
        ...nodes.map((name) => `${types.vm} ${name}`),
        ...nodes.map((name) => `${types.apply} ${name}`),
      ].sort(),
    );
    for (const { name, type, parent } of tree) assert.equal(parent, type === types.cluster ? "" : "sol", name);
  });

  // In the month before they expire, the provider 0.8.1 plans to renew them.
  it("previews with the current kubeconfig, because a renewed one is unknown", async () => {
    const current = { talosconfig: () => "current talosconfig", kubeconfig: () => "current kubeconfig" };
    const deployed: Deployed = {
      nodes: new Map(),
      clusterNames: ["sol"],
      hasSecrets: true,
      urns: [],
      resources: StoredResources.none,
      ...current,
    };
    const { result } = await mocked({}, { deployed });
    // A new control plane changes the talosconfig, which a preview must show.
    assert.equal(await resolved(result.talosconfig), "talosconfig-secret");
    assert.equal(await resolved(result.kubeconfig), "current kubeconfig");
  });

  it("configures new nodes together, and records all VMs as dependencies of control planes only", async () => {
    const { of } = await usualCluster();
    const names = of(types.vm).map(({ name }) => name);
    // Both a VM and its configuration have the node's name; "sol-secrets" comes from the inputs.
    for (const { name, dependsOn } of of(types.apply)) {
      assert.deepEqual(dependsOn, ["sol-secrets", ...(name.startsWith("solcp") ? names : [name])]);
    }
  });

  it("records the network as a dependency of bare-metal nodes, so that they are reset before it is deleted", async () => {
    const { of } = await mocked({}, { name: "home" });
    assert.deepEqual(named(of(types.apply), "k8s-6").dependsOn, ["home-secrets", "network"]);
  });

  it("configures no node before the slowest VM exists", async () => {
    const order: string[] = [];
    const outputs: MockedOutputs = {
      async [types.vm]({ name }) {
        if (name === "solwk03") await sleep(50);
        order.push("VM");
        return {};
      },
      [types.apply]() {
        order.push("configuration");
        return {};
      },
    };
    await mocked({}, { outputs });
    assert.deepEqual(order, [...Array(6).fill("VM"), ...Array(6).fill("configuration")]);
  });

  it("checks every change of a running node with the gate, removes nodes in order, and applies the configuration with the VM", async () => {
    const { of } = await usualCluster();
    for (const apply of of(types.apply)) {
      assert.deepEqual(apply.updateHooks, ["sol-upgraded", "sol-gate", "sol-healthy"]);
      assert.deepEqual(apply.deleteHooks, ["sol-leave"]);
      assert.equal(apply.deletedWith, apply.name);
      assert.equal(apply.inputs.applyMode, "auto");
      assert.equal(apply.inputs.onDestroy, undefined);
    }
  });

  it("bootstraps after all control planes, without waiting for workers, and without secrets in the arguments", async () => {
    const { of } = await usualCluster();
    const bootstrap = named(of(types.bootstrap), "sol-bootstrap");
    assert.deepEqual(
      bootstrap?.dependsOn.filter((name) => name.startsWith("solcp") || name.startsWith("solwk")),
      ["solcp01", "solcp02", "solcp03"],
    );
    assert.equal(bootstrap?.inputs.create, "node components/talos-cluster/lifecycle/bootstrap.ts");
    assert.equal(bootstrap?.inputs.update, "node components/talos-cluster/lifecycle/bootstrap.ts join");
    assert.deepEqual(named(of(types.kubeconfig), "sol-kubeconfig").dependsOn, ["sol-bootstrap", "sol-secrets"]);
  });

  it("marks all secrets as secret", async () => {
    const { resources, result } = await usualCluster();
    for (const { type, name, inputs } of resources) {
      assert.doesNotMatch(JSON.stringify(withoutSecrets(inputs)), /-secret/, `${type} ${name}`);
    }
    const [secrets] = resources.filter(({ type }) => type === types.secrets);
    assert.deepEqual(secrets?.additionalSecretOutputs, ["machineSecrets", "clientConfiguration"]);
    for (const output of [result.kubeconfig, result.talosconfig]) assert.equal(await pulumi.isSecret(output), true);
    assert.equal(await resolved(result.kubeconfig), "kubeconfig-secret");
    const cluster = resources.find(({ type }) => type === types.cluster);
    assert.deepEqual(cluster?.inputs, {});
  });

  it("protects the secrets if the stack file sets it", async () => {
    const protectedIn = ({ resources }: Awaited<ReturnType<typeof mocked>>) =>
      resources.filter(({ protect }) => protect).map(({ name }) => name);
    assert.deepEqual(protectedIn(await usualCluster()), []);
    assert.deepEqual(protectedIn(await mocked({ protect: true })), ["sol-secrets"]);
  });

  it("does not restart installed VMs to change their first addresses, because they would start with the old gateway", async () => {
    const ignored = async (state: object) => {
      const nodes = new Map([["solwk01", { vmId: 101_021, ...state }]]);
      const deployed = { nodes, clusterNames: ["sol"], hasSecrets: true, urns: [], resources: StoredResources.none };
      return named((await mocked({}, { deployed })).of(types.vm), "solwk01").ignoreChanges;
    };
    const installed = [
      "disks[0].speed",
      "disks[0].fileFormat",
      "efiDisk.fileFormat",
      "initialization.ipConfigs",
      "cdrom",
    ];
    assert.deepEqual(await ignored({ address: "fd00:101::21" }), installed);
    assert.deepEqual(await ignored({ address: "fd00:101::21", isEmptied: true }), [
      "disks[0].speed",
      "disks[0].fileFormat",
      "efiDisk.fileFormat",
      "cdrom",
    ]);
    assert.deepEqual(await ignored({}), ["disks[0].speed", "disks[0].fileFormat", "efiDisk.fileFormat"]);
  });

  it("makes VMs that boot from disk or ISO, wait for the network and restart when their hardware changes", async () => {
    const { of } = await mocked({
      purpose: "Production use",
      owner: "platform",
      overrides: {
        solwk01: {
          gpu: { mapping: "igpu", primary: true },
          pciDevices: ["hba"],
          usbDevices: ["zigbee"],
          networkDevices: [{ bridge: "vmbr1", vlanId: 20 }],
          dataDisksGiB: [10],
          watchdog: true,
        },
      },
    });
    const vm = named(of(types.vm), "solwk01");
    assert.deepEqual(vm.dependsOn, ["network", "sol-secrets"]);
    assert.deepEqual(vm.ignoreChanges, [
      "disks[0].speed",
      "disks[1].speed",
      "disks[0].fileFormat",
      "disks[1].fileFormat",
      "efiDisk.fileFormat",
      "cdrom",
    ]);
    assert.deepEqual(vm.updateHooks, ["sol-disks", "sol-disks-changed"]);
    assert.deepEqual(vm.inputs, {
      nodeName: "pve02",
      vmId: 101_021,
      name: "solwk01",
      description: "worker of pool wk of cluster sol (Production use); owner: platform",
      tags: ["platform", "production-use", "sol", "talos", "worker"],
      operatingSystem: { type: "l26" },
      machine: "q35",
      bios: "ovmf",
      efiDisk: { datastoreId: "rbd-vm", fileFormat: "raw", type: "4m", preEnrolledKeys: false },
      cpu: { cores: 4, type: "host" },
      memory: { dedicated: 8192 },
      agent: { enabled: true, waitForIp: { disabled: true } },
      scsiHardware: "virtio-scsi-pci",
      disks: [
        { interface: "scsi0", datastoreId: "rbd-vm", size: 64, fileFormat: "raw", discard: "on", ssd: true },
        { interface: "scsi1", datastoreId: "rbd-vm", size: 10, fileFormat: "raw", discard: "on", ssd: true },
      ],
      cdrom: { interface: "ide0", fileId: "resources:iso/pve02.iso" },
      initialization: {
        interface: "ide2",
        datastoreId: "rbd-vm",
        ipConfigs: [
          {
            ipv6: { address: "fd00:101::21/64", gateway: "fd00:101::fffe" },
            ipv4: { address: "10.101.0.21/24", gateway: "10.101.0.254" },
          },
        ],
      },
      bootOrders: ["scsi0", "ide0"],
      networkDevices: [
        { bridge: "vnet101", macAddress: "BC:24:11:10:10:21", mtu: 1450, firewall: false },
        { bridge: "vmbr1", macAddress: "02:24:01:10:10:21", mtu: 1500, firewall: false, vlanId: 20 },
      ],
      serialDevices: [{ device: "socket" }],
      hostpcis: [
        { device: "hostpci0", mapping: "igpu", pcie: true, xvga: true, rombar: true },
        { device: "hostpci1", mapping: "hba", pcie: true, rombar: true },
      ],
      usbs: [{ mapping: "zigbee" }],
      watchdog: { enabled: true, model: "i6300esb", action: "reset" },
      rebootAfterUpdate: true,
      migrate: true,
      stopOnDestroy: true,
      deleteUnreferencedDisksOnDestroy: false,
    });
  });

  it("does not restart an existing VM for the firmware of its PCI devices", async () => {
    const hostpcis = [{ device: "hostpci0", mapping: "hba", rombar: false }];
    const urn = `urn:pulumi:sol::orrery::orrery:index:TalosCluster$${types.vm}::solwk01`;
    const deployed = deployedIn(stateOf({ [urn]: { type: types.vm, outputs: { vmId: 101_021, hostpcis } } }));
    const { of } = await mocked({ overrides: { solwk01: { pciDevices: ["hba", "igpu"] } } }, { deployed });
    assert.deepEqual(named(of(types.vm), "solwk01").inputs.hostpcis, [
      { device: "hostpci0", mapping: "hba", pcie: true },
      { device: "hostpci1", mapping: "igpu", pcie: true, rombar: true },
    ]);
  });

  it("only filters traffic to the VMs if the firewall is enabled", async () => {
    assert.equal((await usualCluster()).of(types.options).length, 0);
    const { of } = await mocked({}, { firewall: true });
    assert.equal(of(types.options).length, 6);
    const rules = named(of(types.rules), "solcp01");
    assert.deepEqual(rules.inputs, {
      nodeName: "pve01",
      vmId: 101_011,
      rules: [{ securityGroup: "cluster-101", comment: "what may reach the nodes" }],
    });
    assert.equal(rules.deletedWith, "", "rules that outlive a failed deletion of the VM cannot be created again");
    const [device] = named(of(types.vm), "solcp01").inputs.networkDevices as { firewall: boolean }[];
    assert.equal(device?.firewall, true);
  });

  it("connects VMs to the cluster's VLAN", async () => {
    const { of } = await mocked({ network: { mode: "vlan" } });
    assert.deepEqual(named(of(types.vm), "solcp01").inputs.networkDevices, [
      { bridge: "vmbr0", macAddress: "BC:24:11:10:10:11", mtu: 1500, firewall: false, vlanId: 101 },
    ]);
  });

  it("creates a bare-metal cluster without Proxmox", async () => {
    const { resources, of, requests } = await mocked({}, { name: "home" });
    assert.deepEqual(
      resources.filter(({ type }) => type.startsWith("proxmoxve:")),
      [],
    );
    assert.equal(named(of(types.apply), "k8s-6").inputs.endpoint, "10.0.60.26");
    assert.equal(named(of(types.apply), "k8s-6").deletedWith, "");
    const installers = requests.flatMap(
      ({ configPatches }) => (configPatches as string[]).join("\n").match(/image: (\S+)/)?.[1] ?? [],
    );
    assert.equal(installers.filter((image) => image === "registry.example.net/metal-installer:k8s-6").length, 1);
  });

  it("generates each node's configuration once, for the release's versions", async () => {
    const { requests } = await usualCluster();
    assert.equal(requests.length, 6);
    for (const { talosVersion, kubernetesVersion, clusterEndpoint, docs, examples } of requests) {
      assert.deepEqual(
        [talosVersion, kubernetesVersion, clusterEndpoint],
        ["v1.11.5", "1.31.4", "https://[fd00:101::10]:6443"],
      );
      assert.deepEqual([docs, examples], [false, false]);
    }
  });
});

/** Returns a value without its secrets. */
function withoutSecrets(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutSecrets);
  if (typeof value !== "object" || value === null) return value;
  if (secretKey in value) return "hidden";
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withoutSecrets(item)]));
}
