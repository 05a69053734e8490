import { Tolerance } from "../../../src/operations/health/tolerance.ts";
import { testGuard } from "../../support/guards.ts";

describe("the guards of the health gate", () => {
  const planes = [1, 2, 3].map((n) => ({ name: `xcp0${n}`, role: "controlplane", address: `192.0.2.1${n}` }));
  const worker = { name: "xwk01", role: "worker", address: "192.0.2.21" };
  const nodes = [...planes, worker];

  /** Returns why a node cannot reboot. The options describe xcp02. */
  async function reasonsFor(node: { name: string }, { hasEtcd = true, isReady = true }): Promise<unknown[]> {
    const talosctl = {
      etcdMembers: async () => planes.map(({ name, address }) => ({ hostname: name, address })),
      service: async () => ({ isHealthy: true }),
    };
    const kubernetes = {
      nodes: async () => nodes.map(({ name }) => ({ name, ready: isReady || name !== "xcp02", message: "" })),
      mirrorPods: async () => undefined,
    };
    const tools = { talosctl, kubernetes, kubeconfig: async () => "" };
    const etcd = planes.map((each) => ({ node: each, healthy: hasEtcd || each.name !== "xcp02" }));
    const change = { node, etcd, interrupts: true, changing: new Set([node.name]) };
    return (await new Tolerance({ cluster: { nodes }, requireReady: true }).check(change, tools)).reasons;
  }

  testGuard("quorum", /without xcp01 only 1 would be healthy/, (isHarmful) =>
    reasonsFor(planes[0], { hasEtcd: !isHarmful }),
  );
  testGuard("readiness", /xcp02 is not ready/, (isHarmful) => reasonsFor(worker, { isReady: !isHarmful }));
});
