import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { TestSite } from "../support/site.ts";

describe("nodes whose names have a domain in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  const subjects = (mark: number, kind: string) => site.recordsSince(mark, kind).map(({ subject }) => subject);
  const setControlPlanes = (count: number) =>
    site.edit("x", (config) => {
      const names = Array.from({ length: count }, (_, i) => [`xcp0${i + 1}`, { name: `cp${i + 1}.k8s.example.net` }]);
      config.controlPlanes = { count };
      config.overrides = { ...Object.fromEntries(names), xwk01: { name: "w1.k8s.example.net" } };
    });

  it("join Kubernetes with it, and are drained for a reboot", async () => {
    cpSync(caseFolder("fqdn-node-names"), site.folder, { recursive: true });
    setControlPlanes(3);
    await site.succeed("up x");
    assert.equal((await site.succeed("preview x --only")).x?.result, "unchanged");
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 1, kernelArguments: ["quiet"] } } }));
    const mark = site.mark();
    await site.succeed("up x --only");
    assert.deepEqual(subjects(mark, "node.drain"), ["w1.k8s.example.net"]);
    assert.deepEqual(subjects(mark, "node.reboot"), ["w1.k8s.example.net"]);
  });

  it("leave etcd, which omits the domain, before their VMs are deleted", async () => {
    setControlPlanes(1);
    const mark = site.mark();
    await site.succeed("up x --only");
    assert.deepEqual(subjects(mark, "etcd.leave").sort(), ["cp2", "cp3"]);
    assert.deepEqual(subjects(mark, "node.drain").sort(), ["cp2.k8s.example.net", "cp3.k8s.example.net"]);
  });
});
