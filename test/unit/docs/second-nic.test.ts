import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { interfacesPatch } from "../../../src/talos/config/network/node-network.ts";
import { clusterConfig, clusterFacts } from "../talos/fixtures.ts";

describe("the recipe for a second NIC", () => {
  it("gives only the workers a link with the documented addresses, without routes or DHCP", () => {
    const page = readFileSync(new URL("../../../docs/networks.md", import.meta.url), "utf8");
    const [, yaml = ""] = /## Add a second NIC.*?```yaml\n(.*?)```/s.exec(page) ?? [];
    const facts = clusterFacts(clusterConfig(parse(yaml)), "luna");
    const links = facts.nodes.flatMap((node) =>
      (interfacesPatch(facts, node).machine?.network?.interfaces ?? [])
        .slice(1)
        .flatMap(({ deviceSelector, ...link }) => (deviceSelector ? { node: node.name, ...link } : [])),
    );
    assert.deepEqual(
      links,
      [1, 2, 3].map((n) => ({ node: `lunawk0${n}`, addresses: [`10.50.0.2${n}/24`], mtu: 9000, dhcp: false })),
    );
  });
});
