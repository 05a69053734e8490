/**
 * Pulumi's Kubernetes provider. The Go registry only has 4.25.0, so the patches give it the behavior of the pinned
 * version that Orrery relies on. Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: CHANGELOG.md.
 */
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import manifest from "../../../package.json" with { type: "json" };
import { buildPrograms, type Patch, programsFolder, type Recipe } from "./build.ts";

const module = "github.com/pulumi/pulumi-kubernetes/provider/v4";
const program = "pulumi-resource-kubernetes";
const version = manifest.dependencies["@pulumi/kubernetes"];

const [main, awaiter] = [`cmd/${program}/main.go`, "pkg/await/await.go"];
const [provider, release] = ["pkg/provider/provider.go", "pkg/provider/helm_release.go"];

function replace(file: string, find: string, text: string, times?: number): Patch {
  return { module, file, find, replace: text, times };
}

function prepend(file: string, find: string, lines: string, times?: number): Patch {
  return replace(file, find, `${lines}\n${find}`, times);
}

const recipe: Recipe = {
  name: "kubernetes-provider",
  programs: { [program]: `${module}/cmd/${program}` },
  ldflags: `-X ${module}/pkg/version.Version=v${version}`,
  patches: [
    // The module lacks the generated copies of its schemas, and its libraries are newer here.
    replace(main, "-embed.json", ".json", 2),
    replace(awaiter, "structured-merge-diff/v4", "structured-merge-diff/v6"),

    // `upsertExistingObjects` and `enablePatchForce`, since 4.29.0. Each provider has its own process.
    prepend(awaiter, "func patchForce(", "var Upsert, Force bool"),
    prepend(awaiter, "if metadata.IsAnnotationTrue(inputs, metadata.AnnotationPatchForce)", "if Force { return true }"),
    replace(
      awaiter,
      "if c.ServerSideApply {",
      "isPatch := kinds.IsPatchResource(c.URN, c.Inputs.GetKind())\nif c.ServerSideApply && (Upsert || isPatch) {",
    ),
    prepend(awaiter, "outputs, err = client.Create(", 'options.FieldManager = "pulumi-kubernetes"'),
    prepend(
      provider,
      "vars := req.GetVariables()",
      `isSet := func(name string) bool { return req.GetVariables()["kubernetes:config:"+name] == "true" }
      await.Upsert, await.Force = isSet("upsertExistingObjects"), isSet("enablePatchForce")`,
    ),

    // Nulls and empty lists reach Kubernetes and Helm, since 4.30.0.
    replace(provider, "SkipNulls: true", "SkipNulls: false", 11),
    replace(provider, "SkipNulls:    true", "SkipNulls: false", 15),
    replace(release, "SkipNulls: true", "SkipNulls: false", 5),
    replace(release, "SkipNulls:    true", "SkipNulls: false", 10),
    replace(release, "if allowNullValues {", "if true {"),

    // `takeOwnership`, since 4.33.0, for installations and upgrades.
    prepend(
      release,
      'SkipCrds bool `json:"skipCrds,omitempty"`',
      'TakeOwnership bool `json:"takeOwnership,omitempty"`',
    ),
    prepend(release, "client.Atomic = newRelease.Atomic", "client.TakeOwnership = newRelease.TakeOwnership", 2),
  ],
};

/** Builds the provider unless it exists, and returns its path. It reports the version that the SDK asks for. */
export async function kubernetesProvider(): Promise<string> {
  await buildPrograms(recipe);
  return join(programsFolder(recipe), program);
}

/** Installs the provider as the pinned plugin, in the `PULUMI_HOME` of a test. */
export async function installKubernetesProvider(pulumiHome: string): Promise<void> {
  const binary = await kubernetesProvider();
  const folder = join(pulumiHome, "plugins", `resource-kubernetes-v${version}`);
  mkdirSync(folder, { recursive: true });
  rmSync(join(folder, basename(binary)), { force: true });
  symlinkSync(binary, join(folder, basename(binary)));
}
