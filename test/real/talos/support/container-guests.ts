/** Boots a Talos container in place of each VM of Cluster API, from the data in its cloud-init image. */
import assert from "node:assert/strict";
import { type Document, parseAllDocuments } from "yaml";
import { valueAt } from "../../../../config/schema-tree.ts";
import { withPrivateFolder } from "../../../../machines/tools/private-folder.ts";
import { talosctlPath } from "../../../../machines/tools/required-tools.ts";
import { run } from "../../../../machines/tools/run-tool.ts";
import { replaced } from "../../servers/example.ts";
import { type Guest, guestOf } from "../../servers/support/talos-guests.ts";
import { describeDriver, driver } from "./driver.ts";
import { forContainer } from "./for-container.ts";
import { localCniPatch } from "./local-cni.ts";
import { within } from "./wait.ts";

export class ContainerGuests {
  /** Names of the running nodes, by their images. VM IDs are reused. */
  private readonly running = new Map<Buffer, string>();
  private readonly addresses: Record<string, string>;

  /** @param addresses of local copies, by the public ones */
  constructor(addresses: Record<string, string>) {
    this.addresses = addresses;
  }

  /** Starts and deletes nodes. @param images of the running VMs */
  async follow(images: readonly Buffer[]): Promise<void> {
    for (const [image, name] of this.running) {
      if (images.includes(image)) continue;
      await driver("remove", name);
      this.running.delete(image);
    }
    for (const image of images.filter((each) => !this.running.has(each))) {
      const guest = guestOf(image);
      this.running.set(image, guest.hostname);
      await this.boot(guest);
    }
  }

  /** Talos does not read cloud-init data in a container, so it gets them in maintenance mode. */
  private async boot(guest: Guest): Promise<void> {
    const { hostname, address, link, config } = guest;
    const [schematic = "", talos = ""] = config.machine.install.image.split("/").at(-1).split(":");
    const network = [link.match.macaddress, link.addresses.join(), link.routes[0].via];
    const { canRunCilium } = await describeDriver();
    await driver("start", hostname, ...network, schematic, talos, canRunCilium ? "cilium" : "");
    const text = await forContainer(replaced(configurationOf(guest, canRunCilium), this.addresses));
    await withPrivateFolder(async ({ write }) => {
      const args = ["apply-config", "--insecure", "--nodes", address, "--file", await write("machine.yaml", text)];
      await within(120, async () => {
        const { code, stderr } = await run(talosctlPath(talos, true), args);
        assert.equal(code, 0, stderr);
      });
    });
  }
}

/** Without Cilium, the cloud controller manager cannot run, so nothing would initialize a node or sign its certificate. */
function useLocalNetwork(config: Document): void {
  config.deleteIn(["cluster", "externalCloudProvider"]);
  config.deleteIn(["machine", "kubelet", "extraArgs", "rotate-server-certificates"]);
  config.setIn(["cluster", "coreDNS"], { disabled: true });
  config.setIn(["machine", "files"], valueAt(localCniPatch(true), ["machine", "files"]));
}

function configurationOf({ userData, metadata }: Guest, hasCilium: boolean): string {
  const documents = parseAllDocuments(userData);
  const config = documents[0] ?? assert.fail();
  // In a VM, the cloud controller manager copies the ID from the metadata of the platform. A container has none.
  config.setIn(["machine", "kubelet", "extraConfig", "providerID"], metadata["provider-id"]);
  if (!hasCilium) useLocalNetwork(config);
  return documents.map((document) => document.toString({ directives: false })).join("---\n");
}
