/** Connects the lab to the Image Factory from which VMs pull their installers. */

import { schematicOfUrl } from "../../../../src/lab/charts/image-factory.ts";
import type { Lab } from "../../../../src/lab/lab.ts";
import { type LoopbackServer, serveHttp } from "../../../../src/lab/loopback.ts";
import { useSystemNetwork } from "../../../../src/setup/network/system-network.ts";
import { getManifest } from "../../../../src/util/registry.ts";

/** The factory builds an installer when it is requested for the first time. */
const direct = { mirror: "", timeoutMs: 30 * 60_000 };

/**
 * Starts a server for `ORRERY_IMAGE_MIRROR`. Manifests of installers come from the factory, so that the program records
 * their real digests. Boot images come from the lab, whose Proxmox VE verifies their checksums.
 * @param isRegistry whether that server has installers for all schematics, so that none must be registered
 */
export function openFactoryMirror(factory: string, { world, env }: Lab, isRegistry: boolean): Promise<LoopbackServer> {
  return serveHttp(async ({ url = "" }, response) => {
    const path = url.slice(url.indexOf("/", 1));
    const id = schematicOfUrl(`https:/${url}`) ?? "";
    const schematic = world.state.parts.talos?.schematics[id];
    try {
      if (schematic && !isRegistry) await register(factory, id, schematic);
      if (schematic && path.startsWith("/v2/")) response.end(await getManifest(factory + path, direct));
      else response.writeHead(307, { location: env.ORRERY_IMAGE_MIRROR + url }).end();
    } catch (error) {
      console.error(error);
      response.writeHead(502).end();
    }
  });
}

/** Registers a schematic that the provider has only registered in the lab. */
async function register(factory: string, id: string, schematic: string): Promise<void> {
  const url = `${factory}/schematics`;
  useSystemNetwork(url);
  const answer = await (await fetch(url, { method: "POST", body: schematic })).text();
  if (!answer.includes(id)) throw new Error(`${url} did not return the ID ${id}: ${answer}`);
}
