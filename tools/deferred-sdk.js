/**
 * Loads the parts of Pulumi's SDK that the program does not use only when something calls them. They would take half of
 * the time until the program starts. Source: github.com/pulumi/pulumi, v3.259.0: sdk/nodejs/cmd/run.
 */
import { createRequire, Module } from "node:module";

const require = createRequire(import.meta.url);
const requireAsSdk = createRequire(require.resolve("@pulumi/pulumi/package.json"));

// Only dynamic providers serialize functions, which loads TypeScript and npm's Arborist.
const closure = "./runtime/closure";
const serializer = [`${closure}/serializeClosure.js`, `${closure}/codePaths.js`, `${closure}/v8Hooks.js`];
replace(`${closure}/serializeClosure.js`, deferred("serializeClosure", "serializeFunction", "serializeFunctionAsync"));
replace(`${closure}/codePaths.js`, deferred("codePaths", "computeCodePaths"));
// The original starts a debugger and changes a flag of V8, which invalidates all cached code.
replace(`${closure}/v8Hooks.js`, { isInitializedAsync: async () => {} });

// Node.js keeps the positions in the program's files. The original would read the SDK's source maps in every run.
replace("source-map-support/register", {});

if (!process.argv.includes("--tracing") && !process.env.TRACEPARENT) {
  replace("./cmd/run/tracing.js", {
    newSpan: (/** @type {string} */ name) => requireAsSdk("@opentelemetry/api").trace.getTracer("").startSpan(name),
  });
}

/**
 * Puts a replacement for a module into the cache of `require`.
 * @param {string} name relative to the SDK
 * @param {object} exports
 */
function replace(name, exports) {
  const filename = requireAsSdk.resolve(name);
  require.cache[filename] = Object.assign(new Module(filename), { filename, loaded: true, exports });
}

/**
 * Returns functions that load the whole serializer at their first call.
 * @param {string} name of a module of the serializer
 * @param {string[]} functions all that other modules use of it
 */
function deferred(name, ...functions) {
  const original = () => {
    for (const file of serializer.splice(0)) delete require.cache[requireAsSdk.resolve(file)];
    return requireAsSdk(`${closure}/${name}.js`);
  };
  return Object.fromEntries(
    functions.map((key) => [key, (/** @type {unknown[]} */ ...args) => original()[key](...args)]),
  );
}
