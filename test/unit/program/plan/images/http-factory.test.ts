import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { installerOf } from "../../../../../components/talos-image/image-plan.ts";
import { printedConfiguration } from "../../../../../src/talos/config/printed-configuration.ts";
import { planCase } from "../cases.ts";
import { check, deploy } from "./site.ts";

describe("an Image Factory without TLS", () => {
  const url = "http://factory.example.net:8080";
  const mirror = { "factory.example.net:8080": [url] };

  it("is the mirror of its own host, next to that of all other registries", () => {
    const plan = planCase("air-gap-factory-over-http");
    const [node] = plan.facts.nodes;
    assert.ok(node);
    const text = printedConfiguration({ ...plan, requirements: [] }, node, installerOf(plan.facts.release, node));
    const { machine } = parseAllDocuments(text)[0]?.toJS() ?? {};
    assert.match(machine.install.image, /^factory\.example\.net:8080\/nocloud-installer\//);
    assert.deepEqual(machine.registries.mirrors, {
      "*": { endpoints: ["http://192.168.7.5:5000"] },
      "factory.example.net:8080": { endpoints: [url] },
    });
  });

  it("can only serve running nodes that have this mirror", () => {
    const release = { image: { source: "factory", url } };
    assert.match(
      check({}, release, deploy({})).problems.join("\n"),
      /^[^\n]*image\.url: running nodes would use HTTPS[^\n]*$/,
    );
    assert.deepEqual(check({ machine: { registryMirrors: mirror } }, release, deploy({})).problems, []);
    assert.deepEqual(check({}, release, deploy({}, release)).problems, []);
  });
});
