/** Edits the gateway of a site that version 1.7 has stored, whose state only has the listeners themselves. */
import assert from "node:assert/strict";
import type { Listener } from "../../../src/addons/gateway-listeners.ts";
import { byHand } from "../support/by-hand.ts";
import { silent } from "../support/site.ts";
import { storedSite } from "../support/stored-site.ts";

describe("a gateway that version 1.7 has deployed", function () {
  this.timeout(900_000);
  const { site } = storedSite("69989fd8");
  const setGateway = (gateway: object) =>
    site.edit("sol", (config) =>
      Object.assign(config.addons as object, { "envoy-gateway": { settings: { gateway } } }),
    );
  const inserted = {
    hostnames: ["blog.example.org", "*.sol.example.net"],
    passthrough: ["db.example.org", "*.example.net"],
  };
  const listenerNames = {
    "blog.example.org": "https-2",
    "*.sol.example.net": "https",
    "db.example.org": "tls-2",
    "*.example.net": "tls",
  };

  it("keeps the names of its listeners if hostnames are inserted", async () => {
    setGateway(inserted);
    const { sol } = await site.succeed("up sol --only", silent, true);
    assert.match(JSON.stringify(sol?.warnings), /its listeners keep their deployed names/);
    await byHand(site, "sol", ({ api }) => {
      const [gateway = assert.fail()] = api.all("gateways.gateway.networking.k8s.io");
      const listeners = (gateway.spec.listeners as Listener[]).filter(({ hostname }) => hostname);
      assert.deepEqual(Object.fromEntries(listeners.map(({ hostname, name }) => [hostname, name])), listenerNames);
    });
  });

  it("keeps them after a refresh, and when the stack file records them", async () => {
    assert.deepEqual((await site.succeed("up sol --only --refresh")).sol?.changes, []);
    setGateway({ ...inserted, listenerNames });
    assert.deepEqual((await site.succeed("preview sol --only")).sol?.changes, []);
  });

  it("does not get a fixed address that another Service has", async () => {
    const metadata = { name: "mail", namespace: "default" };
    const mail = { apiVersion: "v1", kind: "Service", metadata, spec: { type: "LoadBalancer", ports: [{ port: 25 }] } };
    await byHand(site, "sol", ({ api }) => {
      api.apply(mail);
      api.setStatus(api.live(mail), { loadBalancer: { ingress: [{ ip: "10.101.27.200" }] } });
    });
    setGateway({ ...inserted, listenerNames, address: "10.101.27.200" });
    const mark = site.mark();
    const { stacks } = await site.run("up sol --only", undefined, { previewFirst: false });
    assert.match(JSON.stringify(stacks[0]?.failure), /because the Service default\/mail has 10\.101\.27\.200/);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(kubernetes|helm)\./.test(kind)),
      [],
    );
  });
});
