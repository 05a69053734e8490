/** Hashes of boot images and installers, recorded when they are published for the first time. */
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { Release } from "../../src/config/index.ts";
import { nameOf } from "../../src/model/urn.ts";
import { savesPlan } from "../../src/operations/hooks/after-up.ts";
import { imagePrefix, imagesFolder, readChecksums, recordChecksum } from "../../src/util/checksums.ts";
import { hashOf, type Route, Unavailable } from "../../src/util/download.ts";
import { digestOf } from "../../src/util/registry.ts";
import { reasonOf, run, ToolError } from "../../src/util/run-tool.ts";
import { imagerImage, publishedInstaller, withoutDigest } from "./image-names.ts";

/**
 * The Image Factory builds an image when it is requested for the first time, which can take 20 minutes.
 * Source: github.com/siderolabs/image-factory: internal/asset/asset.go (`buildAndCache`).
 */
const factory: Route = { mirror: "ORRERY_IMAGE_MIRROR", timeoutMs: 30 * 60_000, isBuiltOnRequest: true };

export interface DeployedImages {
  urns: readonly string[];
  installers: readonly string[];
  /** Scripts of the commands that build images, by resource name. @default none */
  builds?: Readonly<Record<string, string>>;
  /** Whether the stack is being destroyed. Nothing is downloaded then. @default false */
  destroying?: boolean;
}

/**
 * Pins boot images and installers to the hashes in the project's checksum file, and adds the missing hashes to it. A
 * preview downloads no image, and only records the digests of installers if it saves a plan.
 */
export class ImageRecords {
  private readonly folder: string;
  private readonly deployed: DeployedImages;

  constructor(project: string, deployed: DeployedImages) {
    this.folder = join(project, imagesFolder);
    this.deployed = deployed;
  }

  /**
   * Returns the SHA-256 of a boot image. If none is recorded, downloads the image once to compute it, unless the state
   * already has all the resources named in `files`.
   * @returns undefined if the hash is unknown and not required
   * @throws pulumi.RunError if the image is not available
   */
  async checksumOf(fileName: string, url: string, files: readonly string[]): Promise<string | undefined> {
    const recorded = readChecksums(this.folder).get(fileName);
    if (recorded !== undefined || this.isOffline() || files.every((file) => this.exists(file))) return recorded;
    return this.record(fileName, () => hashOf(url, factory));
  }

  /** Returns whether the state has a resource with this name. */
  exists(name: string): boolean {
    return this.deployed.urns.some((urn) => nameOf(urn) === name);
  }

  /**
   * Returns the reference of an installer with its digest. An installer that is in use without digest keeps its
   * reference, because a new one would change the configuration of all nodes.
   * @param isHttp whether the Image Factory has no TLS
   * @throws pulumi.RunError if the installer is not available
   */
  async pin(installer: string, source: Release["image"]["source"], isHttp = false): Promise<string> {
    const published = publishedInstaller(installer, this.deployed.installers);
    if (published === installer) return installer;
    const ofFactory = (image: string) => digestOf(image, factory, isHttp ? "http" : "https");
    return this.withDigest(installer, published, source === "imager" ? pushedDigest : ofFactory);
  }

  /**
   * Returns the reference of Talos' imager with its digest. An existing build keeps its reference, because a changed
   * script would make Pulumi build again.
   * @param build name of the resource that runs the imager
   * @throws pulumi.RunError if the imager is not available
   */
  async imager(version: string, build: string): Promise<string> {
    const image = imagerImage(version);
    const used = this.deployed.builds?.[build]?.split(/\s/).find((word) => withoutDigest(word) === image);
    return used ?? this.withDigest(image);
  }

  private async withDigest(image: string, used?: string, digestOfImage = publicDigest): Promise<string> {
    const checksums = readChecksums(this.folder);
    const recorded = checksums.get(`${imagePrefix}${image}`) ?? checksums.get(image);
    if (recorded === undefined && (used !== undefined || (this.isOffline() && !savesPlan()))) return used ?? image;
    const digest = recorded ?? (await this.record(`${imagePrefix}${image}`, () => digestOfImage(image)));
    return `${image}@sha256:${digest}`;
  }

  /** Whether nothing is downloaded: in a preview, and while the stack is destroyed. */
  isOffline(): boolean {
    return this.deployed.destroying === true || pulumi.runtime.isDryRun();
  }

  private async record(name: string, compute: () => Promise<string>): Promise<string> {
    try {
      const hash = await compute();
      recordChecksum(this.folder, name, hash);
      return hash;
    } catch (error) {
      if (!(error instanceof Unavailable || error instanceof ToolError)) throw error;
      throw new pulumi.RunError(
        `cannot record the hash of ${name}: ${error.message}; fix the cause, then run \`up\` again`,
      );
    }
  }
}

function publicDigest(image: string): Promise<string> {
  return digestOf(image, factory);
}

/** Returns the digest of an image that `crane` has pushed, with the credentials that it uses for the registry. */
async function pushedDigest(image: string): Promise<string> {
  const { stdout, stderr } = await run("crane", ["digest", image]);
  const digest = /^sha256:([0-9a-f]{64})$/m.exec(stdout)?.[1];
  if (!digest) throw new ToolError(`crane digest ${image}: ${reasonOf(stderr)}`);
  return digest;
}
