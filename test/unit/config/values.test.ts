import assert from "node:assert/strict";
import { parseCluster, parseShared } from "../../support/parse.ts";
import { problemLines } from "../../support/problem-lines.ts";
import { sharedValue } from "../../support/site.ts";

const label = 'up to 63 letters, digits, "-", "_" and "."';
const labelKey = `${label}, after an optional domain such as "example.net/"`;
const dnsName = 'a DNS name in lower case such as "example.net"';
const server = "a DNS name or an IP address, without scheme and port";
const cpuType =
  "host, x86-64-v2-AES, or another CPU type of the Proxmox provider with x86-64-v2 or newer, which Talos needs";
const metal = { role: "worker", suffix: 41, installDisk: "/dev/sda" };
const policy = { apiVersion: "audit.k8s.io/v1", kind: "Policy" };

// Values that a schema could accept, but that Proxmox VE, Talos or Kubernetes reject later.
const cluster: [value: Record<string, unknown>, says: string][] = [
  [{ domain: "https://example.net" }, `domain: is not valid (found "https://example.net", expected ${dnsName})`],
  [
    { domain: "cluster.local" },
    'domain: is not valid (found "cluster.local", expected another domain than cluster.local, which the pods use)',
  ],
  [{ domain: "*.example.net" }, `domain: is not valid (found "*.example.net", expected ${dnsName})`],
  [{ nodes: { cpuType: "kvm64" } }, `nodes.cpuType: is not valid (found "kvm64", expected ${cpuType})`],
  // The provider v0.112.0 rejects CPU types that Proxmox VE has.
  [{ nodes: { cpuType: "GraniteRapids" } }, `nodes.cpuType: is not valid (found "GraniteRapids", expected ${cpuType})`],
  [{ nodes: { cpuType: "Host" } }, `nodes.cpuType: is not valid (found "Host", expected ${cpuType})`],
  [{ nodes: { labels: { a: "b c" } } }, `nodes.labels.a: is not valid (found "b c", expected ${label})`],
  [
    { nodes: { labels: { "a b": "c" } } },
    `nodes.labels["a b"]: is not a valid name here (found "a b", expected ${labelKey})`,
  ],
  [{ labels: { a: "x/y" } }, `labels.a: is not valid (found "x/y", expected ${label})`],
  [
    { nodes: { taints: [{ key: "gpu", value: "a b", effect: "NoSchedule" }] } },
    `nodes.taints[0].value: is not valid (found "a b", expected ${label})`,
  ],
  [
    { nodes: { sysctls: { "vm.max_map_count=1": "1" } } },
    'nodes.sysctls["vm.max_map_count=1"]: is not a valid name here (found "vm.max_map_count=1", expected a kernel parameter such as "vm.max_map_count")',
  ],
  [
    { overrides: { lunawk01: { addresses: ["10.102.0.21", "10.102.0.22"] } } },
    'overrides.lunawk01.addresses: is not valid (found ["10.102.0.21","10.102.0.22"], expected one address per family)',
  ],
  [{ nodes: { memoryMiB: 8_589_934_592 } }, "nodes.memoryMiB: is too large (found 8589934592, expected 1 to 4194304)"],
  [{ nodes: { diskGiB: 40_960 } }, "nodes.diskGiB: is too large (found 40960, expected 1 to 9999)"],
  [
    { nodes: { userVolumes: [{ name: "data", diskMatch: "/dev/sdb", minSizeGiB: 10 }] } },
    `nodes.userVolumes[0].diskMatch: is not valid (found "/dev/sdb", expected an expression such as disk.serial == 'S64DNX0R')`,
  ],
  [
    { machine: { dnsServers: ["127.0.0.53"] } },
    'machine.dnsServers[0]: is not valid (found "127.0.0.53", expected the address of a DNS server that all nodes can reach)',
  ],
  [{ workers: { wk: { count: 1e9 } } }, "workers.wk.count: is too large (found 1000000000, expected 0 to 233)"],
  [
    { nodes: { userVolumes: [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, maxSizeGiB: 5 }] } },
    "nodes.userVolumes[0].maxSizeGiB: is not valid (found 5, expected minSizeGiB or more)",
  ],
  [
    { network: { mode: "vlan", bridge: "vmbr0.103" } },
    'network.bridge: is not valid (found "vmbr0.103", expected a bridge such as "vmbr0", without VLAN)',
  ],
  [
    { metal: [{ ...metal, installDisk: {} }] },
    "metal[0].installDisk: is not valid (found {}, expected at least one property of the disk)",
  ],
  [
    { metal: [{ ...metal, installDisk: { size: "=> 100GB" } }] },
    'metal[0].installDisk.size: is not valid (found "=> 100GB", expected a size such as ">= 100GB")',
  ],
  [
    { metal: [{ ...metal, extensions: ["intel/ucode"] }] },
    'metal[0].extensions[0]: is not valid (found "intel/ucode", expected an official extension such as "siderolabs/crun")',
  ],
  [
    { machine: { ntpServers: ["https://time.example.net"] } },
    `machine.ntpServers[0]: is not valid (found "https://time.example.net", expected ${server}, or a PTP device such as "/dev/ptp0")`,
  ],
  [
    { machine: { certificateNames: ["kube.example.net:6443"] } },
    `machine.certificateNames[0]: is not valid (found "kube.example.net:6443", expected ${server})`,
  ],
  [
    { machine: { registryMirrors: { "https://docker.io": ["https://mirror.example.net"] } } },
    'machine.registryMirrors["https://docker.io"]: is not a valid name here (found "https://docker.io", expected a registry such as "docker.io", without scheme and path)',
  ],
  [
    { machine: { auditPolicy: { ...policy, rules: [{ level: "metadata" }] } } },
    'machine.auditPolicy.rules[0].level: is not valid (found "metadata", expected None, Metadata, Request or RequestResponse; did you mean "Metadata"?)',
  ],
  [
    { downstream: { clusters: { dev: { id: 1, memoryMiB: 8193 } } } },
    "downstream.clusters.dev.memoryMiB: is not valid (found 8193, expected a multiple of 8)",
  ],
  [
    { downstream: { kubeRoute: "Ingress" } },
    'downstream.kubeRoute: is not valid (found "Ingress", expected ingress, none, or a Gateway as namespace/name)',
  ],
];

