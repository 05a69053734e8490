/** Problems in files and manifests of patches that Talos only detects on a running node. */
import { posix } from "node:path";
import { type Problem, pathOf } from "../../../config/problems.ts";
import { secretReference } from "../../../config/secret-text.ts";
import { parseAll } from "../../../config/unique-keys.ts";
import { containerdFile, parseToml } from "../containerd.ts";
import { isDeletion } from "./stack-patches.ts";

const operations = ["create", "append", "overwrite"];

/** Decimal numbers that look like octal permissions; 0o644 is 420. */
const meantAsOctal = new Set<unknown>(
  "400 440 444 500 550 555 600 640 644 660 664 666 700 750 755 770 775 777".split(" ").map(Number),
);

/**
 * Returns the problems of the files in a patch. Source: siderolabs/talos, v1.13.9:
 * internal/app/machined/pkg/runtime/v1alpha1 (`WriteUserFiles`).
 */
export function fileProblems(place: string, { machine }: { machine?: unknown }): Problem[] {
  const { files } = (machine ?? {}) as { files?: unknown };
  if (!Array.isArray(files)) return [];
  return files.flatMap((file, index) => {
    if (isDeletion(file)) return [];
    const { path = "", op, permissions, content } = (file ?? {}) as Record<string, unknown>;
    const at = (key: string) => `${place}.${pathOf(["machine", "files", index, key])}`;
    const problems: Problem[] = [];
    if (!operations.includes(String(op))) {
      problems.push({ path: at("op"), value: op, message: "is not valid", allowed: operations.join(", ") });
    }
    const isOfContainerd = path !== containerdFile && String(path).startsWith("/etc/cri/conf.d/");
    if (op === "create" && !isCreatable(String(path))) {
      const message = "is a place where Talos cannot create files, and nodes would not boot";
      const allowed = isOfContainerd ? containerdFile : "a path below /var";
      problems.push({ path: at("path"), value: path, message, allowed });
    }
    const line = path === containerdFile ? parseToml(content) : undefined;
    if (typeof line === "number") {
      problems.push({ path: at("content"), message: `is not valid TOML in line ${line}, and nodes would not boot` });
    }
    if (meantAsOctal.has(permissions)) {
      const message = "is read as a decimal number, which gives other permissions";
      problems.push({ path: at("permissions"), value: permissions, message, hint: `write 0o${permissions}` });
    }
    return problems;
  });
}

function isCreatable(path: string): boolean {
  return path === containerdFile || /^\/(var\/.|etc\/kubernetes\/manifests\/[^/]+$)/.test(posix.normalize(path));
}

/**
 * Returns the problems of manifests that Talos applies after the bootstrap. It reports them only in the logs of a
 * control plane.
 */
export function manifestProblems(place: string, { cluster }: { cluster?: unknown }): Problem[] {
  const { extraManifests, inlineManifests } = (cluster ?? {}) as Record<string, unknown>;
  const urls = Array.isArray(extraManifests) ? extraManifests : [];
  const inline = Array.isArray(inlineManifests) ? inlineManifests : [];
  const wrongUrls = urls.flatMap((url, index) => {
    if (typeof url !== "string" || /^https:\/\/[^/\s]+\/\S+$/.test(url)) return [];
    const path = `${place}.${pathOf(["cluster", "extraManifests", index])}`;
    return [{ path, value: url, message: "is not valid", allowed: "the URL of a manifest with https://" }];
  });
  const empty = inline.flatMap((manifest, index) => {
    const contents = String(manifest?.contents ?? "");
    // A manifest that is only a `${secret:name}` reference cannot be checked.
    if (isDeletion(manifest) || (contents !== "" && contents.replace(secretReference, "") === "")) return [];
    const isYaml = parseAll(contents, { prettyErrors: false }).every(({ errors }) => errors.length === 0);
    // JSON is valid YAML.
    if (isYaml && /(^|[{,])\s*"?kind"?: *\S/m.test(contents)) return [];
    const path = `${place}.${pathOf(["cluster", "inlineManifests", index, "contents"])}`;
    return {
      path,
      message: isYaml ? "has no Kubernetes object" : "is not valid YAML",
      allowed: "text with apiVersion, kind and metadata",
    };
  });
  return [...wrongUrls, ...empty];
}
