import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { chartLines } from "../../../../src/model/chart-text.ts";
import { compareObjects } from "../../../../src/operations/charts/compare.ts";
import { objectsIn } from "../../../../src/operations/charts/manifest.ts";
import { maskOf } from "../../../../src/operations/charts/secrecy.ts";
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
  function compare(live: object[], chart: object, error = "", warning = "") {
    const restore = replaceTools((_, args) => {
      const sent = objectsIn(readFileSync(args[args.indexOf("--filename") + 1], "utf8"));
      const isRead = args.includes("get");
      const unknown = 'error: no matches for kind "Widget" in version "example.net/v1"';
      const stderr = sent.some(({ kind }) => kind === "Widget") ? unknown : isRead ? "" : error;
      const stdout = stderr ? "" : JSON.stringify({ kind: "List", items: isRead ? live : sent });
      return processOf({
        code: stderr ? 1 : 0,
        stdout,
        stderr: stderr || (args.includes("--validate=warn") ? warning : ""),
      });
    });
    return compareObjects("access", { namespace: "shop", isKept: () => false, ...chart }).finally(restore);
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
    assert.match(found.warnings[0], /^Deployment shop\/web goes from 5 to 1 replicas/);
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

  const linesOf = (found: object, withFields: boolean): string[] =>
    chartLines([{ ...found, addon: "shop", namespace: "shop", from: "1", version: "2" }], withFields).slice(1);

  it("names generated keys although the version label changes too", async () => {
    const secret = (key: string, chart: string) =>
      object("Secret", { data: { "ca.key": key, password: key, user: "YQ==" } }, { labels: { chart } });
    const found = await compare([secret("a", "1")], { wanted: [secret("b", "2")], repeated: [secret("c", "2")] });
    assert.deepEqual(linesOf(found, false), [
      "  ! renew   Secret web: ca.key, password get new values",
      "  ~ update  Secret web: labels",
    ]);
  });

  it("shows workloads first, a block once without its secrets, and the changed part of a long line", async () => {
    const env = [
      { name: "A", value: "1" },
      { name: "B", value: "hunter2-hunter2" },
    ];
    const text = (word: string) => map({ text: `${"a ".repeat(999)}${word}${" b".repeat(999)}` });
    const chart = { wanted: [text("new"), deployment({ env })], secrets: [env[1].value] };
    const lines = linesOf(await compare([text("old"), deployment({})], chart), true);
    assert.deepEqual(lines.slice(1, 8), [
      "  ~ update  Deployment web",
      "      spec.template.spec.containers[web].env:",
      "  +     - name: A",
      '  +       value: "1"',
      "  +     - name: B",
      '  +       value: "[secret]"',
      "  ~ update  ConfigMap web",
    ]);
    assert.match(lines.at(-1), /^ {2}\+ +\.{3}[a ]{40}new[ b]{117}\.{3}$/);
  });

  it("names the object of a warning, and omits the level at which Talos only warns", async () => {
    const unknown = 'unknown field "spec.template.spec.containers[0].resources.limit"';
    const stderr = `Warning: ${unknown}\nWarning: would violate PodSecurity "restricted:latest": a\n`;
    const { warnings } = await compare([], { wanted: [map({}), deployment({ resources: { limit: {} } })] }, "", stderr);
    assert.deepEqual(warnings, [`Kubernetes warns about Deployment shop/web: ${unknown}`]);
  });

  it("tells a denial from a failed request", async () => {
    for (const [error, reads] of [
      ["(Forbidden): only dynamically provisioned pvc can be resized", "rules"],
      ['(BadRequest): admission webhook "a" denied the request', "anything"],
      ["(Forbidden): exceeded quota: a", "anything"],
      ["(Forbidden): unable to create new content in namespace shop because it is being terminated"],
      ["(InternalError): failed calling webhook"],
      ["(Timeout): the server was unable to return a response"],
    ]) {
      const { denied } = await compare([], { wanted: [map({})] }, `Error from server ${error}`);
      assert.equal(denied[0]?.reads, reads, error);
    }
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
