import assert from "node:assert/strict";
import type { SharedConfig } from "../../../../src/config/index.ts";
import { routerConfiguration } from "../../../../src/features/router/resources/router.ts";
import { planAddresses } from "../../../../src/program/plan/network/addresses.ts";
import { evpnPeers, zoneWarnings } from "../../../../src/program/shared/evpn-routing.ts";
import { testCluster, testShared } from "../../../support/site.ts";

const hosts = { pve01: { addresses: ["fd00::1", "10.0.0.1"] }, pve02: { addresses: ["10.0.0.2", "fd00::2"] } };
const hostAddresses = Object.values(hosts).flatMap(({ addresses }) => addresses);

function siteWith(settings: Partial<SharedConfig["sdn"]> = {}): SharedConfig {
  const shared = testShared();
  const sdn = { ...shared.sdn, exitNodes: ["pve01", "pve02"], primaryExitNode: "pve01", ...settings };
  return { ...shared, sdn, proxmox: { ...shared.proxmox, hosts } } as SharedConfig;
}

function textsOf(site: SharedConfig, hasBgp = true) {
  const { plan } = planAddresses(testCluster({ id: 103, network: { mode: "sdn" } }, "terra"), site, "terra");
  const addresses = hasBgp ? plan : { ...plan, bgp: undefined };
  return routerConfiguration({ addresses, nodes: [], zone: "evpnz1", site, hostAddresses });
}

describe("routing in an EVPN zone", () => {
  it("has one peer address for each host, in the family of the deployed ones", () => {
    assert.deepEqual(evpnPeers(siteWith()), ["10.0.0.1", "10.0.0.2"]);
    assert.deepEqual(evpnPeers(siteWith(), ["fd00::1"]), ["fd00::1", "fd00::2"]);
  });

  it("keeps several deployed addresses of a host, and warns until sdn.peers is set", () => {
    assert.deepEqual(evpnPeers(siteWith(), hostAddresses.toSorted()), hostAddresses);
    assert.match(zoneWarnings(siteWith(), hostAddresses).join(), /several peer addresses of pve01, pve02, /);
    const site = siteWith({ peers: ["10.0.0.1", "10.0.0.2"] });
    assert.deepEqual(zoneWarnings(site, evpnPeers(site, hostAddresses)), []);
  });

  it("makes the router prefer the primary exit node", () => {
    assert.deepEqual(textsOf(siteWith()).vyos.match(/neighbor .* (weight|route-map) .*|set ip-next-hop .*/g), [
      "neighbor fd00::1 address-family ipv6-unicast weight '100'",
      "neighbor 10.0.0.1 address-family ipv4-unicast weight '100'",
      "set ip-next-hop 'peer-address'",
      "neighbor 10.0.0.1 address-family ipv4-unicast route-map import 'CLUSTERS-NEXT-HOP-PEER'",
    ]);
    assert.equal(
      textsOf(siteWith({ exitNodes: ["pve01"], primaryExitNode: undefined })).vyos,
      textsOf(siteWith()).vyos,
    );
  });

  for (const hasBgp of [true, false]) {
    it(`prepares exit nodes and keeps the zone's own route target, ${hasBgp ? "with" : "without"} BGP`, () => {
      const scriptOf = (routeTargetImport?: string) => textsOf(siteWith({ routeTargetImport }), hasBgp).hosts ?? "";
      assert.match(scriptOf("65000:1"), /vrf vrf_evpnz1\n address-family l2vpn evpn\n {2}route-target import auto\n/);
      assert.doesNotMatch(scriptOf(), /route-target/);
      assert.match(scriptOf(), /if-up.d\/orrery-evpnz1/);
      assert.equal(scriptOf().includes("address fe80::255:ffff/64"), hasBgp);
    });
  }
});