const proxmox = sharedValue().proxmox as Record<string, unknown>;
const shared: [value: Record<string, unknown>, says: string][] = [
  [
    { proxmox: { ...proxmox, hosts: { "pve01.example.net": {} } }, sdn: undefined },
    'proxmox.hosts["pve01.example.net"]: is not a valid name here (found "pve01.example.net", expected the short name of a host such as "pve01", without domain)',
  ],
  [
    { proxmox: { ...proxmox, hosts: { pve01: { addresses: ["10.0.0.1"] }, pve02: { addresses: ["10.0.0.1"] } } } },
    'proxmox.hosts.pve02.addresses[0]: is already the address of pve01 (found "10.0.0.1")',
  ],
  [
    { proxmox: { ...proxmox, endpoint: "https://pve01:8006/api2/json" } },
    'proxmox.endpoint: is not valid (found "https://pve01:8006/api2/json", expected a URL with https:// and without path such as "https://pve01.example.net:8006")',
  ],
  [
    { sdn: { routeTargetImport: "65000:1,65000:2" } },
    'sdn.routeTargetImport: is not valid (found "65000:1,65000:2", expected a route target such as "65000:1")',
  ],
  [
    { firewall: { managementRanges: ["10.0.0.5/24"] } },
    'firewall.managementRanges[0]: is not valid (found "10.0.0.5/24", expected the subnet instead of an address in it: "10.0.0.0/24")',
  ],
  [
    { firewall: { managementRanges: ["fd00::5/64"] } },
    'firewall.managementRanges[0]: is not valid (found "fd00::5/64", expected the subnet instead of an address in it: "fd00::/64")',
  ],
  [
    {
      proxmox: { ...proxmox, hosts: { pve01: { addresses: ["10.0.0.1"] } } },
      firewall: { enabled: true, inputPolicy: "DROP" },
    },
    "firewall.managementRanges: is required with inputPolicy DROP: hosts refuse connections from other networks (expected the ranges from which you and Pulumi reach the hosts)",
  ],
  [
    {
      proxmox: { ...proxmox, hosts: { pve01: { addresses: ["10.0.0.1"] }, pve02: {} } },
      firewall: { enabled: true, inputPolicy: "DROP", managementRanges: ["10.0.0.0/24"] },
    },
    "proxmox.hosts.pve02.addresses: is required with inputPolicy DROP: other hosts would reject its traffic for Ceph and the SDN (expected all addresses that it uses for other hosts)",
  ],
  [
    { proxmox: { ...proxmox, hosts: { pve01: {} } } },
    "sdn.peers: is empty, because no host has addresses (add the addresses of all hosts: proxmox.hosts.<host>.addresses)",
  ],
  [
    { ipv6GlobalPrefixes: ["fd00:1::/48"] },
    'ipv6GlobalPrefixes[0]: is not valid (found "fd00:1::/48", expected a global IPv6 range such as "2001:db8:1200::/48")',
  ],
];

describe("values that would fail later", () => {
  for (const [value, says] of cluster) {
    it(says, () => {
      const parse = () => parseCluster({ id: 102, release: "stable", ...value }, "Pulumi.luna.yaml", "luna");
      assert.deepEqual(problemLines(parse), [`Pulumi.luna.yaml: orrery:cluster.${says}`]);
    });
  }
  for (const [value, says] of shared) {
    it(says, () => {
      const parse = () => parseShared(sharedValue(value), "Pulumi.shared.yaml");
      assert.deepEqual(problemLines(parse), [`Pulumi.shared.yaml: orrery:shared.${says}`]);
    });
  }
});
