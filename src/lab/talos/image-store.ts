import { supportedTalos } from "../../config/compatibility.ts";
import { sha256 } from "../../util/checksums.ts";
import { contentOf } from "../charts/image-factory.ts";
import type { World } from "../world/world.ts";
import { TalosError } from "./errors.ts";
import { pullInstaller } from "./installers.ts";
import type { Installation, Machine, TalosPart } from "./state.ts";
import { registryError } from "./uplink.ts";

export const pullMs = 20_000;

/**
 * Pulls an installer into the store of a machine, unless the store has it. The store drops the tag of a reference with a
 * digest. Source: github.com/siderolabs/talos, v1.13.9: internal/pkg/containers/image/image.go (`ParseDockerRef`).
 * @throws TalosError if the registry does not have it
 */
export async function pullImage(world: World, part: TalosPart, machine: Machine, image: string) {
  const storedAs = image.replace(/:[^:/@]+(?=@)/, "");
  const error = machine.images?.includes(storedAs) ? undefined : registryError(part, machine, image);
  if (error) throw new TalosError("Unknown", error);
  if (/\/kubelet:(?!v)/.test(image)) throw new TalosError("NotFound", `error pulling image: ${image}: not found`);
  const installation: Installation = pullInstaller(world, part, machine, withTag(world, image));
  if (!machine.images?.includes(storedAs)) {
    await world.clock.sleep(pullMs);
    machine.images = [...(machine.images ?? []), storedAs];
    world.record("node.pull", machine.active?.nodeName ?? "", { image: storedAs });
  }
  return { installation, storedAs };
}

/** The lab reads the Talos version from the tag, so it finds the tag that a digest stands for. */
function withTag(world: World, image: string): string {
  const [name = "", digest] = image.split("@");
  if (digest === undefined || /:[^:/]+$/.test(name)) return image;
  const pushed = Object.entries(world.part("registries", () => ({})));
  const [reference] = pushed.find(([each, value]) => each.startsWith(`${name}:`) && value === digest) ?? [];
  if (reference) return `${reference}@${digest}`;
  const manifests = name.replace(/^([^/]+)\/(.+)$/, "https://$1/v2/$2/manifests");
  const tags = supportedTalos.flatMap((minor) => Array.from({ length: 30 }, (_, patch) => `v${minor}.${patch}`));
  const tag = tags.find((each) => `sha256:${sha256(contentOf(`${manifests}/${each}`))}` === digest);
  return tag ? `${name}:${tag}@${digest}` : image;
}
