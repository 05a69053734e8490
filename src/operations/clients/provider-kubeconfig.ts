import { homedir } from "node:os";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { run, toolEnvironment } from "../../util/run-tool.ts";

/** The settings with which a Kubernetes provider of Pulumi selects its cluster. */
export interface ProviderSettings {
  /** Content or path. @default the user's kubeconfig */
  kubeconfig?: string | object;
  context?: string;
  cluster?: string;
  renderYamlToDirectory?: string;
}

interface Kubeconfig {
  "current-context"?: string;
  contexts?: { name: string; context: { cluster?: string } }[] | null;
}

/**
 * Returns a kubeconfig whose current context is the cluster of a provider; undefined if the provider only writes files.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/util.go (`parseKubeconfigString`).
 * @throws Error if kubectl cannot load it
 */
export async function kubeconfigOfProvider(settings: ProviderSettings): Promise<KubeconfigText | undefined> {
  const { kubeconfig = "", context, cluster, renderYamlToDirectory } = settings;
  if (renderYamlToDirectory) return undefined;
  const given = typeof kubeconfig === "string" ? kubeconfig : JSON.stringify(kubeconfig);
  const isContent = /^\s*\{|\n/.test(given);
  if (isContent && !context && !cluster) return given;

  const { code, stdout } = await withPrivateFolder(async ({ write }) => {
    const path = isContent ? await write("kubeconfig", given) : given.replace(/^~(?=\/)/, homedir());
    // Without `--minify`, kubectl fails if a file of any other context is missing. With it, kubectl drops all other
    // clusters, so it cannot be used if the provider names a cluster.
    const scope = cluster ? [] : ["--minify", ...(context ? [`--context=${context}`] : [])];
    const env = { ...toolEnvironment(), ...(path && { KUBECONFIG: path }) };
    return run("kubectl", ["config", "view", "--flatten", ...scope, "--output", "json"], { env });
  });
  // Don't include kubectl's error, which can quote credentials.
  if (code !== 0) throw new Error("kubectl cannot load the kubeconfig of its provider, or does not find the context");
  const config: Kubeconfig = JSON.parse(stdout);
  if (context) config["current-context"] = context;
  const selected = config.contexts?.find(({ name }) => name === config["current-context"]);
  // Fail here, because kubectl would fall back to localhost without a context.
  if (!selected) throw new Error("the kubeconfig of its provider has no such context");
  if (cluster) selected.context.cluster = cluster;
  return JSON.stringify(config);
}
