import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { compareObjects } from "../../../../operations/charts/compare.ts";
import { objectsIn } from "../../../../operations/charts/manifest.ts";
import { maskOf } from "../../../../operations/charts/secrecy.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";

describe("the comparison of a chart with its cluster", () => {
  const object = (kind: string, content: object, metadata = {}, apiVersion = "v1") => ({
    ...{ apiVersion, kind, ...content },
    metadata: { name: "web", namespace: "shop", ...metadata },
  });
  const map = (data: object, metadata = {}) => object("ConfigMap", { data }, metadata);
  const deployment = (container: object, replicas = 1, metadata = {}) =>
    object(
      "Deployment",
      { spec: { replicas, template: { spec: { containers: [{ name: "web", ...container }] } } } },
      metadata,
      "apps/v1",
    );

  /** Answers like kubectl 1.34. @param error of each dry run */
  function compare(live: object[], chart: object, error = "") {
    const restore = replaceTools((_, args) => {
      const sent = objectsIn(readFileSync(args[args.indexOf("--filename") + 1], "utf8"));
      const isRead = args.includes("get");
      const unknown = 'error: no matches for kind "Widget" in version "example.net/v1"';
      const stderr = sent.some(({ kind }) => kind === "Widget") ? unknown : isRead ? "" : error;
      const stdout = stderr ? "" : JSON.stringify({ kind: "List", items: isRead ? live : sent });
      return processOf({ code: stderr ? 1 : 0, stdout, stderr });
    });
    return compareObjects("access", { namespace: "shop", ...chart }).finally(restore);
  }

  it("removes dropped fields, and keeps defaults and the replicas of an autoscaler", async () => {
    const old = { image: "web:1", args: ["a"] };
    const managedFields = [{ manager: "kube-controller-manager", fieldsV1: { "f:spec": { "f:replicas": {} } } }];
    const live = deployment({ ...old, imagePullPolicy: "Always" }, 5, { managedFields });
    const found = await compare([live], { previous: [deployment(old)], wanted: [deployment({ image: "web:2" })] });
    assert.deepEqual(found.objects[0].fields, [
      { path: "spec.template.spec.containers[web].image", before: "web:1", after: "web:2" },
      { path: "spec.template.spec.containers[web].args[0]", before: "a" },
    ]);
    assert.deepEqual([found.images, found.restarts.length], [[{ from: "web:1", to: "web:2" }], 1]);
  });

  it("finds deletions although the cluster lacks a kind of the new chart", async () => {
    const wanted = [object("Widget", {}, {}, "example.net/v1")];
    const { objects, unchecked } = await compare([map({})], { previous: [map({})], wanted });
    assert.deepEqual([objects.map(({ action }) => action), unchecked], [["create", "delete"], []]);
  });

  it("sets generated values and version labels apart", async () => {
    const generated = await compare([map({ a: "1" })], { wanted: [map({ a: "2" })], repeated: [map({ a: "3" })] });
    assert.deepEqual([generated.objects, generated.regenerated.length], [[], 1]);
    const [old, next] = ["web-1", "web-2"].map((chart) => map({}, { labels: { "helm.sh/chart": chart } }));
    assert.equal((await compare([old], { wanted: [next] })).objects[0].onlyVersionLabels, true);
  });

  it("hides Secrets, their copies, and what a chart computes from secrets", async () => {
    const secret = object("Secret", { stringData: { key: "generated-text" } });
    const data = { copy: "x generated-text", derived: "HUNTER2", plain: "new" };
    const { objects } = await compare([map({ derived: "EARLIER" }), object("Secret", { data: { key: "b2xk" } })], {
      wanted: [map(data), secret],
      withOtherSecrets: [map({ ...data, derived: "OTHER" }), secret],
    });
    const texts = objects.flatMap(({ fields }) => fields.flatMap(({ before, after }) => [before, after]));
    assert.deepEqual([...new Set(texts.filter(Boolean))], ["[secret]", "new"]);
    const forms = [JSON.stringify('a"b c'), btoa('user:a"b c'), "a%22b+c"];
    assert.deepEqual(forms.map(maskOf(['a"b c'])), ['"[secret]"', "[secret]", "[secret]"]);
  });

  it("rejects an immutable field, but not an object whose webhook does not answer", async () => {
    const attempt = (error: string) => compare([map({})], { wanted: [map({ a: "1" })] }, error);
    const fixed = await attempt('The ConfigMap "web" is invalid: data: Invalid value: {"a":"1"}: field is immutable');
    assert.partialDeepStrictEqual(fixed.rejected, [{ reason: "data: field is immutable", isImmutable: true }]);
    const silent = await attempt("Error from server (InternalError): failed calling webhook");
    assert.deepEqual(
      [silent.rejected, silent.unchecked],
      [[], ["the dry run of ConfigMap shop/web failed: failed calling webhook"]],
    );
  });

  it("rejects an annotation that is not text", async () => {
    const error =
      "error: unable to decode: json: cannot unmarshal bool into Go struct field ObjectMeta.metadata.annotations of type string";
    const { rejected } = await compare([], { wanted: [map({}, { annotations: { a: true } })] }, error);
    assert.match(rejected[0].reason, /^unable to decode/);
  });

  it("neither sends nor compares the copy that `kubectl apply` has stored", async () => {
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": "{}" };
    const { objects, transitions } = await compare([map({}, { annotations })], { wanted: [map({ a: "1" })] });
    assert.deepEqual(objects[0].fields, [{ path: "data.a", after: "1" }]);
    assert.deepEqual(transitions()[0].result.metadata.annotations, {});
  });

  it("reads YAML like Kubernetes", () => {
    const [{ data }] = objectsIn("kind: A\nmetadata: { name: a }\ndata: [0644, on, 2026-01-01, 12:30, ., e1, 1.5]");
    assert.deepEqual(data, [420, true, "2026-01-01", "12:30", ".", "e1", 1.5]);
  });
});
