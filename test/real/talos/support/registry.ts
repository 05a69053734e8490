/** A container registry on this machine. Its images have one small layer, and cannot run. */
import { execFileSync } from "node:child_process";
import { hash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

const oci = "application/vnd.oci.image";
const mediaType = `${oci}.manifest.v1+json`;

const digestOf = (content: Buffer): string => `sha256:${hash("sha256", content)}`;
const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));

export class Registry {
  /** By the path of their URL. */
  private readonly contents = new Map<string, Buffer>();
  private readonly server = createServer(({ url = "" }, response) => {
    const content = this.contents.get(url.replace(/\?.*/, ""));
    if (!content) return void response.writeHead(404).end();
    const headers = { "content-length": content.length, "docker-content-digest": digestOf(content) };
    response.writeHead(200, { ...headers, "content-type": mediaType }).end(content);
  });

  /** Returns its URL. */
  async listen(address: string): Promise<string> {
    await once(this.server.listen(0, address), "listening");
    return `http://${address}:${(this.server.address() as AddressInfo).port}`;
  }

  /** Creates an image that no node has, and returns its name with the tag. @param folder for a temporary file */
  addImage(folder: string): string {
    const name = `test/${randomUUID()}`;
    const blob = (type: string, content: Buffer) => {
      this.contents.set(`/v2/${name}/blobs/${digestOf(content)}`, content);
      return { mediaType: `${oci}.${type}`, digest: digestOf(content), size: content.length };
    };
    writeFileSync(join(folder, "layer.txt"), name);
    const layer = blob("layer.v1.tar", execFileSync("tar", ["-cf", "-", "layer.txt"], { cwd: folder }));
    const rootfs = { type: "layers", diff_ids: [layer.digest] };
    const config = blob("config.v1+json", json({ architecture: "amd64", os: "linux", rootfs }));
    const manifest = json({ schemaVersion: 2, mediaType, config, layers: [layer] });
    for (const reference of ["1", digestOf(manifest)])
      this.contents.set(`/v2/${name}/manifests/${reference}`, manifest);
    return `${name}:1`;
  }

  deleteImages(): void {
    this.contents.clear();
  }

  close(): void {
    this.server.close();
  }
}
