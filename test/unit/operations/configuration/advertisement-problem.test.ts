import assert from "node:assert/strict";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { advertisementProblem } from "../../../../src/operations/configuration/advertisement-problem.ts";
import { FakeTools } from "../fake-tools.ts";

const key = "net.ipv6.conf.eth0.accept_ra";
const configuration = (sysctls: object) => JSON.stringify({ machine: { sysctls } });
const [accepting, disabled] = [configuration({}), configuration({ [key]: "0" })];
const node = { name: "solcp01", role: "controlplane", address: "fd00:101::11" } as const;

const own = { address: "fd00:101::11/64", linkName: "eth0", flags: "permanent" };
const automatic = (prefix: string, linkName = "eth0") => ({
  address: `${prefix}:be24:11ff:fe00:11/64`,
  linkName,
  flags: "mngmtmpaddr",
});
const gateway = { family: "inet6", dst: "", gateway: "fd00:101::fffe", outLinkName: "eth0", protocol: "static" };
const advertised = (dst: string) => ({ ...gateway, dst, gateway: "fe80::1", protocol: "ra" });

describe("disabling router advertisements on a running node", () => {
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());

  function nodeWith(addresses: object[], routes: object[]): Talosctl {
    for (const [type, specs] of Object.entries({ addresses, routes })) {
      const objects = specs.map((spec) => `${JSON.stringify({ metadata: { id: type }, spec }, null, 4)}\n`);
      tools.answer(node.address, `get ${type} -o json`, objects.join(""));
    }
    return new Talosctl("v1.14.1", "talosconfig");
  }

  it("is accepted if the link has its own address in each prefix, and another default route", async () => {
    const talosctl = nodeWith([own, automatic("fd00:101:"), automatic("2001:db8:", "eth1")], [gateway, advertised("")]);
    assert.equal(await advertisementProblem(node, accepting, disabled, talosctl), undefined);
  });

  it("is rejected if the node would lose a prefix or a route, until the stack file has the parameter", async () => {
    const ipv4 = { ...gateway, family: "inet4", gateway: "10.101.0.254" };
    const talosctl = nodeWith([own, automatic("2001:db8:")], [ipv4, advertised(""), advertised("fd11::/64")]);
    assert.equal(
      await advertisementProblem(node, accepting, disabled, talosctl),
      "it would lose the address 2001:db8::be24:11ff:fe00:11/64 and its default route and the route to fd11::/64, " +
        "because eth0 would no longer accept router advertisements; " +
        'set `net.ipv6.conf.eth0.accept_ra` in `nodes.sysctls` to "2" to keep accepting them, or to "0" to disable them',
    );
    assert.equal(await advertisementProblem({ ...node, sysctlNames: [key] }, accepting, disabled, talosctl), undefined);
    assert.equal(await advertisementProblem(node, disabled, disabled, talosctl), undefined);
    assert.equal(await advertisementProblem(node, accepting, configuration({ [key]: "2" }), talosctl), undefined);
  });
});
