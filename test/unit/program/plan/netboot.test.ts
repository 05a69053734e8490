import assert from "node:assert/strict";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { netbootStackProblems } from "../../../../src/config/netboot.ts";
import { describe as line } from "../../../../src/config/problems.ts";
import { controlPlane, metalCluster, planNetboot, withTinkerbell, worker } from "../../../support/netboot.ts";

const home = (dhcp, machine = {}, changes = {}) =>
  metalCluster("home", 1, [controlPlane, { ...worker, netboot: "home", ...machine }], {
    ...withTinkerbell(dhcp),
    ...changes,
  });
const portOf = ({ hardware: [first] }) => first.spec.interfaces[0];
const urlOf = (planned) => /^chain --autofree (\S+)/m.exec(portOf(planned).netboot.ipxe.contents)?.[1];

describe("machines that Tinkerbell boots", () => {
  it("adds nothing without netboot, and no Workflow or user data with it", () => {
    const objectsOf = (cluster) =>
      planNetboot("home", { home: cluster }).plan?.addons.find(({ name }) => name === "tinkerbell")?.objects ?? [];
    const [without, withOne] = [objectsOf(home("proxy", { netboot: undefined })), objectsOf(home("proxy"))];
    assert.deepEqual(withOne.slice(0, -1), without);
    assert.deepEqual(
      withOne.map(({ kind }) => kind),
      ["Service", "Service", "Hardware"],
    );
    assert.deepEqual(Object.keys(withOne[2]?.spec ?? {}), ["interfaces"]);
  });

  it("leases the node's address only in mode reservation", () => {
    const dhcp = (mode) => portOf(planNetboot("home", { home: home(mode) }) as never).dhcp;
    assert.deepEqual(dhcp("proxy"), { mac: worker.macAddress });
    assert.deepEqual(dhcp("auto-proxy"), { mac: worker.macAddress });
    assert.deepEqual(dhcp("reservation"), {
      mac: worker.macAddress,
      ip: { address: "192.168.1.21", netmask: "255.255.255.0", gateway: "192.168.1.1", family: 4 },
      name_servers: ["192.168.1.1"],
      lease_time: 86_400,
    });
  });

  it("boots the machines of another stack with the schematic and version that this stack installs", () => {
    const macAddress = "a0:36:9f:00:02:11";
    const machine = { ...controlPlane, macAddress, netboot: "home", extensions: ["siderolabs/realtek-firmware"] };
    const clusters = { home: home("reservation", { netboot: undefined }), edge: metalCluster("edge", 2, [machine]) };
    const [server, { plan, problems }] = [planNetboot("home", clusters), planNetboot("edge", clusters)];
    assert.deepEqual([...server.problems, ...problems], []);
    assert.equal(server.hardware[0]?.metadata.name, "edgecp01.edge");
    assert.equal(portOf(server as never).dhcp.ip.gateway, "192.168.2.1");
    assert.ok(plan?.facts.nodes[0]);
    const [, schematic] = /installer\/(\w+):/.exec(installerOf(plan.facts.release, plan.facts.nodes[0])) ?? [];
    assert.equal(urlOf(server), `https://pxe.factory.talos.dev/pxe/${schematic}/v1.12.0/metal-\${arch}`);
  });

  it("uses an own Image Factory", () => {
    const image = { source: "factory", url: "https://factory.example.net:8443/" };
    const planned = planNetboot("home", { home: home("proxy") }, { image });
    assert.match(urlOf(planned) ?? "", /^https:\/\/factory\.example\.net:8443\/pxe\/\w{64}\//);
  });

  const imager = { image: { source: "imager", repository: "registry.example.net/talos" } };
  const overlay = { name: "rpi_generic", image: "siderolabs/sbc-raspberrypi" };
  const refusals: [string, ReturnType<typeof home>, object?][] = [
    ["needs the MAC address of the port that boots", home("proxy", { macAddress: undefined })],
    ['needs an Image Factory, but the imager builds the images of release "stable"', home("proxy"), imager],
    ["is not available with Secure Boot: Tinkerbell's iPXE is not signed", home("proxy", { secureBoot: true })],
    ["is not available for a board with an overlay", home("proxy", { overlay })],
    ["has no Tinkerbell", home("proxy", {}, { addons: {} })],
    [
      "cannot be the machine's own stack, because control plane nodes are installed before Tinkerbell",
      home("proxy", { role: "controlplane", suffix: 12 }),
    ],
    [
      "leaves no node for Tinkerbell, because all nodes that accept pods wait for it",
      home("proxy", {}, { machine: {} }),
    ],
    ["would lease an address of VLAN 30 to the firmware, which boots untagged", home("reservation", { vlanId: 30 })],
    ["would make the running node depend on Tinkerbell's leases", home("reservation", { dhcp: true })],
    [
      "leases 192.168.1.21 to the machine, not 192.168.1.99",
      home("reservation", { maintenanceAddress: "192.168.1.99" }),
    ],
    [
      "needs an IPv4 DNS server, with which the machine finds the Image Factory",
      home("reservation", {}, { machine: { scheduleOnControlPlanes: true, dnsServers: ["fd00::53"] } }),
    ],
  ];
  for (const [message, cluster, release] of refusals) {
    it(`refuses a machine: netboot ${message}`, () => {
      const found = planNetboot("home", { home: cluster }, release).problems.filter(({ path }) => /netboot/.test(path));
      assert.deepEqual(
        found.map(({ path, message }) => [path, message]),
        [["orrery:cluster.metal[1].netboot", message]],
      );
    });
  }

  it("accepts VLANs, leases and another first address with another DHCP server", () => {
    const machine = { vlanId: 30, dhcp: true, maintenanceAddress: "192.168.9.9" };
    assert.deepEqual(planNetboot("home", { home: home("proxy", machine) }).problems, []);
  });

  it("refuses an unknown stack, and stacks that boot each other", () => {
    const by = (netboot) => metalCluster("edge", 2, [{ ...controlPlane, netboot }]);
    assert.deepEqual(netbootStackProblems("edge", { edge: by("home"), home: by("home") }), []);
    assert.match(
      line(netbootStackProblems("edge", { edge: by("hmoe"), home: by("home") })[0] as never),
      /"hmoe".*home/,
    );
    assert.deepEqual(netbootStackProblems("edge", { edge: by("home"), home: by("sol"), sol: by("edge") }).map(line), [
      'metal[0].netboot: needs stack edge to boot its own machines, so neither can be installed first (found "home"; remove netboot from one of them)',
    ]);
  });
});
