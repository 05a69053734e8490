import assert from "node:assert/strict";
import { join } from "node:path";
import { catalogue } from "../../../src/catalogue/index.ts";
import { imageNames } from "../../../src/config/defaults.ts";
import type { Release } from "../../../src/config/index.ts";
import { leavesOf } from "../../../src/config/leaf-values.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { backupJob } from "../../../src/features/backups/operations/data/openbao/jobs.ts";
import type { DataContext } from "../../../src/features/backups/operations/data/types.ts";
import { imageParts } from "../../../src/model/defaults/images.ts";
import { type ClusterPlan, planCluster } from "../../../src/program/plan/plan.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { imagesIn } from "../../../tools/charts/images.ts";
import { fleet } from "../../support/fleet.ts";
import { problemLines } from "../../support/problem-lines.ts";
import { testShared } from "../../support/site.ts";

type Tags = Release["imageTags"];

const chosen: Tags = Object.fromEntries(imageNames.map((name) => [name, `99.0.0-${name}-chosen`]));

/** Plans the example with all services for downstream clusters, which have the release `plain`. */
function planned(stable: Tags, plain: Tags = stable): ClusterPlan {
  const { shared, clusters } = structuredClone(readStackFiles(join(fleet, "../platform")));
  Object.assign(shared.releases.stable ?? {}, { imageTags: stable });
  Object.assign(shared.releases.plain ?? {}, { imageTags: plain });
  Object.assign(shared.backup ?? {}, { objectLock: true });
  return planCluster("sol", { shared, clusters });
}

/** Returns what the cluster deploys, and what each add-on of the catalogue would deploy in it. */
function contentOf({ facts, addons, downstream, backups }: ClusterPlan): unknown[] {
  const all = catalogue().map((addon) => {
    const settings = addon.settings.parse(addon.example ?? {});
    return [addon.values?.(facts, settings), addon.objectsBefore?.(facts, settings), addon.objects?.(facts, settings)];
  });
  const { clusters = [], services, platform, interfaces, files } = downstream ?? assert.fail();
  return [
    ...[all, backups, services, platform, interfaces, files],
    addons.map(({ values, objectsBefore, objects }) => [values, objectsBefore, objects]),
    clusters.map((each) => [each.services, each.backups]),
  ];
}

function imagesOf(content: unknown): string[] {
  const tags = leavesOf(content).filter(({ path }) => /^(tag|imageTag|imageName)$/.test(String(path.at(-1))));
  return [...new Set([...imagesIn(content), ...tags.map(({ leaf }) => String(leaf))])];
}

describe("imageTags of a release", () => {
  it("select each image of the table, and no other image has a fixed tag", () => {
    const content = contentOf(planned(chosen));
    const found = imagesOf(content);
    assert.deepEqual(
      Object.values(chosen).filter((tag) => !found.some((image) => image.endsWith(tag))),
      [],
    );
    // Intel's plugin follows its chart.
    const others = found.filter((image) => !/-chosen$|^intel\/intel-gpu-plugin:/.test(image));
    assert.deepEqual(others, [], "add the image to src/model/defaults/images.ts");
    const text = JSON.stringify(content);
    const usual = imageNames.map((name) => imageParts(name, { release: {} }).tag);
    assert.deepEqual(
      usual.filter((tag) => [`:${tag}`, `tag: ${tag}`].some((each) => text.includes(each))),
      [],
    );
  });

  it("can have a digest, which only the image with that name gets", () => {
    const digest = (name: string): string => `@sha256:${sha256(name)}`;
    const pinned = Object.fromEntries(imageNames.map((name) => [name, chosen[name] + digest(name)]));
    const found = imagesOf(contentOf(planned(pinned)));
    for (const tag of Object.values(pinned))
      assert.ok(
        found.some((image) => image.endsWith(tag)),
        tag,
      );
    const unpinned = found.filter((image) => image.endsWith("-chosen"));
    assert.deepEqual(unpinned, [chosen.zitadel], "only the login of Zitadel has another image with the same tag");
    const stable = { ...testShared().releases.stable, imageTags: pinned };
    assert.deepEqual(testShared({ releases: { stable } }).releases.stable.imageTags, pinned);
  });

  it("apply to the cluster in which the image runs", () => {
    const { downstream, backups } = planned(undefined, chosen);
    const { clusters, addons } = downstream ?? assert.fail();
    assert.doesNotMatch(JSON.stringify([backups, clusters.map(({ services }) => services)]), /-chosen/);
    assert.match(JSON.stringify(addons.media), /openbao-chosen/);
    assert.match(clusters.find(({ name }) => name === "media")?.backups?.rcloneImage ?? "", /rclone-chosen/);
  });

  it("only add rclone to the output `backups` if it differs from that of the oldest defaults", () => {
    const { backups, downstream } = planned({ rclone: "1.72.0" }, { rclone: "1.71.2" });
    assert.equal(backups?.rcloneImage, "docker.io/rclone/rclone:1.72.0");
    for (const each of downstream?.clusters ?? assert.fail())
      assert.ok(each.backups && !("rcloneImage" in each.backups));
  });

  it("reach the jobs that operations create", () => {
    const backups = planned(chosen).backups ?? assert.fail();
    const context = { ...backups, access: { endpoint: "https://s3.example.net" } } as unknown as DataContext;
    const job = backupJob(backups.items[0] ?? assert.fail(), {}, "folder", context);
    assert.deepEqual(imagesIn(job), [`docker.io/rclone/rclone:${chosen.rclone}`]);
  });

  it("get one error that says what to write", () => {
    const errors = (imageTags: object): string => {
      const stable = { ...testShared().releases.stable, imageTags };
      return problemLines(() => testShared({ releases: { stable } })).join("\n");
    };
    assert.match(errors({ seaweedfs: 4.44 }), /^.*write it in quotes: "4.44"\)$/);
    for (const rclone of ["1.71.2@sha256:1111", `sha256:${"1".repeat(64)}`])
      assert.match(errors({ rclone }), /^.*or a tag with its digest.*$/);
    assert.match(errors({ seaweed: "4.44" }), /^.*unknown key \(did you mean "seaweedfs"\?\)$/);
    assert.match(errors({ ceph: "v19" }), /^.*unknown key \(expected cloudflared, curl, .*$/);
  });

  it("keep the annotation prefix of a newer external-dns, which would otherwise delete records", () => {
    const services = (tag: string): string => JSON.stringify(planned({ "external-dns": tag }).downstream?.clusters);
    assert.ok(services("v0.22.0").includes('"--annotation-prefix=external-dns.alpha.kubernetes.io/"'));
    assert.ok(!services("v0.21.0").includes("--annotation-prefix"));
  });
});
