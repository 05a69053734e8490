import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { DeployedNode } from "../../../../src/model/facts.ts";
import { apiServerPatch } from "../../../../src/talos/config/control-plane.ts";
import { interfacesPatch, resolverOf } from "../../../../src/talos/config/network/node-network.ts";
import { clusterConfig, clusterFacts, home, shared } from "../fixtures.ts";
import { patchesOf } from "./node-patches.ts";

describe("machine configuration", () => {
  for (const [cluster, name] of [
    ["sol", "solcp01"],
    ["sol", "solwk01"],
    ["terra", "terracp01"],
    ["ceres", "cereswk01"],
    ["home", "k8s-6"],
  ] as const) {
    it(`matches the reviewed patches of ${name}`, () => {
      const found = patchesOf(cluster).find(({ node }) => node.name === name);
      const text = found?.patches.join("---\n") ?? "";
      const file = join(import.meta.dirname, "golden", `${name}.yaml`);
      // Set GOLDEN=write to accept a change, and review the diff.
      if (process.env.GOLDEN === "write") writeFileSync(file, text);
      assert.equal(text, readFileSync(file, "utf8"));
    });
  }

  it("has the addresses of additional network devices, and never uses DHCP for some of them", () => {
    const networkDevices = [{ bridge: "vmbr1", subnets: ["10.20.0.0/24"] }, { bridge: "vmbr2" }];
    const facts = clusterFacts(clusterConfig({ workers: { wk: { count: 1, networkDevices } } }), "sol");
    const [, ...links] = facts.nodes.flatMap((node) =>
      node.name === "solwk01" ? (interfacesPatch(facts, node).machine?.network?.interfaces ?? []) : [],
    );
    assert.deepEqual(links.slice(0, 2), [
      {
        deviceSelector: { hardwareAddr: "02:24:01:10:10:21", physical: true },
        addresses: ["10.20.0.21/24"],
        mtu: 1500,
        dhcp: false,
      },
      { deviceSelector: { hardwareAddr: "02:24:02:10:10:21", physical: true }, addresses: [], mtu: 1500, dhcp: false },
    ]);
  });

  it("prefers another IPv4 gateway to the one that Talos reads from the cloud-init drive of an installed VM", () => {
    const facts = clusterFacts(clusterConfig({}), "sol");
    const [node] = facts.nodes;
    assert.ok(node);
    const metrics = (before?: DeployedNode) =>
      interfacesPatch(facts, node, before).machine?.network?.interfaces?.[0]?.routes?.map(({ metric }) => metric);
    const installed = { address: "fd00:101::11", bootGateway: "10.101.0.253" };
    assert.deepEqual(metrics(installed), [undefined, 512]);
    const same = [{ ...installed, bootGateway: "10.101.0.254" }, { ...installed, isEmptied: true }, undefined];
    for (const before of same) assert.deepEqual(metrics(before), [undefined, undefined]);
  });

  it("has the shared name servers that the cluster can reach, and always its own", () => {
    const { dnsServers: _, ...machine } = home.machine;
    const facts = clusterFacts({ ...home, release: "candidate" }, "home");
    const nameservers = (changes: object, servers = shared.dns.servers) => {
      const config = { ...home, machine: { ...machine, ...changes } };
      const context = { facts, config, shared: { ...shared, dns: { servers, searchDomains: [] } }, requirements: [] };
      return resolverOf(context).nameservers;
    };
    assert.deepEqual(nameservers({}), ["1.1.1.1"]);
    assert.deepEqual(nameservers({}, ["fd00::53"]), ["fd00::53"]);
    assert.deepEqual(nameservers({ dnsServers: ["fd00::53", "10.0.0.53"] }), ["fd00::53", "10.0.0.53"]);
  });

  const prefixes: [configured: Record<string, string>, told: Record<string, string>][] = [
    [{}, {}],
    [
      { usernamePrefix: "people:", groupsPrefix: "oidc:" },
      { "oidc-username-prefix": "people:", "oidc-groups-prefix": "oidc:" },
    ],
  ];
  for (const [configured, told] of prefixes) {
    it(`configures an OpenID Connect issuer in the API server, with ${Object.keys(told).length} prefixes`, () => {
      const oidc = { issuerUrl: "https://id.example.net", clientId: "kubernetes", ...configured };
      const config = clusterConfig({ machine: { oidc } });
      const patch = apiServerPatch({ facts: clusterFacts(config, "sol"), config, shared, requirements: [] });
      assert.deepEqual(patch.cluster?.apiServer, {
        extraArgs: {
          "enable-aggregator-routing": "true",
          "oidc-client-id": "kubernetes",
          "oidc-groups-claim": "groups",
          "oidc-issuer-url": "https://id.example.net",
          "oidc-username-claim": "email",
          ...told,
        },
      });
    });
  }

  it("applies patches of the node after those of its role and cluster", () => {
    const order = patchesOf("ceres")[0]
      ?.patches.slice(-3)
      .map((text) => Object.keys(parse(text)).join());
    assert.deepEqual(order, ["apiVersion,kind,name,url", "cluster", "machine"]);
  });
});
