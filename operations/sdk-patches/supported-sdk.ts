/**
 * The files in this folder use private parts of Pulumi's SDK, because it otherwise reports success for a program that
 * has lost a call, and the engine then deletes resources. No other file may do so.
 */
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import semver from "semver";
import { messageOf } from "../../facts/message.ts";

/** Older versions log the results of functions in plain text, such as machine configurations with all keys. */
const oldestSdk = "3.279.0";

const require = createRequire(import.meta.url);

/** Loads a file of the SDK. */
export type LoadSdk = (file: string) => Record<string, unknown>;

/** A private function or class, and the code in it that the patches rely on. */
interface Reliance {
  file: string;
  name: string;
  code: RegExp[];
}

const ofEveryProgram: Reliance[] = [
  { file: "runtime/state.js", name: "LocalStore", code: [/this\.terminated = false/, /rpcDone:/] },
  { file: "runtime/state.js", name: "getLocalStore", code: [/global(This)?\.asyncLocalStorage\.getStore\(\)/] },
  { file: "runtime/state.js", name: "getStore", code: [/global(This)?\.globalStore/] },
  { file: "runtime/settings.js", name: "terminateRpcs", code: [/\.terminated = true;\s*disconnectSync\(/] },
  { file: "runtime/settings.js", name: "disconnectSync", code: [/\bengine = undefined/] },
  { file: "runtime/resource.js", name: "registerResource", code: [/terminateRpcs\b/, /rpcKeepAlive\b/] },
  { file: "runtime/settings.js", name: "rpcKeepAlive", code: [/settings\.rpcDone =/] },
  { file: "runtime/index.js", name: "waitForRPCs", code: [/settings\.rpcDone/] },
  { file: "runtime/stack.js", name: "Stack", code: [/this\.outputs = /] },
  { file: "runtime/stack.js", name: "runInPulumiStack", code: [/\.outputs\.promise\(\)/] },
  { file: "resource.js", name: "Resource", code: [/parent\??\.__transformations/, /this\.__protect = /] },
];

const ofInlinePrograms: Reliance[] = [
  {
    file: "automation/server.js",
    name: "LanguageServer",
    code: [/\brun\(call, callback\)/, /\(this\.program\)/, /withLocalStorage\b/, /process\.on\("unhandledRejection"/],
  },
  { file: "runtime/settings.js", name: "getMonitor", code: [/grpcClientOptions/] },
];

/**
 * Checks that the installed SDK works as the patches expect.
 * @param isInline whether the program runs in the process of the Automation API
 * @throws pulumi.RunError if the SDK is too old or has changed
 */
export function checkSdk(isInline = false, load: LoadSdk = (file) => require(`@pulumi/pulumi/${file}`)): void {
  const version = String(load("package.json").version);
  const refuse = (reason: string) =>
    new pulumi.RunError(
      `@pulumi/pulumi ${version} is not supported, because ${reason}; run: npm install --save-exact @pulumi/pulumi@${oldestSdk}`,
    );
  if (semver.lt(version, oldestSdk)) throw refuse("its debug logs contain secrets");
  const changed = [...ofEveryProgram, ...(isInline ? ofInlinePrograms : [])].filter((each) => !holds(each, load));
  if (changed.length === 0) return;
  const parts = changed.map(({ file, name }) => `${name} in ${file}`).join(", ");
  throw refuse(`parts have changed that Orrery needs to prevent deletions after a lost connection (${parts})`);
}

function holds({ file, name, code }: Reliance, load: LoadSdk): boolean {
  try {
    const source = String(load(file)[name]);
    return code.every((pattern) => pattern.test(source));
  } catch (error) {
    if (/Cannot find module|not defined by "exports"/.test(messageOf(error))) return false;
    throw error;
  }
}
