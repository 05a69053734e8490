/**
 * Generates and validates a machine configuration with `talosctl`, as the program and the node will.
 * The JSON schema of Talos is not enough, because it covers neither deprecated keys, cross-field rules nor merging.
 */
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { talosYaml } from "../../config/go-yaml.ts";
import { secretReference } from "../../config/secret-text.ts";
import { parseAll } from "../../config/unique-keys.ts";
import { sha256 } from "../../util/checksums.ts";
import { suitableTalosctl, talosctlPath } from "../../util/required-tools.ts";
import { canStartTools, reasonOf, ToolError, toolEnvironment } from "../../util/run-tool.ts";
import { translated } from "./forms/translate.ts";
import { documentForm, hasDocuments, olderForm } from "./forms/versions.ts";
import type { Plain } from "./patches/stack-patches.ts";

/** Inputs of a configuration, except for secrets and patches. */
export interface Generation {
  cluster: string;
  endpoint: string;
  role: "controlplane" | "worker";
  /** Version that the node runs. */
  talos: string;
  /** Talos version whose configuration format is generated, see `formOf`. */
  format: string;
  kubernetes: string;
}

/** Result of `talosctl`. It is empty under mocks, and if no installed version supports the configuration. */
interface Generated {
  /**
   * The configuration, with throwaway cluster secrets, and a placeholder from {@link standInFor} for each secret
   * reference.
   */
  text?: string;
  /** Why Talos rejects the patches or the configuration. */
  error?: string;
  /** Whether no suitable `talosctl` has validated the text. @default false */
  isUnchecked?: true;
  /** Why `talosctl` has not finished, such as a timeout. The patches can still be valid. @default none */
  failure?: string;
}

const timeoutSeconds = 30;

// Cached because several plans in one process check the same configuration.
const known = new Map<string, Generated>();
let secrets: string | undefined;

export function generate(generation: Generation, patches: readonly Plain[]): Generated {
  try {
    return generateAsWritten(generation, inForm(generation, patches));
  } catch (error) {
    if (error instanceof ToolError) return { failure: error.message };
    throw error;
  }
}

/**
 * Translates patches to the form of the configuration: older keys or documents. Up to Talos 1.13, there is only one form.
 * @throws ToolError if `talosctl` does not finish, because the result would lack the defaults that it generates
 */
export function inForm(generation: Generation, patches: readonly Plain[]): readonly Plain[] {
  if (!hasDocuments(generation.talos) || patches.length === 0) return patches;
  const plain = (format: string) => {
    const { text, failure } = generateAsWritten({ ...generation, format }, []);
    if (text === undefined && failure) throw new ToolError(failure);
    return parseAll(text ?? "").map((each) => each.toJS());
  };
  return translated(patches, { ...generation, plain });
}

/** Returns the arguments of `talosctl` that print a configuration. @param secrets and `patches` are paths of files */
export function generationArguments(generation: Generation, secrets: string, patches: readonly string[]): string[] {
  const { cluster, endpoint, role, format, kubernetes } = generation;
  const flag = role === "worker" ? "--config-patch-worker" : "--config-patch-control-plane";
  return [
    ...["gen", "config", cluster, endpoint, "--with-secrets", secrets],
    ...["--output-types", role, "--output", "-", "--with-docs=false", "--with-examples=false"],
    ...["--talos-version", format, "--kubernetes-version", kubernetes.replace(/^v/, "")],
    ...patches.flatMap((patch) => [flag, `@${patch}`]),
  ];
}

export function generateAsWritten(generation: Generation, patches: readonly Plain[]): Generated {
  if (!canStartTools()) return {};
  const texts = patches.map(patchText);
  const key = sha256(JSON.stringify([generation, texts]));
  const result = known.get(key) ?? inFolder((folder) => generateIn(folder, generation, texts));
  known.set(key, result);
  return result;
}

/** Returns the text that `talosctl` gets for a patch. */
export function patchText(patch: Plain): string {
  const text = talosYaml(patch, { aliasDuplicateObjects: false });
  return text.replace(secretReference, (_, name) => standInFor(name));
}

/** Returns a value for a secret key that is valid as a password and as a key. */
export function standInFor(name: string): string {
  return Buffer.from(sha256(name).slice(0, 32)).toString("base64");
}

function generateIn(folder: string, generation: Generation, patches: string[]): Generated {
  const { talos } = generation;
  // Prefers the `talosctl` of the node's Talos version. If it is missing, that of the format (1.13 or 1.14) generates
  // the text.
  const ofForm = talosctlPath(hasDocuments(talos) ? documentForm : olderForm);
  // Up to Talos 1.13, that fallback can also validate, because Pulumi's Talos provider generates with 1.13 too. For
  // later versions it cannot, because each adds documents.
  const suitable = suitableTalosctl(talos) ?? (hasDocuments(talos) || ofForm === "talosctl" ? undefined : ofForm);
  const program = suitable ?? ofForm;
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return name;
  };
  // The throwaway secrets are for v1.6, because later versions have an RSA key, which takes seconds to generate.
  const created = secrets ? undefined : talosctl(program, ["gen", "secrets", "--talos-version", "v1.6"], folder);
  if (created && created.status !== 0) return suitable ? failureOf(created) : {};
  secrets ??= readFileSync(join(folder, "secrets.yaml"), "utf8");
  const files = patches.map((patch, index) => write(`patch-${index}.yaml`, patch));
  const args = generationArguments(generation, write("secrets.yaml", secrets), files);
  const generated = talosctl(program, args, folder);
  if (generated.status !== 0 && !suitable) return {};
  if (generated.status === null) return failureOf(generated);
  if (generated.status !== 0) return { error: generated.stderr };
  const text = generated.stdout;
  if (!suitable) return { text, isUnchecked: true };
  const validated = talosctl(program, ["validate", "--mode", "metal", "--config", write("machine.yaml", text)], folder);
  if (validated.status === null) return { text, isUnchecked: true, ...failureOf(validated) };
  return validated.status === 0 ? { text } : { text, error: validated.stderr };
}

function failureOf({ error, signal, stderr }: SpawnSyncReturns<string>): Pick<Generated, "failure"> {
  const isTimeout = (error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT";
  if (isTimeout) return { failure: `talosctl did not finish within ${timeoutSeconds} seconds` };
  return {
    failure: `talosctl failed: ${error?.message ?? (signal ? `it was killed by ${signal}` : reasonOf(stderr))}`,
  };
}

function inFolder<T>(work: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), "orrery-validate-"));
  try {
    return work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function talosctl(program: string, args: string[], cwd: string) {
  return spawnSync(program, args, {
    cwd,
    encoding: "utf8",
    timeout: timeoutSeconds * 1000,
    maxBuffer: 2 ** 27,
    env: toolEnvironment(),
  });
}
