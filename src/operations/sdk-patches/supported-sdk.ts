/**
 * Checks that the installed Pulumi SDK works with these patches. The files in this folder use private parts of Pulumi's
 * SDK, which otherwise reports success for a program that has lost a call, so that the engine deletes resources. No
 * file outside this folder may use private parts. Pulumi promises no compatibility for these parts, so this file checks
 * their source.
 * Delete this file when this folder has no patches left, but keep the check of `oldestSdk`.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { messageOf } from "../../model/message.ts";

/**
 * The oldest supported Pulumi SDK.
 * Older versions log the results of functions in plain text, such as machine configurations with all keys.
 */
export const oldestSdk = "3.279.0";

const hint = `run: npm install --save-exact @pulumi/pulumi@${oldestSdk}`;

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
  { file: "log/index.js", name: "hasErrors", code: [/\.logErrorCount\b/] },
];

/** Code that the other patches rely on. A change of it cannot delete anything, so it only causes a warning. */
const ofOtherPatches: { risk: string; code: Record<string, RegExp> }[] = [
  {
    // engine-transforms.ts
    risk: "guards can misjudge resources that your transforms change",
    code: {
      "runtime/callbacks.js": /async registerTransform\(.*transform failed.*\._callbacks\b/s,
      "runtime/settings.js": /\.callbacks\b/,
    },
  },
  {
    // step-options.ts
    risk: "`up` can refuse to create or delete your own Kubernetes resources",
    code: {
      "runtime/callbacks.js":
        /ResourceHookRequest\.deserializeBinary\(bytes\);(\s*const [^;]*;)*\s*await hook\.callback\(/,
    },
  },
  {
    // engine-channel.ts
    risk: "hooks can continue after the engine was killed",
    code: { "proto/engine_grpc_pb.js": /@grpc\/grpc-js/, "runtime/settings.js": /\bEngineClient\(/ },
  },
  {
    // late-failure.ts
    risk: "a refused preview can end with exit code 0",
    code: { "automation/server.js": /\bhasErrors\b/, "cmd/run/index.js": /\bbeforeExit\b/ },
  },
  {
    // end-of-plan.ts, all-resources.ts
    risk: "a preview of plain Pulumi can lack its summary, or have a wrong one",
    code: {
      "runtime/settings.js": /getMonitor\(\).*\.signalAndWaitForShutdown\(/s,
      "resource.js": /\b__childResources\b/,
    },
  },
  {
    // mock-monitor.ts
    risk: "tests with setMocks can fail",
    code: { "runtime/mocks.js": /new MockMonitor\(/, "runtime/callbacks.js": /monitor\.registerResourceHook\(/ },
  },
  {
    // mock-config.ts
    risk: "tests with SiteMocks can lack the stack's configuration",
    code: {
      "runtime/config.js": /store\.config\[exports\.configEnvKey\] = /,
      "runtime/mocks.js": /this\.mocks = mocks/,
    },
  },
];

/** Returns a warning for each change of the SDK that affects a patch, but for which `checkSdk` does not refuse it. */
export function sdkWarnings(read: (file: string) => string = sdkSource): string[] {
  return ofOtherPatches.flatMap(({ risk, code }) => {
    const changed = Object.entries(code).flatMap(([file, pattern]) => (pattern.test(read(file)) ? [] : file));
    if (changed.length === 0) return [];
    return `this version of @pulumi/pulumi has changed ${changed.join(" and ")}, so ${risk}; ${hint}`;
  });
}

/** Reads a file of the SDK without running it. A file that has moved counts as empty. */
export function sdkSource(file: string): string {
  try {
    return readFileSync(require.resolve(`@pulumi/pulumi/${file}`), "utf8");
  } catch {
    return "";
  }
}

/**
 * Checks that the installed SDK works as the patches expect.
 * @param isInline whether the program runs in the process of the Automation API
 * @throws pulumi.RunError if the SDK is too old or has changed
 */
export function checkSdk(isInline = false, load: LoadSdk = (file) => require(`@pulumi/pulumi/${file}`)): void {
  const version = String(load("package.json").version);
  const refuse = (reason: string) =>
    new pulumi.RunError(`@pulumi/pulumi ${version} is not supported, because ${reason}; ${hint}`);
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
