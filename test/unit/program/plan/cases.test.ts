import assert from "node:assert/strict";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { machineRequirements } from "../../../../src/addons/plan/addon-plan.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { caseFolder } from "./cases.ts";

describe("the cases with the documents of Talos 1.14", () => {
  const expected: Record<string, RegExp> = {
    "fqdn-node-names": /^(?=.*hostname: cp1\.k8s\.example\.net\n)(?=.*registerWithFQDN: true)/s,
    "patches-with-the-same-values": /validSubnets:\n +- 192\.168\.7\.0\/24\n(?! +- )/,
    "ptp-clock": /(servers|devices):\n +- \/dev\/ptp0\n(?! +- )/,
    "own-dns-domain": /dnsDomain: cozy\.local\n/,
    "calico-as-own-chart": /^(?!.*KubeFlannelCNIConfig).*KubeProxyConfig/s,
    "air-gap-factory-over-http": /http:\/\/factory\.example\.net:8080\n/,
  };
  for (const [name, pattern] of Object.entries(expected)) {
    it(name, () => {
      const { shared, clusters } = structuredClone(readStackFiles(caseFolder(name)));
      Object.assign(shared.releases.stable ?? {}, { talos: "v1.14.1" });
      const plan = planCluster("x", { shared, clusters });
      const [node] = plan.facts.nodes;
      assert.ok(node);
      const context = { ...plan, requirements: machineRequirements(plan.addons) };
      assert.match(printedConfiguration(context, node, installerOf(plan.facts.release, node)), pattern);
    });
  }
});
