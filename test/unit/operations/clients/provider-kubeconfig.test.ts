import { readFileSync } from "node:fs";
import { kubeconfigOfProvider } from "../../../../src/operations/clients/provider-kubeconfig.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";
import { table } from "../../../support/tables.ts";

const contexts = ["a", "b"].map((name) => ({ name, context: { cluster: name } }));
const config = { "current-context": "a", contexts };
const text = JSON.stringify(config);

table(
  "the kubeconfig of a Kubernetes provider",
  async ({ answer = { code: 0, stdout: text }, ...settings }) => {
    let source = "as given";
    const restore = replaceTools((_, args, { env }) => {
      const file = env.KUBECONFIG === process.env.KUBECONFIG ? "the user's" : env.KUBECONFIG;
      const isCopy = settings.kubeconfig === text && readFileSync(file, "utf8") === text;
      source = [isCopy ? "a copy" : file, ...args.slice(3, -2)].join(" ");
      return processOf({ stderr: "token: secret", ...answer });
    });
    const result = await kubeconfigOfProvider(settings).finally(restore);
    if (!result) return undefined;
    const found = JSON.parse(result);
    return `${found.contexts.find(({ name }) => name === found["current-context"]).context.cluster}, ${source}`;
  },
  [
    ["is its text", { kubeconfig: text }, "a, as given"],
    ["is its object", { kubeconfig: config }, "a, as given"],
    ["is its file", { kubeconfig: "/etc/other" }, "a, /etc/other --minify"],
    ["is the user's by default", {}, "a, the user's --minify"],
    ["has its context", { kubeconfig: text, context: "b" }, "b, a copy --minify --context=b"],
    ["has its cluster", { cluster: "b" }, "b, the user's"],
    ["is none if it writes files", { renderYamlToDirectory: "out" }, undefined],
    ["is never a guess", { context: "c", cluster: "b" }, "error: the kubeconfig of its provider has no such context"],
    [
      "is not quoted in an error",
      { answer: { code: 1, stdout: "" } },
      "error: kubectl cannot load the kubeconfig of its provider, or does not find the context",
    ],
  ],
);
