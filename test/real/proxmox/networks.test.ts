import assert from "node:assert/strict";
import { siteOfSuite, target } from "./support/suite.ts";

describe("a VM in mode external", () => {
  const site = siteOfSuite();
  const { id, bridge } = target;

  it("is on the bridge itself, with an IPv4 address of that network", async () => {
    const network = {
      ...{ mode: "external", bridge, nodeSubnets: [`10.${id}.0.0/24`], gateways: [`10.${id}.0.1`] },
      ...{ podSubnets: [`10.${id}.128.0/17`], serviceSubnets: [`10.${id}.96.0/24`] },
    };
    site.edit("luna", (config) => Object.assign(config, { network }));
    await site.succeed("up luna");
    const { config, status } = await site.vm(11);
    assert.match(config.net0, new RegExp(`bridge=${bridge}\\b(?!.*tag=)`));
    assert.deepEqual([config.ipconfig0, status.status], [`gw=10.${id}.0.1,ip=10.${id}.0.11/24`, "running"]);
  });
});
