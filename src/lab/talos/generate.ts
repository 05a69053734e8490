import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { hasDocuments } from "../../talos/config/forms/versions.ts";
import { secretsBundle } from "../../talos/config/node-configuration.ts";
import { parseConfiguration } from "../../talos/config/talos-yaml.ts";
import { sha256 } from "../../util/checksums.ts";
import { isRecord } from "../protocol/properties.ts";
import type { ClientCredentials } from "./client-credentials.ts";
import { type Contents, writeSecret } from "./contents.ts";
import type { Yaml } from "./interface.ts";
import { runTalosctl, runTalosctlNow } from "./real-talosctl.ts";

/** The provider uses this version of Talos' machinery for all clusters, and its defaults. It rejects newer documents. */
const machineryVersion = "v1.13.0";
const machineryKubernetes = "1.36.0";

/** Secrets of a cluster in the format of the provider. */
export type MachineSecrets = Yaml;

export interface ConfigurationInputs {
  clusterName: string;
  clusterEndpoint: string;
  machineType: string;
  machineSecrets: MachineSecrets;
  talosVersion?: string;
  kubernetesVersion?: string;
  configPatches?: string[];
  docs?: boolean;
  examples?: boolean;
}

const secretsArguments = ["gen", "secrets", "-o", "secrets.yaml", "--talos-version", "v1.6"];

/** Keys of the provider, which `talosctl` writes in lower case. */
const providerKeys = [
  "bootstrapToken",
  "secretboxEncryptionSecret",
  "aescbcEncryptionSecret",
  "k8sAggregator",
  "k8sServiceaccount",
];

function renamed(value: Yaml, rename: (key: string) => string): Yaml {
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [rename(key), renamed(item, rename)]));
}

/**
 * Generates the secrets of a new cluster with `talosctl gen secrets`. Talos 1.7 and later have an RSA key for service
 * accounts, which takes seconds; the key for earlier versions is the only difference.
 */
export async function generateSecrets(contents: Contents): Promise<MachineSecrets> {
  return contents.inScratch(async (folder) => {
    await generate(contents, secretsArguments, folder);
    return readSecrets(join(folder, "secrets.yaml"));
  });
}

/** Reads a file in the format of `talosctl gen secrets`. */
export function readSecrets(file: string): MachineSecrets {
  return secretsIn(readFileSync(file, "utf8"));
}

export function secretsIn(bundle: string): MachineSecrets {
  return renamed(parseConfiguration(bundle)[0]?.toJS(), (key) =>
    key === "crt" ? "cert" : (providerKeys.find((name) => name.toLowerCase() === key) ?? key),
  );
}

/** Issues an administrator's client certificate for the Talos API. */
export async function generateCredentials(contents: Contents, secrets: MachineSecrets): Promise<ClientCredentials> {
  return contents.inScratch(async (folder) => {
    writeSecret(folder, "secrets.yaml", secretsBundle(secrets));
    const args = ["gen", "config", "cluster", "https://localhost:6443", "--with-secrets", "secrets.yaml"];
    const talosconfig = await generate(contents, [...args, "--output-types", "talosconfig", "-o", "-"], folder);
    const context = parse(talosconfig).contexts.cluster;
    return { caCertificate: context.ca, clientCertificate: context.crt, clientKey: context.key };
  });
}

/**
 * Generates a machine configuration with `talosctl gen config`. The same inputs always produce the same text, even in
 * later runs.
 */
export function generateConfiguration(contents: Contents, inputs: ConfigurationInputs): Promise<string> {
  return contents.remember("configuration", JSON.stringify(inputs), () =>
    contents.inScratch((folder) => generate(contents, prepareConfiguration(folder, inputs), folder)),
  );
}

/** Configurations of this process, by their inputs. */
const generated = new Map<string, string>();

/** Like {@link generateConfiguration}, for callers that cannot wait. */
export function generateConfigurationNow(contents: Contents, inputs: ConfigurationInputs): string {
  const key = sha256(JSON.stringify(inputs));
  const text = generated.get(key) ?? generateNow(contents, (folder) => prepareConfiguration(folder, inputs));
  generated.set(key, text);
  return text;
}

/** Like {@link generateSecrets}, for callers that cannot wait. Returns the text of the file. */
export function generateBundleNow(contents: Contents): string {
  return generateNow(contents, () => secretsArguments, "secrets.yaml");
}

/** Writes the inputs of `talosctl gen config`, and returns its arguments. */
function prepareConfiguration(folder: string, inputs: ConfigurationInputs): string[] {
  writeSecret(folder, "secrets.yaml", secretsBundle(inputs.machineSecrets));
  // The tool always generates both roles, but a patch may only be valid for the requested one, like with the real
  // provider.
  const flag = inputs.machineType === "worker" ? "--config-patch-worker" : "--config-patch-control-plane";
  const patches = (inputs.configPatches ?? []).flatMap((patch, index) => {
    writeSecret(folder, `patch-${index}.yaml`, patch);
    return [flag, `@patch-${index}.yaml`];
  });
  const { talosVersion = machineryVersion } = inputs;
  return [
    ...["gen", "config", inputs.clusterName, inputs.clusterEndpoint, "--with-secrets", "secrets.yaml"],
    ...["--output-types", inputs.machineType, "-o", "-"],
    `--with-docs=${inputs.docs ?? false}`,
    `--with-examples=${inputs.examples ?? false}`,
    ...["--install-image", `ghcr.io/siderolabs/installer:${machineryVersion}`],
    ...["--kubernetes-version", (inputs.kubernetesVersion ?? machineryKubernetes).replace(/^v/, "")],
    // A newer `talosctl` can stand in for the provider, which has no newer form.
    ...["--talos-version", hasDocuments(talosVersion) ? machineryVersion : talosVersion],
    ...patches,
  ];
}

export function talosconfigOf(clusterName: string, credentials: ClientCredentials, endpoints: string[]): string {
  const { caCertificate: ca, clientCertificate: crt, clientKey: key } = credentials;
  const config = { context: clusterName, contexts: { [clusterName]: { endpoints, ca, crt, key } } };
  return stringify(config, { indent: 4, lineWidth: 0 });
}

/** Returns the output of `talosctl`. @throws Error with its message if it fails */
async function generate({ lab }: Contents, args: string[], folder: string): Promise<string> {
  const { code, stdout, stderr } = await runTalosctl(machineryVersion, args, folder, lab);
  if (code !== 0) throw new Error(stderr.trim() || stdout.trim());
  return stdout;
}

/** @param output file with the result. @default what `talosctl` prints */
function generateNow({ lab }: Contents, prepare: (folder: string) => string[], output?: string): string {
  const folder = mkdtempSync(join(lab, "scratch-"));
  try {
    const stdout = runTalosctlNow(machineryVersion, prepare(folder), folder, lab);
    return output ? readFileSync(join(folder, output), "utf8") : stdout;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
