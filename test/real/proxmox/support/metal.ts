/** A bare-metal machine: a VM that boots the image `metal`, and of which the stack files only know the MAC address. */
import assert from "node:assert/strict";
import type { Open } from "./client.ts";
import type { TalosSite } from "./talos-site.ts";

const suffix = 31;

export class MetalMachine {
  readonly macAddress: string;
  /** Address in maintenance mode, which a kernel argument sets instead of DHCP. */
  readonly bootAddress: string;
  private readonly site: TalosSite;
  private readonly host: string;
  private readonly vmId: number;
  private readonly image: string;

  constructor(site: TalosSite) {
    const { id, hosts, lastVmId } = site.hosts.target;
    this.site = site;
    this.host = `/nodes/${hosts[0]}`;
    this.vmId = lastVmId;
    this.image = `orrery-test-${id}-metal.iso`;
    this.macAddress = `02:00:00:00:${id.toString(16).padStart(2, "0")}:${suffix}`;
    this.bootAddress = this.subnet.cidr.replace(/\d+\/\d+$/, String(100 + suffix));
  }

  /** Its entry in `metal` of the stack file. */
  get entry(): Open {
    const { macAddress, bootAddress: maintenanceAddress } = this;
    const machine = { role: "worker", suffix, macAddress, maintenanceAddress, installDisk: "/dev/sda" };
    // After a reset, the installed system needs the address too.
    return { ...machine, kernelArguments: [this.ipArgument], ...(this.isSecure ? { secureBoot: true } : {}) };
  }

  async create(): Promise<void> {
    const { api, pool, imageStorage, diskStorage } = this.site.hosts.target;
    const { addresses } = this.site.plan.facts;
    const { isSecure } = this;
    const url = await this.imageUrl(`metal-amd64${isSecure ? "-secureboot" : ""}.iso`);
    const download = { content: "iso", filename: this.image, url };
    await api.change("POST", `${this.host}/storage/${imageStorage.name}/download-url`, download);
    await api.change("POST", `${this.host}/qemu`, {
      ...{ vmid: this.vmId, name: "metal", pool, machine: "q35", bios: "ovmf", cpu: "host", cores: 2, memory: 3072 },
      ...{ efidisk0: `${diskStorage.name}:1,efitype=4m,pre-enrolled-keys=0`, serial0: "socket" },
      ...(isSecure ? { tpmstate0: `${diskStorage.name}:1,version=v2.0` } : {}),
      ...{ scsihw: "virtio-scsi-pci", scsi0: `${diskStorage.name}:16`, boot: "order=scsi0;ide0" },
      ide0: `${imageStorage.name}:iso/${this.image},media=cdrom`,
      net0: `virtio=${this.macAddress},bridge=${addresses.bridge}${addresses.vlanId ? `,tag=${addresses.vlanId}` : ""}`,
    });
    await api.change("POST", `${this.host}/qemu/${this.vmId}/status/start`);
  }

  /** Returns its stage without a configuration. */
  async stage(): Promise<string> {
    return JSON.parse(await this.site.talosctl(this.bootAddress, "get", "machinestatus", "--insecure", "-o", "json"))
      .spec.stage;
  }

  /** Deletes what exists of it. */
  async remove(): Promise<void> {
    const { api, imageStorage } = this.site.hosts.target;
    if ((await api.get(`${this.host}/qemu`)).some(({ vmid }: Open) => vmid === this.vmId)) {
      await api.change("POST", `${this.host}/qemu/${this.vmId}/status/stop`);
      await api.change("DELETE", `${this.host}/qemu/${this.vmId}?purge=1`);
    }
    const content = `${this.host}/storage/${imageStorage.name}/content`;
    const volume = `${imageStorage.name}:iso/${this.image}`;
    if ((await api.get(content)).some(({ volid }: Open) => volid === volume)) {
      await api.change("DELETE", `${content}/${encodeURIComponent(volume)}`);
    }
  }

  private get subnet() {
    const { nodeSubnets } = this.site.plan.facts.addresses;
    return nodeSubnets.find(({ family }) => family === "ipv4") ?? assert.fail("the nodes need an IPv4 subnet");
  }

  private get ipArgument(): string {
    const { cidr, gateway } = this.subnet;
    return `ip=${this.bootAddress}::${gateway}:${cidr.split("/")[1]}::enx${this.macAddress.replaceAll(":", "")}:off`;
  }

  private get isSecure(): boolean {
    const { image } = this.site.plan.facts.release;
    return image.source === "factory" && image.secureBoot === true;
  }

  private async imageUrl(file: string): Promise<string> {
    const { factory } = this.site.hosts.target;
    const body = JSON.stringify({ customization: { extraKernelArgs: [this.ipArgument] } });
    const response = await fetch(new URL("/schematics", factory), { method: "POST", body });
    assert.ok(response.ok, `${factory} has answered the schematic with the status ${response.status}`);
    const { id } = (await response.json()) as Open;
    return new URL(`/image/${id}/${this.site.plan.facts.release.talos}/${file}`, factory).href;
  }
}
