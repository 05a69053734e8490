/** Fetches and renders a chart with Helm. No command changes the cluster. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { run } from "../../util/run-tool.ts";

interface HelmRelease {
  name: string;
  namespace: string;
  /** Path of the chart. */
  archive: string;
  values: object;
}

/** The manifest that Helm has rendered, or its error. The error can contain secrets. */
export type HelmOutput = { manifest: string; error?: undefined } | { error: string };

/** The inputs of a `helm.v3.Release` that name its chart. */
export interface ChartReference {
  chart: string;
  version?: string;
  repositoryOpts?: Partial<Record<"repo" | "caFile" | "certFile" | "keyFile", string>>;
}

/**
 * Runs `work` with the archive of the chart that Pulumi's Kubernetes provider would install. Helm gets no password from
 * the inputs, because it only accepts one as an argument.
 * Source: pulumi-kubernetes v4.32.0, helm_release.go (`resolveChartName`, `locateChart`).
 * @param folder of the project, in which the provider runs
 * @throws Error without Helm's message, which can repeat a token in a URL
 */
export async function withArchive<T>(
  helm: string,
  { chart, version, repositoryOpts = {} }: ChartReference,
  folder: string,
  work: (archive: string) => Promise<T>,
): Promise<T> {
  const { repo = "", caFile, certFile, keyFile } = repositoryOpts;
  const url = URL.canParse(repo) && !chart.startsWith("oci://") ? repo : undefined;
  const name = repo && !url && !chart.includes("/") ? `${repo}/${chart}` : chart;
  const path = resolve(folder, name);
  if (!url && statSync(path, { throwIfNoEntry: false })?.isFile()) return work(path);
  if ([repo, chart].some((each) => URL.parse(each)?.password)) throw new Error("the URL of its chart has a password");
  const options = { repo: url, version, "ca-file": caFile, "cert-file": certFile, "key-file": keyFile };
  const flags = Object.entries(options).flatMap(([flag, value]) => (value ? `--${flag}=${value}` : []));
  const args = !url && existsSync(join(path, "Chart.yaml")) ? ["package", path] : ["pull", name, ...flags];
  return withPrivateFolder(async (_, target) => {
    const what = `helm ${args[0]}`;
    const { code } = await run(helm, [...args, "--destination", target], { cwd: folder, timeoutSeconds: 120, what });
    const [file] = readdirSync(target);
    if (code !== 0 || !file) throw new Error(`\`${what}\` fails for its chart`);
    return work(join(target, file));
  });
}

/** Renders the next revision of an installed release, with the capabilities and the objects of its cluster. */
export async function renderUpgrade(
  helm: string,
  release: HelmRelease,
  kubeconfig: KubeconfigText,
): Promise<HelmOutput> {
  const flags = ["--reset-values", "--take-ownership", "--disable-openapi-validation", "--output", "json"];
  const output = await runHelm(helm, "upgrade", release, flags, kubeconfig);
  if (output.error !== undefined) return output;
  const { manifest = "", hooks = [] } = JSON.parse(output.manifest) as {
    manifest?: string;
    hooks?: { manifest: string }[];
  };
  return { manifest: [manifest, ...hooks.map((hook) => hook.manifest)].map(withLineEnd).join("---\n") };
}

interface TemplateOptions {
  kubernetes: string;
  /** `group/version` and `group/version/Kind`. */
  apis: readonly string[];
  isUpgrade: boolean;
  /** Whether the output includes the folder `crds`. */
  withDefinitions: boolean;
  /** @default `lookup` finds nothing */
  kubeconfig?: KubeconfigText;
}

/** Renders a chart for a cluster that does not need to exist or to have the chart's kinds yet. */
export function renderTemplate(helm: string, release: HelmRelease, options: TemplateOptions): Promise<HelmOutput> {
  const flags = [
    ...["--kube-version", options.kubernetes, "--skip-tests"],
    ...options.apis.map((api) => `--api-versions=${api}`),
    ...(options.isUpgrade ? ["--is-upgrade"] : []),
    ...(options.withDefinitions ? ["--include-crds"] : []),
  ];
  return runHelm(helm, "template", release, flags, options.kubeconfig);
}

/** @throws Error if Helm cannot start, is killed or times out */
function runHelm(
  helm: string,
  command: string,
  { name, namespace, archive, values }: HelmRelease,
  flags: readonly string[],
  kubeconfig: KubeconfigText | undefined,
): Promise<HelmOutput> {
  return withPrivateFolder(async ({ write }) => {
    const args = [
      ...[command, name, archive, "--namespace", namespace, `--dry-run=${kubeconfig ? "server" : "client"}`],
      ...["--values", await write("values.json", JSON.stringify(values))],
      // An empty file keeps Helm away from the user's own clusters.
      ...["--kubeconfig", await write("kubeconfig", kubeconfig ?? "")],
      ...flags,
    ];
    const { code, stdout, stderr } = await run(helm, args, { timeoutSeconds: 120, what: `helm ${command}` });
    if (code === 0) return { manifest: stdout };
    const [, error] = /^Error: (?:UPGRADE FAILED: )?([\s\S]*)/m.exec(stderr) ?? [];
    if (error === undefined) throw new Error(`helm ${command} ended with ${code}`);
    return { error: error.replace(/^Use --debug flag.*/m, "").trim() };
  });
}

function withLineEnd(text: string): string {
  return text.endsWith("\n") ? text : `${text}\n`;
}
