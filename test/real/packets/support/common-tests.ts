/** Tests for every network. They depend on their order, and leave the firewall enabled. */
import assert from "node:assert/strict";
import { administrator, type DataCenter, hostAddresses, visitor } from "./data-center.ts";
import { ports } from "./guest.ts";
import type { Node } from "./node.ts";
import { allowed, assertClosed, assertOpen, filtered, type Path, pathsOf, ping } from "./paths.ts";

export function itCarriesPackets(center: () => DataCenter, mtu: number, inputPolicy: "ACCEPT" | "DROP"): void {
  for (const [title, paths] of Object.entries(allowed)) {
    it(`connects ${title}`, () => assertOpen(pathsOf(center(), paths)));
  }

  it("isolates nothing without the firewall", () => assertOpen(pathsOf(center(), ...Object.values(filtered))));

  describe(`with the firewall and the input policy ${inputPolicy}`, () => {
    before(() => center().enableFirewall(inputPolicy));

    it("keeps all allowed connections", () => assertOpen(pathsOf(center(), ...Object.values(allowed)), 2));

    for (const [title, paths] of Object.entries(filtered)) {
      it(`drops connections ${title}`, () => assertClosed(pathsOf(center(), paths)));
    }

    it("applies the policy to the hosts, except for the management ranges", async () => {
      const { outside: from, hosts } = center();
      const to = hosts[0]?.machine ?? assert.fail();
      const path = { from, to, addresses: hostAddresses.pve01, port: ports.ssh };
      await assertOpen([{ ...path, sources: administrator }], 0);
      await (inputPolicy === "DROP" ? assertClosed : assertOpen)([{ ...path, sources: visitor }]);
    });

    it(`passes packets of ${mtu} bytes within and between clusters, and no larger ones`, async () => {
      const { luna, terra } = center().nodes;
      for (const family of ["ipv4", "ipv6"] as const) {
        for (const to of [luna[1], terra[1]]) await ping(luna[0], to, family, mtu);
        await assert.rejects(ping(luna[0], luna[1], family, mtu + 1), /message too long/i);
      }
    });

    it("loses these packets if the switch passes less than 1500 bytes", async () => {
      const { router, nodes } = center();
      await router.ip("link set pve02 mtu 1490");
      try {
        await ping(...nodes.luna, "ipv4", mtu - 20);
        await assert.rejects(ping(...nodes.luna, "ipv4", mtu), /100% packet loss/);
      } finally {
        await router.ip("link set pve02 mtu 1500");
      }
    });

    it("lets the VIP of each family move to the other host and back", async () => {
      const toVip = (owner: Node, peer: Node): Path[] => {
        const path = { to: owner.machine, addresses: [owner.cluster.facts.addresses.vip], port: ports.kubernetes };
        return [
          { ...path, from: peer.machine },
          { ...path, from: center().outside, sources: administrator },
        ];
      };
      for (const [first, second] of Object.values(center().nodes)) {
        await assertOpen(toVip(first, second));
        // More retries would allow the neighbors' entries to expire, even if the announcement was dropped.
        await second.takeVip(first);
        await assertOpen(toVip(second, first), 1);
        await first.takeVip(second);
        await assertOpen(toVip(first, second), 1);
      }
    });
  });
}
