import semver from "semver";
import { minorOf } from "../../config/compatibility.ts";
import type { SharedConfig } from "../../config/shared.ts";
import { messageOf } from "../../facts/message.ts";
import { download } from "../../machines/tools/download.ts";

const text = async (url: string, mirror = "ORRERY_CHART_MIRROR") =>
  String(await download(url, {}, { mirror, timeoutMs: 20_000 }));

/** Each returns published versions, including the newest, and the newest patch of the current one. */
const sources = {
  talos: async () => JSON.parse(await text("https://factory.talos.dev/versions", "ORRERY_IMAGE_MIRROR")) as string[],
  kubernetes: (current: string) =>
    Promise.all(["stable", `stable-${minorOf(current)}`].map((name) => text(`https://dl.k8s.io/release/${name}.txt`))),
  async cilium() {
    // The repository also has other charts.
    const index = await text("https://helm.cilium.io/index.yaml");
    return [...index.matchAll(/\bcilium-(\d[\w.-]*)\.tgz/g)].map(([, version = ""]) => version);
  },
};

const names = { talos: "Talos", kubernetes: "Kubernetes", cilium: "Cilium" };

/** Returns the newer versions for each release, and the sources that did not answer. */
export async function newerVersions(releases: SharedConfig["releases"]): Promise<string[]> {
  const checks = Object.entries(releases).flatMap(([name, release]) =>
    (["talos", "kubernetes", "cilium"] as const).map(async (part) => {
      const current = release[part];
      try {
        const published = (await sources[part](current)).flatMap((version) => semver.clean(version) ?? []);
        const newest = [`~${current}`, "*"].flatMap((range) => semver.maxSatisfying(published, range) ?? []);
        const newer = [...new Set(newest)].filter((version) => semver.gt(version, current));
        const written = newer.map((version) => (current.startsWith("v") ? `v${version}` : version));
        return newer.length > 0 ? [`release ${name}: ${names[part]} ${current} -> ${written.join(" or ")}`] : [];
      } catch (error) {
        return [`the newest version of ${names[part]} is not known: ${messageOf(error)}`];
      }
    }),
  );
  return [...new Set((await Promise.all(checks)).flat())];
}
