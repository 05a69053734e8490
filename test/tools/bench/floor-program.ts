/**
 * Runs the Pulumi engine alone, with plain resources and a provider that does nothing. Prints the duration in
 * milliseconds.
 *     node test/tools/bench/floor-program.ts up|preview <folder> <resources> <bytes of input each>
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { automation, CustomResource } from "@pulumi/pulumi";
import type { LabProvider, ResourceType } from "../../../src/lab/protocol/provider.ts";
import { serveProvider } from "../../../src/lab/protocol/serve.ts";

const [verb, folder = "", count = "0", size = "0"] = process.argv.slice(2);

const plain: ResourceType = {
  check: (inputs) => ({ inputs, failures: [] }),
  diff: () => ({ changed: [], replaces: [] }),
  create: async (inputs) => ({ id: String(inputs.name), outputs: inputs }),
  read: async (id, _, outputs) => ({ id, outputs }),
  update: async (_id, _inputs, _outputs, news) => news,
  delete: async () => {},
};

class Plain extends CustomResource {
  constructor(name: string, text: string) {
    super("floor:index:Plain", name, { name, text });
  }
}

const provider: LabProvider = {
  name: "floor",
  version: "1.0.0",
  checkConfig: () => [],
  resources: { "floor:index:Plain": plain },
  functions: {},
};

const served = await serveProvider(provider, { enter: async () => {}, leave: async () => {} });
const state = join(folder, "state");
mkdirSync(state, { recursive: true });

const stack = await automation.LocalWorkspace.createOrSelectStack(
  {
    stackName: "floor",
    projectName: "floor",
    program: async () => {
      const text = "x".repeat(Number(size));
      for (let index = 0; index < Number(count); index += 1) {
        new Plain(`plain-${index}`, text);
      }
    },
  },
  {
    workDir: folder,
    envVars: {
      PULUMI_BACKEND_URL: pathToFileURL(state).href,
      PULUMI_CONFIG_PASSPHRASE: "floor",
      PULUMI_DEBUG_PROVIDERS: served.attachment,
      PULUMI_HOME: join(folder, "pulumi"),
      // As in previews of the Orrery CLI.
      PULUMI_PARALLEL_DIFF: "true",
      PULUMI_SKIP_UPDATE_CHECK: "1",
    },
  },
);
const started = performance.now();
await (verb === "up" ? stack.up({ suppressOutputs: true }) : stack.preview({ suppressOutputs: true }));
console.log(performance.now() - started);
served.close();
