/** Compares the images of servers whose older minor versions may not read the data of newer ones. Pure functions. */

import { openbaoOfChart, openbaoPatchOfChart, zitadelOfChart } from "../../addons/versions/earlier-versions.compat.ts";
import { tagPath } from "../../addons/versions/image-values.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import type { ImageName } from "../../config/defaults.ts";
import { locate, type Problem, pathOf, sharedKey, stackFileName } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { imageParts, withoutDigest } from "../../model/defaults/images.ts";
import { sharedStack } from "../names.ts";
import { type Objects, objectsOfAddon, tagIn, valuesIn } from "./delivered-addons.ts";
import type { ChartId, ChartsPlan } from "./planned-charts.ts";
import { versionsIn } from "./stored-charts.ts";

interface Server {
  /** Name of both the add-on and its image. */
  name: "openbao" | "seaweedfs" | "zitadel";
  /** Path of the tag in its chart values. @default the image is in its objects */
  value?: readonly string[];
  /** The tag that the chart uses if `value` is not set, by chart version. */
  ofChart?: Readonly<Record<string, string>>;
  /** The tag that Orrery gives an older chart instead of the default, by its version. */
  patchOfChart?: Readonly<Record<string, string>>;
}

const servers: readonly Server[] = [
  { name: "openbao", value: tagPath("openbao"), ofChart: openbaoOfChart, patchOfChart: openbaoPatchOfChart },
  { name: "seaweedfs" },
  { name: "zitadel", value: tagPath("zitadel"), ofChart: zitadelOfChart },
];

interface ImageStep extends ChartId {
  from: string;
  to: string;
  isUpgrade: boolean;
  /** Whether `imageTags` in `Pulumi.shared.yaml` sets the new tag explicitly. */
  isNamed: boolean;
  /** Path of the tag below `orrery:shared`. */
  releasePath: string;
}

/**
 * Returns the images whose minor version changes, unless the new tag comes from the user's `values`.
 * @param before the objects in the Pulumi state, or in the files rendered for Git
 */
export function imageSteps(plan: ChartsPlan, before: Objects): ImageStep[] {
  const own = { name: undefined, facts: plan.facts, addons: plan.addons };
  return [own, ...(plan.managed ?? [])].flatMap(({ name: cluster, facts, addons }) =>
    servers.flatMap(({ name, value, ofChart = {}, patchOfChart = {} }): ImageStep | [] => {
      const planned = addons.find((addon) => addon.name === name);
      if (!planned) return [];
      const { repository, tag } = imageParts(name, facts);
      const from = serverTagIn(before, name, cluster);
      const to = value
        ? (valueAt(planned.values, value) ?? ofChart[planned.version])
        : tagIn(planned.objects, repository);
      const selected = [tag, ofChart[planned.version], patchOfChart[planned.version]];
      if (!isVersion(from) || !isVersion(to) || !selected.includes(to)) return [];
      const step = compareVersions(minorOf(withoutDigest(to)), minorOf(withoutDigest(from)));
      if (step === 0) return [];
      const releasePath = pathOf(["releases", facts.releaseName, "imageTags", name]);
      return {
        addon: name,
        cluster,
        from,
        to,
        isUpgrade: step > 0,
        isNamed: facts.release.imageTags?.[name] === to,
        releasePath,
      };
    }),
  );
}

/** Returns the tag that an image has in a state or in rendered files; undefined if they do not show it. */
export function deliveredTag(objects: Objects, name: ImageName, cluster?: string): string | undefined {
  if (!servers.some((server) => server.name === name)) return cluster ? undefined : tagIn(objects, repositoryOf(name));
  const tag = serverTagIn(objects, name, cluster);
  return isVersion(tag) ? tag : undefined;
}

function serverTagIn(objects: Objects, name: ImageName, cluster: string | undefined): unknown {
  const id = { addon: name, cluster };
  const { value, ofChart = {} } = servers.find((server) => server.name === name) ?? {};
  if (!value) return tagIn(objectsOfAddon(objects, id, "-objects"), repositoryOf(name));
  // Skip empty values, because they mean that the real values are unknown.
  const values = objectsOfAddon(objects, id, "-values")
    .map(valuesIn)
    .find((each) => Object.keys(each ?? {}).length > 0);
  return values && (valueAt(values, value) ?? ofChart[versionsIn(objects)(id) ?? ""]);
}

function repositoryOf(name: ImageName): string {
  return imageParts(name, { release: {} }).repository;
}

function isVersion(tag: unknown): tag is string {
  return typeof tag === "string" && /^v?\d+\.\d+/.test(tag);
}

/**
 * Refuses downgrades to a tag that `imageTags` doesn't set explicitly, such as after the user has reverted `defaults`.
 * The problems point to `Pulumi.shared.yaml`.
 */
export function imageStepProblems(plan: ChartsPlan, before: Objects): Problem[] {
  const problems = imageSteps(plan, before)
    .filter(({ isUpgrade, isNamed }) => !isUpgrade && !isNamed)
    .map(({ addon, cluster = plan.facts.name, from, to, releasePath }) => ({
      path: releasePath,
      message: `cluster ${cluster} has ${addon} ${from}, and would get ${to}, which may not read its data`,
      hint: `set it to "${from}"; to downgrade anyway, set it to "${to}"`,
    }));
  return locate(problems, stackFileName(sharedStack), sharedKey);
}
