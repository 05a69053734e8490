import assert from "node:assert/strict";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { linkProblem } from "../../../../src/operations/configuration/configuration-problem.ts";
import { rangeProblem } from "../../../../src/operations/configuration/subnet-changes.ts";
import { FakeTools } from "../fake-tools.ts";

const configuration = (pods: string[], services = ["10.96.0.0/12"]) =>
  JSON.stringify({ cluster: { network: { podSubnets: pods, serviceSubnets: services } } });

describe("the configuration of a running node", () => {
  const running = configuration(["10.244.0.0/16"]);

  it("can keep its ranges, and get a second address family", () => {
    assert.equal(rangeProblem(running, running), undefined);
    assert.equal(rangeProblem(running, configuration(["10.244.0.0/16", "fd00:244::/56"])), undefined);
    assert.equal(rangeProblem("machine: {}", running), undefined);
  });

  it("cannot get other ranges of pods and services", () => {
    const reason = "but nodes and services have addresses from it";
    const way = "restore it in the stack file";
    assert.equal(
      rangeProblem(running, configuration(["10.245.0.0/16"])),
      `\`network.podSubnets\` no longer contains 10.244.0.0/16, ${reason}; ${way}`,
    );
    assert.equal(
      rangeProblem(running, configuration(["10.244.0.0/16"], ["10.97.0.0/16"])),
      `\`network.serviceSubnets\` no longer contains 10.96.0.0/12, ${reason}; ${way}`,
    );
  });

  it("cannot get a network interface that its machine does not have", async () => {
    const tools = new FakeTools();
    const link = (id: string, spec: object) => JSON.stringify({ metadata: { id }, spec }, null, 4);
    const links = [
      link("enp1s0", { type: "ether", kind: "", hardwareAddr: "a0:36:9f:00:00:11" }),
      link("enp2s0", { type: "ether", kind: "", hardwareAddr: "a0:36:9f:00:00:13", alias: "net0", altNames: ["ens3"] }),
      link("lxc1", { type: "ether", kind: "veth", hardwareAddr: "a0:36:9f:00:00:12" }),
    ];
    tools.answer("10.0.0.11", "get links -o json", `${links.join("\n")}\n`);
    const node = { name: "solcp01", role: "controlplane", address: "10.0.0.11" } as const;
    const on = (selector: object, ...others: object[]) => {
      const interfaces = [{ ...selector, addresses: ["10.0.0.11/24"] }];
      return [{ machine: { network: { interfaces } } }, ...others].map((each) => JSON.stringify(each)).join("\n---\n");
    };
    const problem = (next: string, running = on({ deviceSelector: { physical: true } })) =>
      linkProblem(node, running, next, new Talosctl("v1.11.5", "talosconfig"));
    try {
      const available =
        "and would no longer be reachable; available: enp1s0 a0:36:9f:00:00:11, enp2s0 a0:36:9f:00:00:13 net0 ens3";
      assert.equal(await problem(on({ interface: "eth0" }), ""), `it has no network interface eth0 ${available}`);
      const other = { deviceSelector: { hardwareAddr: "a0:36:9f:00:00:12" } };
      assert.equal(await problem(on(other)), `it has no network interface a0:36:9f:00:00:12 ${available}`);
      assert.equal(await problem(on({ deviceSelector: { hardwareAddr: "A0:36:9F:00:00:11" } })), undefined);
      assert.equal(await problem(on({ interface: "enp1s0" })), undefined);
      for (const name of ["net0", "ens3"]) assert.equal(await problem(on({ interface: name })), undefined);
      assert.equal(tools.calls(/links/).length, 6);
      assert.equal(await problem(on(other), on(other)), undefined);
      assert.equal(await problem(on({ interface: "bond0", bond: {} })), undefined);
      assert.equal(await problem(on({ interface: "bond0" }, { kind: "BondConfig", name: "bond0" })), undefined);
      assert.equal(tools.calls(/links/).length, 6);

      const own = { deviceSelector: { hardwareAddr: "a0:36:9f:00:00:11" } };
      const bonded = (port: string) => on(own, { kind: "BondConfig", name: "bond0", links: [port] });
      assert.equal(
        await problem(bonded("enp1s0"), on(own)),
        "its addresses are on enp1s0, which would become a port of bond0, so it would no longer be reachable; set `interface: bond0` in its entry of `metal`",
      );
      assert.equal(await problem(bonded("enp2s0"), on(own)), undefined);
    } finally {
      tools.close();
    }
  });
});
