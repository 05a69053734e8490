/** Creates certificate authorities and client certificates with `talosctl`, without a node. */
import { readFile } from "node:fs/promises";
import { parse, stringify } from "yaml";
import { withPrivateFolder } from "../../machines/tools/private-folder.ts";
import { talosctlPath } from "../../machines/tools/required-tools.ts";
import { reasonOf, run, ToolError } from "../../machines/tools/run-tool.ts";
import type { Api, Authority } from "./record.ts";

/** Credentials for an API; PEM, base64 encoded. `ca` can contain several certificates. */
export interface Credentials extends Authority {
  ca: string;
}

/** Name of each authority in a secrets bundle. */
export const bundleKeys = { talos: "os", kubernetes: "k8s" } as const;

export async function createAuthority(api: Api, talos: string): Promise<Authority> {
  const { crt, key } = (await createBundle(talos)).certs[bundleKeys[api]];
  return { crt, key };
}

/** Issues an administrator's certificate for the Talos API, which is valid for a year. */
export async function issueTalosClient(authority: Authority, talos: string): Promise<Credentials> {
  const bundle = await createBundle(talos);
  bundle.certs.os = authority;
  return withPrivateFolder(async ({ write }) => {
    const secrets = ["--with-secrets", await write("secrets.yaml", stringify(bundle))];
    const output = ["--output-types", "talosconfig", "--output", "-"];
    return credentialsIn(await generate(talos, ["config", "cluster", "https://localhost:6443", ...secrets, ...output]));
  });
}

function createBundle(talos: string): Promise<{ certs: Record<"os" | "k8s", Authority> }> {
  return withPrivateFolder(async ({ write }) => {
    const file = await write("secrets.yaml", "");
    // Later versions only differ in the RSA key for service accounts, which takes seconds to generate.
    await generate(talos, ["secrets", "--talos-version", "v1.6", "--force", "--output-file", file]);
    return parse(await readFile(file, "utf8"), { prettyErrors: false });
  });
}

async function generate(talos: string, args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(talosctlPath(talos), ["gen", ...args]);
  if (code !== 0) throw new ToolError(`talosctl gen ${args[0]} failed: ${reasonOf(stderr)}`);
  return stdout;
}

/** Lines with each value in a talosconfig or a kubeconfig. Talos and its provider write one context. */
const lines = {
  ca: /^( +(?:ca|certificate-authority-data): )(\S+)$/m,
  crt: /^( +(?:crt|client-certificate-data): )(\S+)$/m,
  key: /^( +(?:key|client-key-data): )(\S+)$/m,
};

/** Reads a talosconfig or a kubeconfig. Values that it does not contain are empty. */
export function credentialsIn(config: string): Credentials {
  const read = (line: RegExp) => line.exec(config)?.[2] ?? "";
  return { ca: read(lines.ca), crt: read(lines.crt), key: read(lines.key) };
}

/** Returns a talosconfig or a kubeconfig with other credentials. All other text stays the same. */
export function withCredentials(config: string, { ca, crt, key }: Credentials): string {
  return config.replace(lines.ca, `$1${ca}`).replace(lines.crt, `$1${crt}`).replace(lines.key, `$1${key}`);
}

/** Returns the PEM text of base64 encoded certificates. */
export function pemOf(...certificates: string[]): string {
  return certificates.map((each) => Buffer.from(each, "base64").toString()).join("");
}

/** Joins base64 encoded certificates. */
export function joined(...certificates: string[]): string {
  return Buffer.from(pemOf(...certificates)).toString("base64");
}
