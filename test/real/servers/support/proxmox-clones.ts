/** Prepares real Proxmox VE for the clones of Cluster API, and observes the requests of its provider. */
import type { OutgoingHttpHeaders } from "node:http";
import { pathToFileURL } from "node:url";
import { VmLegacy } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import { LocalWorkspace } from "@pulumi/pulumi/automation/index.js";
import { type MachineTemplate, vmTemplateArguments } from "../../../../machines/proxmox/vms/vm-template.ts";
import { Client, type Open, type Reply } from "../../proxmox/support/client.ts";
import { guestsOf, type Target } from "../../proxmox/support/target.ts";

/** Keeps the cloud-init images that pass through it, because Proxmox VE cannot download them. */
export class ImageRecorder extends Client {
  /** Images of running VMs, by VM ID. */
  readonly running = new Map<number, Buffer>();
  private readonly uploaded = new Map<number, Buffer>();

  override async forward(method: string, url: string, headers: OutgoingHttpHeaders, body: Buffer): Promise<Reply> {
    const reply = await super.forward(method, url, headers, body);
    if (method !== "POST" || reply.status !== 200) return reply;
    const [, owner] = /user-data-(\d+)\.iso/.exec(url.endsWith("/upload") ? body.toString("latin1") : "") ?? [];
    // The first volume descriptor of an image follows 16 sectors.
    if (owner) this.uploaded.set(Number(owner), body.subarray(body.indexOf("\x01CD001") - 32_768));
    const [, vmId, action] = /\/qemu\/(\d+)\/status\/(start|stop)$/.exec(url) ?? [];
    const image = this.uploaded.get(Number(vmId));
    if (action === "start" && image) this.running.set(Number(vmId), image);
    if (action === "stop") this.running.delete(Number(vmId));
    return reply;
  }
}

/**
 * Creates a template with the real Pulumi provider and Orrery's token. Returns a function that deletes it and its boot
 * image.
 * @param folder for Pulumi's state
 * @param iso content of the boot image. @default one that boots nothing
 */
export async function createTemplate(target: Target, template: MachineTemplate, folder: string, iso?: Blob) {
  const { args, deleteImage } = await prepareTemplate(target, template, iso);
  const stack = await LocalWorkspace.createStack(
    {
      projectName: "templates",
      stackName: "test",
      program: async () => void new VmLegacy("template", { ...args, vmId: target.firstVmId }),
    },
    { envVars: { PULUMI_BACKEND_URL: pathToFileURL(folder).href, PULUMI_CONFIG_PASSPHRASE: "test" } },
  );
  await stack.up();
  return async (): Promise<void> => {
    await stack.destroy();
    await deleteImage();
  };
}

/** Like {@link createTemplate}, but needs no provider. The template only has the hardware that clones depend on. */
export async function createTemplateByApi(target: Target, template: MachineTemplate) {
  const { api, hosts, pool, firstVmId: vmid, diskStorage } = target;
  const { args, deleteImage } = await prepareTemplate(target, template);
  const { name, tags, machine, bios, cdrom, bootOrders }: Open = args;
  await api.change("POST", `/nodes/${hosts[0]}/qemu`, {
    ...{ vmid, name, pool, machine, bios, template: 1, tags: tags.join(";"), boot: `order=${bootOrders.join(";")}` },
    efidisk0: `${diskStorage.name}:1,efitype=4m,format=raw`,
    scsi0: `${diskStorage.name}:10,format=raw`,
    [cdrom.interface]: `${cdrom.fileId},media=cdrom`,
  });
  return async (): Promise<void> => {
    await api.change("DELETE", `/nodes/${hosts[0]}/qemu/${vmid}`);
    await deleteImage();
  };
}

/** Uploads the boot image, and returns the arguments of the template. */
async function prepareTemplate(target: Target, template: MachineTemplate, iso = new Blob([Buffer.alloc(65_536)])) {
  const { api, hosts, pool, imageStorage, diskStorage } = target;
  const [host] = hosts;
  const name = `orrery-test-${target.firstVmId}.iso`;
  const fileId = `${imageStorage.name}:iso/${name}`;
  const storage = `/nodes/${host}/storage/${imageStorage.name}`;
  const form = new FormData();
  form.set("content", "iso");
  form.set("filename", iso, name);
  const upload = new Response(form);
  const headers = {
    authorization: `PVEAPIToken=${api.token}`,
    "content-type": `${upload.headers.get("content-type")}`,
  };
  const { body } = await api.forward(
    "POST",
    `/api2/json${storage}/upload`,
    headers,
    Buffer.from(await upload.arrayBuffer()),
  );
  await api.resultOf(JSON.parse(body.toString()).data);
  const image = { ...template.image, fileIds: { [host]: fileId } };
  return {
    args: vmTemplateArguments({ ...template, image, host, pool, storage: diskStorage.name }),
    deleteImage: () => api.change("DELETE", `${storage}/content/${encodeURIComponent(fileId)}`),
  };
}

export async function clonesOf(target: Target): Promise<Open[]> {
  return (await guestsOf(target)).filter(({ template }) => !template);
}

/** @param token that of Cluster API */
export async function deleteClones(target: Target, token: string): Promise<void> {
  const api = new Client(target.api.endpoint, token);
  for (const { node, vmid } of await clonesOf(target)) {
    await api.change("POST", `/nodes/${node}/qemu/${vmid}/status/stop`);
    await api.change("DELETE", `/nodes/${node}/qemu/${vmid}`);
  }
}
