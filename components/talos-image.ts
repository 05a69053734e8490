import { File } from "@muhlba91/pulumi-proxmoxve/download/file.js";
import { FileLegacy } from "@muhlba91/pulumi-proxmoxve/fileLegacy.js";
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { Schematic as SchematicResource } from "@pulumiverse/talos/imagefactory/schematic.js";
import { Provider } from "@pulumiverse/talos/provider.js";
import type { Release } from "../src/config/index.ts";
import { httpFactoryOf } from "../src/model/factory-mirror.ts";
import type { PublishedImage } from "../src/model/facts.ts";
import { types } from "../src/model/resource-types.ts";
import { savesPlan } from "../src/operations/hooks/after-up.ts";
import { providerOn } from "../src/proxmox/group-providers.ts";
import type { ComposedOptions } from "./composed-options.ts";
import type { ComposedArgs } from "./stack-plan.ts";
import { areImageArgs, type TalosImageArgs } from "./talos-image/args.ts";
import { imagerImage, isoUrl } from "./talos-image/image-names.ts";
import {
  type ImagePlan,
  type MetalMachine,
  planImage,
  planInstallers,
  unusableReason,
} from "./talos-image/image-plan.ts";
import { type ImagerBuild, imagerScript } from "./talos-image/imager.ts";
import { formerLocations, imageLocations, reachableLocations } from "./talos-image/locations.ts";
import { imageResourceOf, privateFactoryOf } from "./talos-image/resource-names.ts";
import { type Schematic, schematicYaml } from "./talos-image/schematic.ts";
import { type GivenOptions, WiredPlan } from "./wiring.ts";

/**
 * Resource options that keep an existing boot image even if its host, source or checksum changes, because VMs have it
 * in their CD drives. Only new files are verified. `ImageFiles` decides whether a file is deleted with its resource.
 */
const sameFile = {
  retainOnDelete: true,
  deleteBeforeReplace: true,
  ignoreChanges: ["nodeName", "url", "sourceFile", "checksum", "checksumAlgorithm"],
};

/** Time for a host to download a boot image, which the Image Factory may have to build first. */
const downloadSeconds = 3600;

/**
 * The boot ISO and the installer of a release, from an Image Factory or built with Talos' imager. The `shared` stack
 * publishes the ISO once per host or shared storage. If it's missing, a cluster's stack fails before it changes anything.
 */
export class TalosImage extends pulumi.ComponentResource {
  /** The image's names and references, which are already known in a preview. */
  readonly image: PublishedImage;
  /** The same values, as an output that resolves once the image exists. */
  readonly ready: pulumi.Output<PublishedImage>;
  /**
   * Installers of bare-metal machines by node name.
   * @internal
   */
  readonly metalInstallers: Record<string, pulumi.Input<string>>;
  /**
   * Installers of VMs whose images differ from the release, by node name.
   * @internal
   */
  readonly vmInstallers: Record<string, pulumi.Input<string>>;

  /** Provider for a private Image Factory. */
  private readonly factory?: Provider;
  /** Sizes of the boot images in bytes, by the names of their resources. */
  readonly #sizes = new Map<string, pulumi.Output<number>>();

