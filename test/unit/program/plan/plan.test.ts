import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { readStackFiles, type SharedConfig } from "../../../../src/config/index.ts";
import type { SharedFacts } from "../../../../src/model/facts.ts";
import { planCluster, readSite } from "../../../../src/program/plan/plan.ts";
import { fleet, frr } from "../../../support/fleet.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { externalNetwork, sharedValue, testCluster, testShared } from "../../../support/site.ts";

type Clusters = Record<string, Record<string, unknown>>;

/** Returns the problems of the first cluster, without the path to its object. */
function problems(clusters: Clusters, shared: SharedConfig = testShared()): string[] {
  const parsed = Object.entries(clusters).map(([stack, value]) => [stack, testCluster(value, stack)]);
  const files = { shared, clusters: Object.fromEntries(parsed) };
  const [stack = ""] = Object.keys(clusters);
  const prefix = `Pulumi.${stack}.yaml: orrery:cluster.`;
  return problemLines(() => planCluster(stack, files)).map((line) => line.replace(prefix, ""));
}

const neighbour = {
  ...externalNetwork,
  vip: "192.168.1.20",
  podSubnets: ["172.18.0.0/16"],
  serviceSubnets: ["172.19.0.0/16"],
  loadBalancerRanges: ["192.168.1.224/27"],
};

