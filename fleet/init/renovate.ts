/** Rules with which Renovate proposes new versions of Talos, Kubernetes and Orrery in a site. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { manifestOf } from "./existing-project.ts";
import type { Files } from "./new-site.ts";

const sharedFile = ["/(^|/)Pulumi\\.shared\\.yaml$/"];

export const renovateRules = {
  $schema: "https://docs.renovatebot.com/renovate-schema.json",
  extends: ["config:recommended"],
  customManagers: [
    {
      customType: "regex",
      description: "Talos in the releases",
      managerFilePatterns: sharedFile,
      matchStrings: ["[\\s{,]talos: +[\"']?(?<currentValue>v\\d[\\w.-]+)"],
      depNameTemplate: "siderolabs/talos",
      datasourceTemplate: "github-releases",
    },
    {
      customType: "regex",
      description: "Kubernetes in the releases. Talos needs a kubelet image of the same version.",
      managerFilePatterns: sharedFile,
      matchStrings: ["[\\s{,]kubernetes: +[\"']?(?<currentValue>\\d[\\d.]+)"],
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
  return { "renovate.json": `${JSON.stringify(renovateRules, undefined, 2)}\n` };
}
