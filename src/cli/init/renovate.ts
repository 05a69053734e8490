/** Rules with which Renovate proposes new versions in a site. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import { readText } from "../../config/text-file.ts";
import { images } from "../../model/defaults/images.ts";
import { manifestOf } from "./existing-project.ts";
import type { Files } from "./new-site.ts";
import { chartRule, chartRuleDescription, limitRules } from "./renovate-charts.ts";

const sharedFile = ["/(^|/)Pulumi\\.shared\\.yaml$/"];

/** Matches the value of a key, after an anchor and without a leading v. */
function versionOf(key: string): string[] {
  return [`[\\s{,]["']?${key}["']? *:\\s+(?:&\\S+\\s+)?["']?[vV]?(?<currentValue>\\d+\\.\\d+\\.[\\w.-]+)`];
}

const withoutV = "^v(?<version>.+)$";

/** Matches a chart in an add-on file, whose fields can have any order. */
function addonFileRule(scheme: string, description: string) {
  const field = (key: string, value: string): string => `[^{}]*\\b${key}:\\s*["']${value}["'][^{}]*`;
  return {
    customType: "regex",
    description,
    managerFilePatterns: ["/(^|/)addons/.+\\.m?[jt]s$/"],
    matchStringsStrategy: "recursive",
    matchStrings: [
      field("repository", `(?<url>${scheme}://(?<registry>[^"']+?))/?`),
      field("name", `(?<depName>[^"']+)`),
      `\\bversion:\\s*["'](?<currentValue>[^"']+)`,
    ],
    versioningTemplate: "semver",
  };
}

const imageRuleDescription = "Image tags in the releases. Each run of init writes this rule again.";
const imageRepositories = Object.fromEntries(
  Object.entries(images).map(([name, image]) => [name, image.split(":")[0]]),
);

/**
 * JSONata. Renovate only replaces a tag together with its digest if the file contains `depName`, so such an image gets
 * the name of its key.
 * Source: github.com/renovatebot/renovate, c2dd4f856f: lib/workers/repository/update/branch/auto-replace.ts (`firstIndexOf`).
 */
const imageQuery = `config.\`orrery:shared\`.releases.*.imageTags.$each($, function($v, $k) {(
  $image := $lookup(${JSON.stringify(imageRepositories)}, $k);
  $parts := $split($string($v), '@');
  { 'depName': $parts[1] ? $k : $image, 'packageName': $image, 'currentValue': $parts[0], 'currentDigest': $parts[1] }
)})[packageName]`.replace(/\s+/g, " ");

const rules = {
  $schema: "https://docs.renovatebot.com/renovate-schema.json",
  extends: ["config:recommended"],
  customManagers: [
    {
      customType: "regex",
      description: "Talos in the releases",
      managerFilePatterns: sharedFile,
      matchStrings: versionOf("talos"),
      extractVersionTemplate: withoutV,
      depNameTemplate: "siderolabs/talos",
      datasourceTemplate: "github-releases",
    },
    {
      customType: "regex",
      description: "Kubernetes in the releases. Talos needs a kubelet image of the same version.",
      managerFilePatterns: sharedFile,
      matchStrings: versionOf("kubernetes"),
      depNameTemplate: "kubernetes",
      packageNameTemplate: "ghcr.io/siderolabs/kubelet",
      extractVersionTemplate: "^v(?<version>\\d+\\.\\d+\\.\\d+)$",
      datasourceTemplate: "docker",
      versioningTemplate: "semver",
    },
    {
      customType: "regex",
      description: "Orrery from the tarball of a release. Renovate finds a Git URL with a tag without this rule.",
      managerFilePatterns: ["/(^|/)package\\.json$/"],
      matchStrings: [
        '"orrery": *"https://github\\.com/(?<packageName>[^/"]+/[^/"]+)/releases/download/(?<currentValue>v[^/"]+)/orrery\\.tgz"',
      ],
      depNameTemplate: "orrery",
      datasourceTemplate: "github-releases",
    },
    {
      customType: "regex",
      description: "Cilium in the releases",
      managerFilePatterns: sharedFile,
      matchStrings: versionOf("cilium"),
      depNameTemplate: "cilium",
      registryUrlTemplate: "https://helm.cilium.io",
      datasourceTemplate: "helm",
    },
    {
      customType: "regex",
      description: "Gateway API in the releases",
      managerFilePatterns: sharedFile,
      matchStrings: versionOf("gatewayApi"),
      depNameTemplate: "gateway-api",
      packageNameTemplate: "kubernetes-sigs/gateway-api",
      extractVersionTemplate: withoutV,
      datasourceTemplate: "github-releases",
    },
    {
      customType: "jsonata",
      description: "Custom extensions in the releases. The official ones follow Talos.",
      fileFormat: "yaml",
      managerFilePatterns: sharedFile,
      matchStrings: [
        "config.`orrery:shared`.releases.*.customExtensions.$match(image, /^([^@]+):([\\w.-]+)@?(sha256:\\w+|)$/).{ 'depName': groups[0], 'currentValue': groups[1], 'currentDigest': groups[2] }",
      ],
      datasourceTemplate: "docker",
    },
    {
      customType: "jsonata",
      description: imageRuleDescription,
      fileFormat: "yaml",
      managerFilePatterns: sharedFile,
      matchStrings: [imageQuery],
      datasourceTemplate: "docker",
    },
    {
      ...addonFileRule("https?", "Charts in add-on files"),
      registryUrlTemplate: "{{{url}}}",
      datasourceTemplate: "helm",
    },
    {
      ...addonFileRule("oci", "Charts from registries in add-on files"),
      packageNameTemplate: "{{{registry}}}/{{{depName}}}",
      datasourceTemplate: "docker",
    },
  ],
  packageRules: [
    {
      description: "An upgrade restarts nodes or control planes, and passes through every minor version",
      matchDepNames: ["siderolabs/talos", "kubernetes"],
      separateMinorPatch: true,
      separateMultipleMinor: true,
      automerge: false,
    },
    {
      description: "Renovate does not update the lock file for a tarball",
      matchManagers: ["custom.regex"],
      matchDepNames: ["orrery"],
      prBodyNotes: ["Run `npm install` on this branch and commit package-lock.json."],
    },
    {
      description: "The tags of MinIO are dates",
      matchPackageNames: [imageRepositories.minio, imageRepositories["minio-client"]],
      versioning: "regex:^RELEASE\\.(?<major>\\d{4})-(?<minor>\\d{2})-(?<patch>\\d{2})T[\\d-]+Z$",
    },
    {
      // The rule of the preset `helpers:pinGitHubActionDigests`. As a rule, it also reaches existing files.
      description: "The workflows have the secrets of the fleet, and the tag of an action can move",
      matchDepTypes: ["action"],
      pinDigests: true,
    },
    {
      description: "Orrery decides the version of the Pulumi SDK",
      matchPackageNames: ["@pulumi/pulumi"],
      enabled: false,
    },
  ],
};

