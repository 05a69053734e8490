import assert from "node:assert/strict";
import { clusterDetails } from "../../../../src/cli/summary/cluster-details.ts";
import { readDataCenter } from "../../../../src/cli/summary/data-center.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { daysFromNow, filesOf, now, summaryOf } from "../../../support/fleet-status.ts";
import { certificate, key } from "../../proxmox/test-certificate.ts";

describe("the details of a cluster in status --json", () => {
  const files = filesOf(3);
  const plan = planCluster("sol", files);

  it("have no pending changes for a cluster that matches its stack file", () => {
    const summary = summaryOf(plan);
    assert.deepEqual(clusterDetails(plan, { summary, release: summary.release }, now).pending, []);
  });

  it("list the differences in versions, nodes, add-ons and downstream clusters", () => {
    const summary = summaryOf(plan);
    summary.release.kubernetes = "1.34.0";
    summary.nodes[5].name = "solwk09";
    summary.addons = summary.addons.filter(({ name }) => name !== "coredns");
    const argocd = summary.addons.find(({ name }) => name === "argocd");
    const { version } = argocd;
    argocd.version = "1.0.0";
    summary.downstream.push({ name: "old", state: "unknown" });
    assert.deepEqual(clusterDetails(plan, { summary, release: summary.release }, now).pending, [
      `change Kubernetes from 1.34.0 to ${plan.facts.release.kubernetes}`,
      "add node solwk03",
      "remove node solwk09",
      "add add-on coredns",
      `change argocd from 1.0.0 to ${version}`,
      "remove downstream cluster old",
    ]);
  });

  it("report a release that only has other extensions, and how long it waits", () => {
    const waiting = { ...plan, config: { ...plan.config, after: "luna", soak: "3d" } };
    const summary = summaryOf(plan);
    const running = (days) => ({
      summary,
      release: { ...summary.release, extensions: [] },
      predecessor: { ...summary.release, since: daysFromNow(-days) },
    });
    const { pending, soak } = clusterDetails(waiting, running(1), now);
    assert.deepEqual(pending, ["apply the other settings of release stable"]);
    assert.equal(soak.waiting, "cluster luna must run the new release for 3d; 48 hours remaining");
    assert.deepEqual(clusterDetails(waiting, running(4), now).soak, { after: "luna", duration: "3d" });
  });

  it("have only the expiry of certificates, and skip what cannot be read", () => {
    const [crt, secret] = [certificate, key].map((text) => btoa(text));
    const talosconfig = JSON.stringify({ context: "a", contexts: { a: { crt, key: secret, ca: "placeholder" } } });
    const details = clusterDetails(plan, { talosconfig, kubeconfig: "{ broken" }, now);
    assert.deepEqual(details.certificates, [{ name: "talosconfig", expires: "2126-11-23T20:25:51.000Z" }]);
    assert.ok(!JSON.stringify(details).includes(secret));
  });
});

describe("the data center in status --json", () => {
  const shared = structuredClone(filesOf(1).shared);
  shared.proxmox.hosts.pve01.memoryMiB = 4096;
  const gib = 1024 ** 3;

  it("has the hosts' hardware unless the stack file has limits, and no templates", async () => {
    const online = { status: "online", maxcpu: 16, maxmem: 64 * gib, mem: 2 * gib };
    const answers = {
      "/nodes": [
        { node: "pve01", ...online },
        { node: "pve02", ...online },
        { node: "pve03", status: "offline" },
      ],
      "/cluster/resources?type=vm": [
        { vmid: 9000, node: "pve01", name: "template", template: 1 },
        { vmid: 100, node: "pve02", name: "nas", status: "stopped", maxcpu: 2, maxmem: gib },
      ],
    };
    const { hosts, guests } = await readDataCenter(shared, async () => async (path) => answers[path]);
    assert.deepEqual(
      hosts.map(({ state, threads, memoryMiB, usedMemoryMiB }) => [state, threads, memoryMiB, usedMemoryMiB]),
      [
        ["online", 16, 4096, 2048],
        ["online", 16, 65_536, 2048],
        ["offline", undefined, undefined, undefined],
      ],
    );
    assert.deepEqual(guests, [{ vmId: 100, name: "nas", host: "pve02", cores: 2, memoryMiB: 1024, isOff: true }]);
  });

  it("has the hosts of the stack file and the reason if Proxmox VE is not available", async () => {
    const { hosts, problem } = await readDataCenter(shared, () => Promise.reject(new Error("no response")));
    assert.equal(problem, "no response");
    assert.deepEqual(hosts.map(({ state, memoryMiB }) => [state, memoryMiB])[0], ["unknown", 4096]);
  });
});
