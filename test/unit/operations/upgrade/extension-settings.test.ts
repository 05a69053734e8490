import assert from "node:assert/strict";
import { withExtensionSettings } from "../../../../src/operations/upgrade/extension-settings.ts";
import { parseDocuments } from "../../../../src/talos/config/configuration-diff.ts";

const service = (name: string, value: string) =>
  `---\nkind: ExtensionServiceConfig\nname: ${name}\nenvironment: [${value}]\n`;
const main = (image: string, modules: string) =>
  `machine: { install: { image: ${image} }, nodeLabels: { a: "on" }, kernel: { modules: [${modules}] } }\n`;

describe("settings for new extensions", () => {
  const running = main("old", "{ name: vfio }") + service("frr", "A=1");

  it("are the new services and kernel modules, and nothing else of the next configuration", () => {
    const next = main("new", "{ name: zfs }") + service("frr", "A=2") + service("bird2", "B=1");
    const text = withExtensionSettings(running, `${next}---\nkind: HostnameConfig\n`) ?? "";
    const expected = main("old", "{ name: vfio }, { name: zfs }") + service("frr", "A=1") + service("bird2", "B=1");
    assert.deepEqual(parseDocuments(text), parseDocuments(expected));
    assert.match(text, /a: "on"/);
  });

  it("include modules in documents that the running version does not know", () => {
    const next = `${main("new", "")}---\nkind: KernelModuleConfig\nname: zfs\n`;
    const expected = main("old", "{ name: vfio }, { name: zfs }") + service("frr", "A=1");
    assert.deepEqual(parseDocuments(withExtensionSettings(running, next) ?? ""), parseDocuments(expected));
  });

  it("do not exist if the node has them all", () => {
    assert.equal(withExtensionSettings(running, main("new", "{ name: vfio }")), undefined);
  });
});
