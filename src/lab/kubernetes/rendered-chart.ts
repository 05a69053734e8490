/** Renders a real chart with Helm. The lab's placeholder charts have no templates, so Helm is not started for them. */
import { readFileSync } from "node:fs";
import { filesIn } from "../../addons/charts/archive.ts";
import { findHelm } from "../../util/helm.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { run } from "../../util/run-tool.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { documentsIn } from "./documents.ts";

interface Request {
  name: string;
  namespace: string;
  /** Path of the archive. */
  chart: string;
  values?: object;
}

/**
 * Returns the objects of a chart, without its hooks; undefined if it has no templates, or if Helm is not installed.
 * @throws Error with Helm's message
 */
export async function renderChart(
  api: ClusterApi,
  { name, namespace, chart, values = {} }: Request,
  isUpgrade: boolean,
): Promise<KubernetesObject[] | undefined> {
  if (filesIn(readFileSync(chart), /^[^/]+\/(templates|charts)\//).length === 0) return undefined;
  const { program } = await findHelm();
  if (!program) return undefined;
  const version = api.all("nodes")[0]?.status?.nodeInfo?.kubeletVersion;
  const kinds = Object.keys(api.state.definitions).flatMap((kind) => [kind, kind.replace(/\/[^/]+$/, "")]);
  const { code, stdout, stderr } = await withPrivateFolder(async ({ write }) =>
    run(program, [
      ...["template", name, chart, "--namespace", namespace, "--no-hooks"],
      ...["--values", await write("values.json", JSON.stringify(values))],
      ...(version ? ["--kube-version", version] : []),
      ...(kinds.length > 0 ? ["--api-versions", [...new Set(kinds)].join(",")] : []),
      ...(isUpgrade ? ["--is-upgrade"] : []),
    ]),
  );
  if (code !== 0) throw new Error(stderr.replace(/^Error: |Use --debug flag.*/g, "").trim());
  return documentsIn(stdout);
}