/** Renovate only reads the first configuration that it finds, so a new `renovate.json` would hide these. */
const otherFiles = ["renovate", ".github/renovate", ".gitlab/renovate", ".renovaterc"]
  .flatMap((name) => [`${name}.json`, `${name}.json5`, `${name}.jsonc`])
  .concat(".renovaterc");

/** Returns `renovate.json`, unless the project configures Renovate in another file. */
export function renovateFiles(folder: string): Files {
  const hasOther = otherFiles.some((name) => name !== "renovate.json" && existsSync(join(folder, name)));
  if (hasOther || "renovate" in manifestOf(folder)) return {};
  return { "renovate.json": `${JSON.stringify(rulesFor(folder), undefined, 2)}\n` };
}

function rulesFor(folder: string) {
  return {
    ...rules,
    customManagers: [...rules.customManagers, chartRule(folder)],
    packageRules: [...rules.packageRules, ...limitRules(folder)],
  };
}

/**
 * Returns `renovate.json` with the rules that it lacks; undefined if it is complete, or if `init` has not created it. Rules
 * are identified by their descriptions, and the user's changes stay.
 */
export function completedRenovateFile(folder: string): string | undefined {
  const found = readRules(folder);
  const isSame = (a: unknown) => (b: unknown) => valueAt(a, ["description"]) === valueAt(b, ["description"]);
  const listOf = (key: string): object[] => [valueAt(found, [key]) ?? []].flat() as object[];
  if (!listOf("customManagers").some((rule) => rules.customManagers.some(isSame(rule)))) return undefined;
  const wanted = rulesFor(folder);
  const complete = (key: "customManagers" | "packageRules"): object[] => [
    // A later rule overrides an earlier one, so the user's come last.
    ...wanted[key].filter((rule) => !listOf(key).some(isSame(rule))),
    ...listOf(key).map((rule) => {
      const isStale = [chartRuleDescription, imageRuleDescription].includes(String(valueAt(rule, ["description"])));
      const current = wanted.customManagers.find(isSame(rule));
      return isStale && current ? { ...current, ...rule, matchStrings: current.matchStrings } : rule;
    }),
  ];
  const next = { ...found, customManagers: complete("customManagers"), packageRules: complete("packageRules") };
  return isDeepStrictEqual(found, next) ? undefined : `${JSON.stringify(next, undefined, 2)}\n`;
}

/** Returns undefined for a file with comments, which an edit would lose. */
function readRules(folder: string): object | undefined {
  try {
    return JSON.parse(readText(join(folder, "renovate.json")).trim());
  } catch {
    return undefined;
  }
}
