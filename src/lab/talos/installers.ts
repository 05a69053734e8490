import { isRegistered } from "../charts/image-factory.ts";
import type { World } from "../world/world.ts";
import { talosVersionOfImage } from "./configuration.ts";
import { TalosError } from "./errors.ts";
import type { Installation, Machine, TalosPart } from "./state.ts";

/** Installer of an Image Factory: `factory.talos.dev/nocloud-installer/<schematic>:v1.12.0`. */
const factoryInstaller = /\/(?<platform>nocloud|metal)-installer(?:-secureboot)?\/(?<schematic>[0-9a-f]{64}):/;

/** Installers of a factory or of the imager, whose names contain a schematic. */
const builtInstaller = /\/[0-9a-f]{64}(:|$)|\/installer:v[^/]+-[0-9a-f]{12}\b/;

/** Schematic of an installer; undefined if no Image Factory has built it. */
export function schematicOfInstaller(image: string): string | undefined {
  return image.match(factoryInstaller)?.groups?.schematic;
}

export function enforcesSecureBoot({ secureBoot, hardware, installed }: Machine): boolean {
  return secureBoot ?? hardware.secureBoot ?? isSigned(installed);
}

export function isSigned(system?: Installation): boolean {
  return /-secureboot\//.test(system?.image ?? "");
}

/**
 * Pulls an installer and returns the system that it writes.
 * @throws TalosError if the registry does not have it
 */
export function pullInstaller(world: World, _part: TalosPart, { installed }: Machine, image: string): Installation {
  const { platform, schematic } = image.match(factoryInstaller)?.groups ?? {};
  const [reference = "", digest] = image.split("@");
  // The lab has no registries of users. Their images exist, and keep the Talos version unless their tag names one.
  const isOfUser = !schematic && !builtInstaller.test(reference);
  const talosVersion = talosVersionOfImage(image) ?? (isOfUser ? installed?.talosVersion : undefined);
  const pushed = world.part("registries", () => ({}))[reference];
  const isAvailable = schematic
    ? isRegistered(world, schematic)
    : isOfUser || (pushed !== undefined && (digest ?? pushed) === pushed);
  if (!talosVersion || !isAvailable) {
    throw new TalosError("Unknown", `error validating installer image "${image}": failed to pull image: not found`);
  }
  const before = installed?.platform ?? "metal";
  return { talosVersion, image, platform: platform === "nocloud" || platform === "metal" ? platform : before };
}
