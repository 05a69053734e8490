import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { planned } from "./planned.ts";

describe("printed machine configuration", () => {
  it("has all patches, references to secret keys, and no keys of the cluster", () => {
    const proxy = `http://orrery:${referenceTo("proxy")}@proxy.example.net`;
    const { plan } = planned({ machine: { patches: [{ machine: { env: { https_proxy: proxy } } }] } });
    const [node] = plan?.facts.nodes ?? [];
    assert.ok(plan && node);
    const text = printedConfiguration({ ...plan, requirements: [] }, node, "example.net/installer:v1.13.9");
    const [{ machine, cluster }, { hostname }] = parseAllDocuments(text).map((document) => document.toJS());
    assert.deepEqual(
      [hostname, machine.env, machine.install.image],
      ["solcp01", { https_proxy: proxy }, "example.net/installer:v1.13.9"],
    );
    assert.deepEqual([machine.token, cluster.etcd.ca], ["[secret]", "[secret]"]);
    assert.doesNotMatch(text, /[A-Za-z0-9+/_]{40}|\b[a-z0-9]{6}\.[a-z0-9]{16}\b/);
  });
});
