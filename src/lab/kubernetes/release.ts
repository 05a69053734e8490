import { readFileSync } from "node:fs";
import { z } from "zod";
import { filesIn } from "../../addons/charts/archive.ts";
import { hasSameValues } from "../../addons/delivery/stored-inputs.ts";
import { mergeValues } from "../../addons/merge.ts";
import { changedKeys, containsUnknown, isRecord, type Properties, unknown } from "../protocol/properties.ts";
import { type CallContext, PartialFailure, type ResourceState, type ResourceType } from "../protocol/provider.ts";
import { checkInputs, failuresOf, unsupported } from "../schema/check-inputs.ts";
import { type Connect, reachable } from "./api.ts";
import { automaticName } from "./automatic-names.ts";
import { readChart, unknownValues } from "./charts.ts";
import {
  installRelease,
  type Outcome,
  type ReleaseInputs,
  releaseState,
  uninstallRelease,
  upgradeRelease,
} from "./helm.ts";

export const releaseToken = "kubernetes:helm.sh/v3:Release";

/** Default timeout of the provider for Helm, in seconds. */
const defaultTimeoutSeconds = 300;

/** The provider has a default for the namespace, which the lab does not support. */
const place = z.looseObject({ name: z.string(), namespace: z.string() });

/** `helm.sh/v3:Release` with the behavior of the real provider. */
export function releaseType(connect: Connect): ResourceType {
  const connected = (verb: string, context: CallContext) =>
    reachable(connect(context), (reason) => `can't ${verb} Helm Release with unreachable cluster: ${reason}`);
  return {
    // The provider stores a second, encrypted copy of the inputs, even if they contain no secrets.
    secretOutputs: ["__inputs"],

    check(given, context) {
      const news = context ? { name: context.olds.name ?? automaticName(context.urn), ...given } : given;
      const failures = [
        ...checkInputs(releaseToken, news),
        ...failuresOf(place, news),
        ...unsupported(news, ["createNamespace", "replace", "repositoryOpts"]),
      ];
      const inputs: Properties = {
        ...news,
        ...(news.skipAwait === true ? {} : { timeout: news.timeout ?? defaultTimeoutSeconds }),
      };
      if (failures.length > 0 || containsUnknown(news)) return { inputs, failures };
      try {
        const chart = readChart(inputs as ReleaseInputs);
        // Helm ignores unknown values. The lab refuses them to find mistakes in the catalogue, so only for its versions.
        const isOtherVersion = filesIn(readFileSync(String(inputs.chart)), /^[^/]+\/values\.yaml$/).length > 0;
        const unknown = !isOtherVersion && isRecord(inputs.values) ? unknownValues(chart.name, inputs.values) : [];
        return {
          // The version in the chart itself.
          inputs: { ...inputs, version: chart.version },
          failures: unknown.map((reason) => ({ property: "values", reason })),
        };
      } catch (error) {
        const reason = `${(error as Error).message}; check the chart name and repository configuration.`;
        return { inputs, failures: [{ property: "chart", reason }] };
      }
    },

    diff(_id, _oldInputs, outputs, news) {
      const edited = changedKeys((outputs.__inputs ?? {}) as Properties, news);
      const changed = [...new Set([...edited, ...driftedKeys(outputs, news)])];
      return { changed, replaces: changed.filter((key) => key === "name" || key === "namespace") };
    },

    previewCreate: (inputs) => ({ ...inputs, status: unknown }),

    async create(inputs, context) {
      const api = connected("create", context);
      const release = inputs as ReleaseInputs;
      const id = `${release.namespace}/${release.name}`;
      const outcome = await installRelease(api, release, () => connect(context));
      return settled(id, inputs, outcome, "was created, but failed to initialize completely", "");
    },

    async read(id, inputs, _outputs, context) {
      const problem = "failed to read resource state due to unreachable cluster";
      const api = reachable(connect(context), () => problem);
      const found = releaseState(api, inputs as ReleaseInputs);
      if (!found) return undefined;
      // The inputs stay. The outputs get the version that runs.
      const { outputs } = settled(id, inputs, found);
      return { id, inputs, outputs: { ...outputs, version: found.status.version ?? inputs.version } };
    },

    async update(id, _oldInputs, _outputs, news, context) {
      const api = connected("update", context);
      const outcome = await upgradeRelease(api, news as ReleaseInputs, () => connect(context));
      return settled(id, news, outcome, "failed to initialize completely", "error running update: ").outputs;
    },

    async delete(_id, inputs, outputs, context) {
      const api = reachable(
        connect(context),
        (reason) => `can't delete Helm Release with unreachable cluster. Reason: "${reason}"`,
      );
      await uninstallRelease(api, { ...outputs, ...inputs } as ReleaseInputs);
    },
  };
}

/**
 * Returns the inputs for which a refresh has found other values. Values that were only added do not count.
 * Source: pulumi-kubernetes v4.32.0, helm_release.go (`Diff`: a three-way merge with the outputs).
 */
function driftedKeys(outputs: Properties, news: Properties): string[] {
  const found = (outputs.values ?? news.values) as Properties;
  return [
    ...(outputs.version === news.version ? [] : ["version"]),
    ...(isRecord(news.values) && !hasSameValues(found, mergeValues(found, news.values)) ? ["values"] : []),
  ];
}

/** Returns the state of a release. @throws PartialFailure if it did not become ready */
function settled(
  id: string,
  inputs: Properties,
  { status, values, failure }: Outcome,
  what = "",
  context = "",
): ResourceState {
  // The provider adds the values in Helm's record to its outputs.
  const merged = values && { values: mergeValues(inputs.values ?? {}, values) };
  const state = { id, outputs: { ...inputs, ...merged, status, __inputs: inputs } };
  if (failure === undefined) return state;
  throw new PartialFailure(
    `Helm release "${id}" ${what}. Use Helm CLI to investigate: ${context}failed to become available within allocated timeout. Error: Helm Release ${id}: ${failure}`,
    state,
  );
}
