import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { differences, expiryNotice } from "../../../../fleet/summary/differences.ts";
import { issueCertificate } from "../../../../operations/rotation/client-certificate.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { certificate, key } from "../../machines/proxmox/test-certificate.ts";

describe("differences between a cluster and its stack file", () => {
  const luna = testCluster({ id: 102, controlPlanes: { count: 1 }, workers: { wk: { count: 2, cores: 6 } } }, "luna");
  const { facts } = planCluster("luna", { shared: testShared(), clusters: { luna } });
  const node = (name: string, talos: string, kubelet: string, cpu: number, memoryMiB: number) => ({
    metadata: { name },
    status: {
      capacity: { cpu: String(cpu), memory: `${memoryMiB * 1024}Ki` },
      nodeInfo: { kubeletVersion: kubelet, osImage: `Talos (${talos})` },
    },
  });

  it("are old versions and pending restarts", () => {
    const [{ cores, memoryMiB } = assert.fail(), worker = assert.fail()] = facts.nodes.map(({ vm }) => vm);
    const items = [
      node("lunacp01", "v1.12.0", "v1.32.10", cores, memoryMiB - 200),
      node("lunawk01", "v1.11.5", "v1.32.10", 6, worker.memoryMiB / 2),
      node("lunawk02", "v1.11.5", "v1.32.10", 4, worker.memoryMiB + 200),
    ];
    const stored = facts.nodes.map(({ name, vm }) => ({ name, size: vm && { ...vm, sockets: 1 } }));
    assert.deepEqual(differences(JSON.stringify({ items }), facts, stored), [
      "lunawk01, lunawk02: Talos v1.11.5, Kubernetes 1.32.10; release stable has Talos v1.12.0, Kubernetes 1.32.10",
      "lunawk01 runs with 4096 MiB of memory instead of 8192: it must be restarted",
      "lunawk02 runs with 4 cores instead of 6 and 8392 MiB of memory instead of 8192: it must be restarted",
    ]);
  });

  it("include certificates that expire within 60 days", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-certificates-"));
    try {
      const path = join(folder, "kubeconfig");
      assert.deepEqual(expiryNotice("kubeconfig", path, 0), []);
      const client = { user: "admin", group: "system:masters", fromMs: 0, untilMs: Date.now() + 90 * 86_400_000 };
      const data = issueCertificate({ crt: btoa(certificate), key: btoa(key) }, client).crt;
      writeFileSync(path, JSON.stringify({ users: [{ user: { "client-certificate-data": data } }] }));
      assert.deepEqual(expiryNotice("kubeconfig", path, Date.now()), []);
      const later = Date.now() + 40 * 86_400_000;
      assert.match(
        expiryNotice("kubeconfig", path, later).join(),
        /^the certificate in the kubeconfig expires on 20\d\d-/,
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