  /**
   * Selects the boot image that the stack `shared` has published, and creates installers for nodes with other extensions.
   * @param name `plan.name`
   * @param opts resource options, such as `protect`, `transforms` and `dependsOn`
   */
  constructor(name: string, args: ComposedArgs, opts?: ComposedOptions);
  /**
   * For the images of the stack `shared` and of canaries, which have no plan.
   * @internal
   */
  constructor(name: string, args: TalosImageArgs, opts?: pulumi.ComponentResourceOptions);
  constructor(name: string, given: ComposedArgs | TalosImageArgs, options?: GivenOptions) {
    const { args, opts, created } = areImageArgs(given)
      ? { args: given, opts: options as pulumi.ComponentResourceOptions, created: () => {} }
      : WiredPlan.wiringOf("TalosImage", name, given).image(name, options);
    super(types.talosImage, name, {}, opts);
    const plan = planImage(args.release, args.proxmox);
    if (args.use === "use") requirePublished(args, plan);

    this.factory = this.connect(name, args.release);
    const bootImages = args.use === "publish" ? this.publishBootImage(name, args, plan) : [];
    const installers = this.publishInstallers(name, args);

    this.image = { ...plan.published, installer: args.published?.installer ?? plan.published.installer };
    this.metalInstallers = installers.of(args.metal);
    this.vmInstallers = installers.of(args.vms);
    this.ready = pulumi.all([...bootImages, ...installers.made]).apply(() => this.image);
    this.registerOutputs(args.imageFiles?.outputs(this.#sizes) ?? {});
    created(this);
  }

  /**
   * Returns a Talos provider for a private Image Factory. The public factory needs none, because the default provider
   * uses it.
   */
  private connect(name: string, release: Release): Provider | undefined {
    const factory = privateFactoryOf(release);
    return factory && new Provider(`${name}-${factory.host}`, { imageFactoryUrl: factory.origin }, { parent: this });
  }

  /** Puts the boot image on the hosts: as a download from the Image Factory, or as an upload of an own build. */
  private publishBootImage(name: string, args: TalosImageArgs, image: ImagePlan): pulumi.Output<string>[] {
    const source = args.release.image;
    const exists = (location: string) => args.records?.exists(`${name}-${location}`) === true;
    const locations = imageLocations(args.proxmox, args.groups);
    const former = formerLocations(args.proxmox, locations, exists, args.groups);
    // Only skip offline hosts if `records` can tell which files the state has, because Pulumi deletes a resource that
    // the program no longer registers.
    const reachable = args.records ? reachableLocations(args.proxmox, locations, exists) : locations;
    const plan = { ...image, locations: [...reachable, ...former] };
    if (source.source === "factory") {
      const { made, resource } = this.register(name, args.release, plan.schematic, plan.published.schematic);
      return [made, ...this.download(name, args, source.url, plan, resource)];
    }
    const { installer } = plan.published;
    const build = this.build(name, args, { ...plan, platform: args.release.platform, installer });
    return [build.id, ...this.upload(name, `${source.folder}/${plan.fileName}`, plan, build, args)];
  }

  /** Creates the installers of the machines whose extensions or platform differ from those of the release. */
  private publishInstallers(name: string, args: TalosImageArgs) {
    const { release, metal = [], vms = [], records } = args;
    const references: Record<string, pulumi.Input<string>> = {};
    const made: pulumi.Output<string>[] = [];
    for (const { name: image, schematic, id, platform, reference, machines } of planInstallers(release, metal, vms)) {
      const child = `${name}-${image}`;
      const source = release.image.source;
      const registered = source === "factory" ? this.register(child, release, schematic, id) : undefined;
      const resource = registered?.resource ?? this.build(child, args, { schematic, platform, installer: reference });
      const exists = registered?.made ?? resource.id;
      made.push(exists);
      const pin = async () => records?.pin(reference, source, httpFactoryOf(release) !== undefined) ?? reference;
      // The installer's digest is only known once the installer exists, so an update waits for that. A preview doesn't
      // wait for a new installer unless it saves a plan: it needs the machine configurations to show an upgrade, and
      // the SDK calls no provider function whose arguments depend on a new resource.
      const isStored = records?.isOffline() && records.exists(imageResourceOf(release, child).name);
      const isEarly = !records || (records.isOffline() && !isStored && !savesPlan());
      const pinned = isEarly ? pin() : (isStored ? resource.urn : exists).apply(pin);
      for (const machine of machines) references[machine] = pinned;
    }
    for (const { name: machine, installer } of [...metal, ...vms]) if (installer) references[machine] = installer;
    const of = (machines: MetalMachine[] = []) => {
      const names = new Set(machines.map((machine) => machine.name));
      return Object.fromEntries(Object.entries(references).filter(([machine]) => names.has(machine)));
    };
    return { of, made };
  }

  /**
   * Registers the schematic with the factory, and fails if it returns another ID than `id`, which the image names use.
   */
  private register(name: string, release: Release, schematic: Schematic, id: string) {
    const resource = new SchematicResource(
      imageResourceOf(release, name).name,
      { schematic: schematicYaml(schematic) },
      { parent: this, provider: this.factory },
    );
    const made = resource.id.apply((answer) => {
      if (answer === id) return answer;
      throw new pulumi.RunError(`the Image Factory returned the ID ${answer} for the schematic instead of ${id}`);
    });
    return { resource, made };
  }

  private download(
    name: string,
    { release, records, groups, imageFiles }: TalosImageArgs,
    factory: string,
    plan: ImagePlan,
    schematic: SchematicResource,
  ) {
    const url = isoUrl(factory, release, plan.published.schematic);
    const files = plan.locations.map((location) => `${name}-${location.name}`);
    // Wait for the schematic before computing the checksum, because the factory only builds images of registered
    // schematics.
    const checksum = records && schematic.id.apply(() => records.checksumOf(plan.fileName, url, files));
    return plan.locations.map((location) => {
      const args = {
        nodeName: location.through,
        datastoreId: location.storage,
        contentType: "iso",
        fileName: plan.fileName,
        url,
        uploadTimeout: downloadSeconds,
        overwrite: false,
        // Only applies without a checksum. With one, Proxmox VE keeps an existing file, and fails if it differs.
        overwriteUnmanaged: true,
        ...(checksum && { checksum, checksumAlgorithm: checksum.apply((value) => value && "sha256") }),
      };
      const opts = { ...sameFile, parent: this, dependsOn: schematic, ...providerOn({ groups }, location.through) };
      // The timeout only matters for a new file.
      const ignoreChanges = [...sameFile.ignoreChanges, "uploadTimeout"];
      const file = new File(`${name}-${location.name}`, args, { ...opts, ignoreChanges, hooks: imageFiles?.hooks });
      this.#sizes.set(`${name}-${location.name}`, file.size);
      return file.id;
    });
  }

  /** Runs Talos' imager. The resource has no delete command, because machines can still use the installer. */
  private build(
    name: string,
    { release, records }: TalosImageArgs,
    build: Pick<ImagerBuild, "schematic" | "platform" | "installer" | "fileName">,
  ): Command {
    const folder = release.image.source === "imager" ? release.image.folder : ".";
    const scriptWith = (imager: string) => imagerScript({ ...build, release, folder, imager });
    const resourceName = imageResourceOf(release, name).name;
    const imager = records?.imager(release.talos, resourceName);
    const create = imager ? imager.then(scriptWith) : scriptWith(imagerImage(release.talos));
    return new Command(resourceName, { create, addPreviousOutputInEnv: false }, { parent: this });
  }

  private upload(
    name: string,
    path: string,
    plan: ImagePlan,
    dependsOn: pulumi.Resource,
    { beforeUpload, groups, imageFiles }: TalosImageArgs,
  ) {
    return plan.locations.map((location) => {
      const args = {
        nodeName: location.through,
        datastoreId: location.storage,
        contentType: "iso",
        sourceFile: { path },
      };
      // Also ignore `sourceFile.changed`. Otherwise, after a refresh on a machine without the built file, the provider
      // would delete the uploaded one.
      const ignoreChanges = [...sameFile.ignoreChanges, "sourceFile.changed"];
      const hooks = { ...imageFiles?.hooks, beforeCreate: beforeUpload };
      const opts = {
        ...sameFile,
        ignoreChanges,
        parent: this,
        dependsOn,
        hooks,
        ...providerOn({ groups }, location.through),
      };
      const file = new FileLegacy(`${name}-${location.name}`, args, opts);
      this.#sizes.set(`${name}-${location.name}`, file.fileSize);
      return file.id;
    });
  }
}

/** @throws pulumi.RunError if the stack `shared` has not published this image */
function requirePublished({ releaseName, published }: TalosImageArgs, plan: ImagePlan): void {
  const reason = unusableReason(releaseName, plan, published);
  if (reason !== undefined) throw new pulumi.RunError(reason);
}