const router = { host: "10.0.0.1", hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk" };

describe("planCluster", () => {
  it("plans the three clusters of the example", () => {
    const files = readStackFiles(fleet);
    const plans = Object.keys(files.clusters).map((stack) => planCluster(stack, files));
    assert.deepEqual(
      plans.map(({ facts }) => [facts.name, facts.releaseName, facts.nodes.length, facts.addresses.mode]),
      [
        ["luna", "stable", 6, "vlan"],
        ["sol", "stable", 6, "vlan"],
        ["terra", "stable", 6, "vlan"],
      ],
    );
    const [luna, sol] = plans;
    assert.deepEqual(luna?.facts.hosts, ["pve01", "pve02", "pve03"]);
    assert.deepEqual(
      sol?.facts.nodes.map(({ name, vm }) => [name, vm?.vmId]),
      [
        ["solcp01", 101011],
        ["solcp02", 101012],
        ["solcp03", 101013],
        ["solwk01", 101021],
        ["solwk02", 101022],
        ["solwk03", 101023],
      ],
    );
    assert.ok(sol?.addons.some(({ name }) => name === "cilium"));
  });

  it("plans the smallest cluster", () => {
    assert.deepEqual(problems({ luna: { id: 102 } }), []);
  });

  const collisions: { name: string; clusters: Clusters; shared?: Record<string, unknown>; says: string[] }[] = [
    {
      name: "an ID that is used",
      clusters: { sol: { id: 101 }, luna: { id: 101 }, terra: { id: 102 } },
      says: [
        "id: is also the ID of stack luna (found 101; change it in the file of the new cluster, for example to 103)",
      ],
    },
    {
      name: "a name that is used",
      clusters: { sol: { id: 101 }, luna: { id: 102, name: "sol" } },
      says: ['Pulumi.luna.yaml: orrery:cluster.name: is also the name of stack sol (found "sol")'],
    },
    {
      name: "a VLAN that is used",
      clusters: {
        sol: { id: 101, network: { mode: "vlan", vlanId: 102 } },
        luna: { id: 102, network: { mode: "vlan" } },
      },
      says: [
        "network.vlanId: is already used on bridge vmbr0 by stack luna (found 102, expected another VLAN ID or another bridge)",
      ],
    },
    {
      name: "the same VLAN on another bridge",
      clusters: {
        sol: { id: 101, network: { mode: "vlan", vlanId: 102, bridge: "vmbr1" } },
        luna: { id: 102, network: { mode: "vlan" } },
      },
      says: [],
    },
    {
      name: "ranges of another cluster",
      clusters: { sol: { id: 101, network: { ...externalNetwork, podSubnets: ["10.102.0.0/16"] } }, luna: { id: 102 } },
      says: [
        'network.podSubnets[0]: pods overlap nodes 10.102.0.0/24 of stack luna (found "10.102.0.0/16", expected ranges that no other stack uses)',
      ],
    },
    {
      name: "ranges of another cluster's file",
      clusters: {
        luna: { id: 102 },
        sol: { id: 101, network: { ...externalNetwork, serviceSubnets: ["10.102.128.0/20"] } },
      },
      says: [
        'id: pods overlap services 10.102.128.0/20 of stack sol (found "10.102.128.0/17", expected ranges that no other stack uses)',
      ],
    },
    {
      name: "addresses on the same existing network",
      clusters: { sol: { id: 101, network: externalNetwork }, luna: { id: 102, network: neighbour } },
      says: [
        'network.nodeSubnets: nodes overlap nodes 192.168.1.11/32 of stack luna (found "192.168.1.11/32", expected ranges that no other stack uses)',
      ],
    },
    {
      name: "an existing network, with other addresses",
      clusters: {
        sol: { id: 101, network: externalNetwork },
        luna: { id: 102, network: neighbour, controlPlanes: { suffixes: [14] }, workers: { wk: { firstSuffix: 41 } } },
      },
      says: [],
    },
    {
      name: "a peer that is another cluster's node",
      clusters: { sol: { id: 101, network: { mode: "sdn", bgp: { peerAsn: 4210102011 } } }, luna: { id: 102 } },
      says: [
        "network.bgp.peerAsn: is an ASN of stack luna (found 4210102011, expected the ASN of the hosts or of your router)",
      ],
    },
    {
      name: "a gateway of another address family",
      clusters: { sol: { id: 101, network: { ...externalNetwork, gateways: ["fd00::1"] } } },
      says: [
        'network.gateways: has an IPv6 entry (found ["fd00::1"], expected one entry for each address family of the node subnets: IPv4)',
      ],
    },
    {
      name: "the address of the Kubernetes API on a node",
      clusters: { sol: { id: 101, network: { ...externalNetwork, vip: "192.168.1.11" } } },
      says: [
        'network.vip: solcp01 has the address 192.168.1.11, which is the address of the Kubernetes API (found "192.168.1.11", expected each address once)',
      ],
    },
    {
      name: "a DNS server in the range of the pods",
      clusters: { sol: { id: 101, network: externalNetwork, machine: { dnsServers: ["172.16.0.53"] } } },
      says: ['network.podSubnets[0]: pods 172.16.0.0/16 contain the DNS server 172.16.0.53 (found "172.16.0.0/16")'],
    },
    {
      name: "BGP without a daemon",
      clusters: { sol: { id: 101, release: "quiet", network: { mode: "vlan", bgp: { peerAsn: 65_000 } } } },
      shared: {
        releases: {
          quiet: { talos: "v1.12.0", kubernetes: "1.32.10", cilium: "1.18.4", image: { source: "factory" } },
        },
      },
      says: [
        "network.bgp: has no effect, because the release has no BGP daemon (set bgpSpeaker in the release, or remove network.bgp)",
      ],
    },
    {
      name: "no workers, and control plane nodes that do not accept pods",
      clusters: { sol: { id: 101, workers: {}, machine: { scheduleOnControlPlanes: false } } },
      says: [
        "machine.scheduleOnControlPlanes: leaves no node for pods, because there are no workers (found false, expected true)",
      ],
    },
    {
      name: "no workers",
      clusters: { sol: { id: 101, workers: {} } },
      says: [],
    },
    {
      name: "the zone's own VNI",
      clusters: { sol: { id: 101 } },
      shared: { sdn: { vrfVni: 10101 } },
      says: ["id: its VNI 10101 is the VRF VNI of the SDN zone (found 101)"],
    },
    {
      name: "the zone's own ASN",
      clusters: { sol: { id: 101 } },
      shared: { sdn: { asn: 4220101500 } },
      says: ["id: its ASNs include 4220101500, the ASN of the SDN zone (found 101)"],
    },
    {
      name: "a host's address",
      clusters: { sol: { id: 101 } },
      shared: { proxmox: { ...(sharedValue().proxmox as object), hosts: { pve01: { addresses: ["10.101.0.200"] } } } },
      says: ["id: nodes 10.101.0.0/24 contain the address 10.101.0.200 of host pve01 (found 101)"],
    },
    {
      name: "a host on the external network of the nodes",
      clusters: { sol: { id: 101, network: externalNetwork } },
      shared: { proxmox: { ...(sharedValue().proxmox as object), hosts: { pve01: { addresses: ["192.168.1.5"] } } } },
      says: [],
    },
    {
      name: "an undescribed router",
      clusters: { sol: { id: 101, network: { mode: "vlan", router: "vyso01" } } },
      shared: { routers: { vyos01: router } },
      says: ['network.router: router does not exist (found "vyso01", expected vyos01; did you mean "vyos01"?)'],
    },
    {
      name: "a router if there is none",
      clusters: { sol: { id: 101, network: { mode: "vlan", router: "vyos01" } } },
      says: [
        'network.router: router does not exist (found "vyos01", expected none, because there is no router; configure it under routers in orrery:shared)',
      ],
    },
    {
      name: "a router with another ASN than the nodes expect",
      clusters: { sol: { id: 101, network: { mode: "vlan", router: "vyos01" } } },
      shared: { routers: { vyos01: { ...router, asn: 65000 } } },
      says: [
        "network.bgp.peerAsn: is not the ASN of vyos01 (found 4200001000, expected 65000, the router's own ASN in orrery:shared)",
      ],
    },
    {
      name: "a router without neighbors",
      clusters: { sol: { id: 101, network: { mode: "sdn", router: "vyos01" } } },
      shared: {
        routers: { vyos01: router },
        proxmox: { ...(sharedValue().proxmox as object), hosts: { pve01: {} } },
        sdn: { peers: ["10.255.0.1"] },
      },
      says: [
        'network.router: has no neighbors: the addresses of the Proxmox hosts are not configured (found "vyos01"; set proxmox.hosts.<host>.addresses in orrery:shared)',
      ],
    },
    {
      name: "a router in front of nodes without BGP",
      clusters: { sol: { id: 101, release: "quiet", network: { mode: "sdn", router: "vyos01" } } },
      shared: {
        routers: { vyos01: router },
        releases: {
          quiet: { talos: "v1.12.0", kubernetes: "1.32.10", cilium: "1.18.4", image: { source: "factory" } },
        },
      },
      says: [
        'network.router: has nothing to configure: the nodes of the release do not support BGP (found "vyos01"; choose a release with a BGP speaker, or remove the router)',
      ],
    },
    {
      name: "one VLAN twice on a router, with two ASNs",
      clusters: {
        sol: { id: 101, network: { mode: "vlan", router: "vyos01", vlanId: 102, bridge: "vmbr1" } },
        luna: { id: 102, network: { mode: "vlan", router: "vyos01", bgp: { peerAsn: 65000 } } },
      },
      shared: { routers: { vyos01: router } },
      says: [
        "network.vlanId: is already used on router vyos01 by stack luna (found 102, expected another VLAN ID or another router)",
        "network.bgp.peerAsn: cannot be the ASN of router vyos01 (found 4200001000, expected 65000, like stack luna for the same router)",
      ],
    },
    {
      name: "an unknown release",
      clusters: { sol: { id: 101, release: "stabel" } },
      says: ['release: release does not exist (found "stabel", expected stable; did you mean "stable"?)'],
    },
    {
      name: "load balancers in the range of nodes",
      clusters: {
        sol: {
          id: 101,
          workers: {},
          controlPlanes: { count: 1 },
          network: { ...externalNetwork, loadBalancerRanges: ["192.168.1.11/32"] },
        },
      },
      says: [
        'network.loadBalancerRanges: contains the address 192.168.1.11 of node solcp01 (found "192.168.1.11/32", expected addresses that no node uses)',
      ],
    },
    {
      name: "a node subnet that is too small for its suffixes",
      clusters: {
        sol: {
          id: 101,
          workers: { wk: { count: 1 } },
          controlPlanes: { count: 1 },
          network: { ...externalNetwork, nodeSubnets: ["192.168.1.0/28"] },
        },
      },
      says: ["network.nodeSubnets: solwk01 has no address in each of 192.168.1.0/28 (found 21)"],
    },
  ];
  for (const { name, clusters, shared, says } of collisions) {
    it(`${says.length > 0 ? "refuses" : "takes"} ${name}`, () => {
      assert.deepEqual(problems(clusters, testShared(shared)), says);
    });
  }

  it("reports the problems of all planners together", () => {
    const found = problems({
      sol: {
        id: 101,
        release: "stabel",
        network: { mode: "sdn", bgp: { peer: "fd00::1" } },
        controlPlanes: { count: 2 },
        addons: { cilum: true },
      },
      luna: { id: 101 },
    });
    const paths = found.map((line) => line.slice(0, line.indexOf(":")));
    assert.deepEqual(paths.toSorted(), ["addons.cilum", "controlPlanes", "id", "network.bgp.peer", "release"]);
  });

  it("rejects a URL if an add-on needs a host name", () => {
    const argocd = { settings: { host: "https://argocd.example.net" } };
    assert.deepEqual(
      problems({ sol: { addons: { argocd } } }).filter((line) => line.includes("host")),
      [
        'addons.argocd.settings.host: is not valid (found "https://argocd.example.net", expected a DNS name in lower case such as "example.net")',
      ],
    );
  });

  it("reports a missing stack file", () => {
    const files = { shared: testShared(), clusters: { luna: testCluster({ id: 102 }, "luna") } };
    assert.deepEqual(
      problemLines(() => planCluster("lune", files)),
      ['Pulumi.lune.yaml: cluster does not exist (found "lune", expected luna; did you mean "luna"?)'],
    );
  });

  it("uses the MTU of the deployed SDN zone instead of the file's", () => {
    const files = readStackFiles(frr);
    const published: SharedFacts = { releases: files.shared.releases, images: {}, sdn: { zone: "evpnz1", mtu: 1400 } };
    assert.equal(planCluster("luna", files).facts.addresses.mtu, 1450);
    assert.equal(planCluster("luna", files, { published }).facts.addresses.mtu, 1400);
  });

  it("uses the published releases, because only they have images", () => {
    const shared = testShared();
    const stable = shared.releases.stable;
    assert.ok(stable);
    const files = { shared, clusters: { sol: testCluster() } };
    const published: SharedFacts = { releases: { stable: { ...stable, kubernetes: "1.31.4" } }, images: {} };
    assert.equal(planCluster("sol", files, { published }).facts.release.kubernetes, "1.31.4");
    assert.deepEqual(
      problemLines(() => planCluster("sol", files, { published: { releases: {}, images: {} } })),
      [
        'Pulumi.sol.yaml: orrery:cluster.release: is not published yet (found "stable"; deploy the shared stack first: pulumi up -s shared; to see the whole upgrade now, run `npx orrery preview sol`)',
      ],
    );
  });
});

describe("readSite", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-site-"));
    write("shared", { "orrery:shared": sharedValue() });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(stack: string, config: Record<string, unknown>): void {
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), stringify({ config }));
  }

  it("accepts valid files", () => {
    write("luna", { "orrery:cluster": { id: 102, release: "stable" } });
    assert.deepEqual(Object.keys(readSite("luna", folder).clusters), ["luna"]);
  });

  it("reports the problems of other files, of the plan and of the environment in one message", () => {
    write("luna", { "orrery:cluster": { id: 102, release: "unstable" } });
    write("sol", { "orrery:cluster": { id: 101, release: "stable", ownr: "me" } });
    const found = problemLines(() => readSite("luna", folder, { PROXMOX_VE_ENDPOINT: "https://pve01:8006" }));
    assert.deepEqual(
      found.map((line) => line.split(" (")[0]),
      [
        "Pulumi.sol.yaml: orrery:cluster.ownr: unknown key",
        "Pulumi.luna.yaml: orrery:cluster.release: release does not exist",
        "PROXMOX_VE_API_TOKEN: environment variable is missing",
      ],
    );
  });

  it("validates the valid parts of a file with errors", () => {
    // The older of two files with the same ID is the original.
    write("sol", { "orrery:cluster": { id: 101, release: "stable" } });
    write("luna", {
      "orrery:cluster": {
        id: 101,
        release: "unstable",
        ownr: "me",
        protect: "no",
        workers: { wk: { count: 3, hst: "pve01", memoryMiB: 512 } },
      },
    });
    assert.deepEqual(
      problemLines(() => readSite("luna", folder)).map((line) => line.split(" (")[0]),
      [
        "Pulumi.luna.yaml: orrery:cluster.protect: must be true or false",
        "Pulumi.luna.yaml: orrery:cluster.workers.wk.hst: unknown key",
        "Pulumi.luna.yaml: orrery:cluster.ownr: unknown key",
        "Pulumi.luna.yaml: orrery:cluster.release: release does not exist",
        "Pulumi.luna.yaml: orrery:cluster.id: is also the ID of stack sol",
        "Pulumi.luna.yaml: orrery:cluster.workers.wk.memoryMiB: too little memory for the worker lunawk01: below Talos' minimum; this also affects lunawk02, lunawk03",
      ],
    );
  });

  it("never accepts a file with errors", () => {
    write("luna", { "orrery:cluster": { id: 102, release: "stable", ownr: "me" } });
    assert.throws(() => readSite("luna", folder), /ownr: unknown key/);
    write("luna", { "orrery:cluster": { id: 102, release: "stable", workers: { wk: { suffixes: ["x"] } } } });
    assert.throws(() => readSite("luna", folder), /suffixes\[0\]/);
  });
});
