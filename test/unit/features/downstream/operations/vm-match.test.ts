import assert from "node:assert/strict";
import { Resumption } from "../../../../../src/features/downstream/operations/resumption.ts";
import { describeMismatch, matchVms } from "../../../../../src/features/downstream/operations/vm-match.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";
import type { Client } from "../../../../../src/proxmox/group-access.ts";

describe("the comparison of machines with VMs", () => {
  const vmName = "media-control-plane-d0a23421-blxch";
  const objects: Record<string, object[]> = {
    clusters: [
      {
        metadata: { name: "media", namespace: "media" },
        spec: { paused: true, infrastructureRef: { kind: "ProxmoxCluster" } },
      },
    ],
    machines: [{ metadata: { name: "media-control-plane-m25gf" }, spec: { infrastructureRef: { name: vmName } } }],
    proxmoxmachines: [{ metadata: { name: vmName }, spec: { virtualMachineID: 101_501 }, status: { addresses: [{}] } }],
    proxmoxmachinetemplates: [{ spec: { template: { spec: { vmIDRange: { start: 101_501, end: 101_503 } } } } }],
  };
  const kubectl: Kubectl = async (verb, type = "") => {
    assert.equal(verb, "get");
    return JSON.stringify({ items: objects[type.split(".")[0] ?? ""] ?? [] });
  };
  const own = { type: "qemu", vmid: 101_501, node: "pve01", name: vmName, status: "running" };
  const newer = { ...own, name: "media-workers-a", tags: "orrery-template;workers;ip_net0_10.10.40.17" };
  /** @param hidden ID of a VM that the token cannot list */
  const proxmox = (guests: object[], hidden?: number): Client => ({
    async call<T>(_: string, path: string): Promise<T> {
      if (path.endsWith(`=${hidden}`)) throw new Error("already exists");
      if (path.endsWith("=101502")) throw new Error("400 vmid: guest ID 101502 was used before");
      return (path.startsWith("/cluster/resources") ? guests : []) as T;
    },
  });
  const mismatch = async (...given: Parameters<typeof proxmox>) =>
    describeMismatch(await matchVms(kubectl, "media", proxmox(...given)));

  it("uses the name of the VM, and ignores the guests of others", async () => {
    assert.equal(await mismatch([own, { ...own, vmid: 101_502, name: "media-server" }]), undefined);
  });

  it("does not trust an ID that another VM has taken", async () => {
    assert.equal(
      await mismatch([newer]),
      "machines without a VM: media-control-plane-m25gf; VMs without a machine: media-workers-a",
    );
  });

  it("fails for a VM that the token or its host does not show", async () => {
    await assert.rejects(mismatch([own], 101_503), /VM 101503 is not listed, but may exist/);
    await assert.rejects(mismatch([{ ...own, name: undefined }]), /pve01 does not report the name of VM 101501/);
  });

  it("keeps resume from adopting a VM that is off", async () => {
    const access = {
      management: { talos: "", kubectl },
      proxmox: async () => proxmox([{ ...newer, status: "stopped" }]),
    };
    const resumption = new Resumption({ stack: "sol", ...access, deployed: [], timeoutSeconds: 1, log() {} });
    await assert.rejects(resumption.resume("media"), /start or delete media-workers-a/);
  });
});
