import assert from "node:assert/strict";
import { join } from "node:path";
import type { RunOutcome, StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import type { KubernetesObject } from "../../../src/lab/talos/interface.ts";
import { changed } from "../support/judge.ts";
import { TestRepository } from "../support/repository.ts";
import { type EngineMessage, TestSite } from "../support/site.ts";

type Delivery = "direct" | "argocd" | "flux" | "sveltos";

const { url } = TestRepository;
const enginesWith = (repository: object) => ({
  argocd: { settings: { repository } },
  flux: { settings: { repository } },
  sveltos: true,
});
const engines = enginesWith({ url });
const enginesWithGit = enginesWith({ url, takesOver: true });

/** Delivery of each add-on. */
const deliveries: Record<string, Delivery> = {
  "cert-manager": "flux",
  "kubelet-csr-approver": "sveltos",
  "metrics-server": "direct",
  reloader: "argocd",
};
const addons = Object.keys(deliveries);

describe("Git as the source of delivery engines, in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  /** Sets the delivery of each add-on. */
  function deliver(deliveryOf: (addon: string) => Delivery | undefined, others: object = engines): void {
    site.edit("luna", (config) => {
      const selected = addons.map((addon) => [addon, deliveryOf(addon) ? { delivery: deliveryOf(addon) } : false]);
      config.addons = { ...Object.fromEntries(selected), ...others };
      config.controlPlanes = { count: 1 };
      config.workers = { wk: { count: 1 } };
    });
  }

  function objects(): [string, { uid?: string; labels?: Record<string, string> }][] {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    return Object.entries(cluster?.objects ?? {}).map(([key, { metadata }]) => [key, metadata as { uid?: string }]);
  }

  /** Returns the UIDs of workloads, namespaces and custom resources: they change if an object is recreated. */
  function uids(): Record<string, unknown> {
    return Object.fromEntries(
      objects()
        .filter(([key]) => /^(Deployment|DaemonSet|StatefulSet|Namespace|ClusterIssuer|Certificate)\./.test(key))
        .map(([key, { uid }]) => [key, uid]),
    );
  }

  /** Returns Helm's release records for an add-on, with their owner. */
  function records(addon: string): string[] {
    return objects()
      .filter(([key]) => key.startsWith("Secret./") && key.includes(`/sh.helm.release.v1.${addon}.v`))
      .map(([, { labels }]) => `${labels?.owner} ${labels?.status}`);
  }

  const git = new TestRepository(join(site.folder, ".orrery/lab/repositories"));

  /** Renders the stack file, pushes the result, and waits for the engines. */
  async function push(): Promise<void> {
    const to = join(site.folder, "clusters");
    renderStack({ verb: "render", stack: "luna", to, json: false }, site.folder);
    git.pushFolder(to);
    await site.pass(130);
    // Any request runs the controllers up to the current time.
    await site.succeed("status luna");
  }

  /** Returns all UIDs, including those of the engines' objects. */
  function allUids(): Record<string, unknown> {
    const handed = objects().filter(([key]) => /^(Application|HelmRelease|HelmRepository)\./.test(key));
    return { ...uids(), ...Object.fromEntries(handed.map(([key, { uid }]) => [key, uid])) };
  }

  function find(key: string): KubernetesObject | undefined {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    return cluster?.objects[key];
  }

  function object(key: string): KubernetesObject {
    const found = find(key);
    assert.ok(found, key);
    return found;
  }

  /**
   * Previews and deploys the stack as `pulumi` does. Returns the warnings of the preview, and why the deployment fails.
   */
  async function engineRefusal(): Promise<{ previewed: string[]; message: string }> {
    const texts = (messages: EngineMessage[], wanted: RegExp) =>
      messages.filter(({ severity }) => wanted.test(severity)).map(({ text }) => text);
    let refusal = { previewed: [] as string[], message: "" };
    await site.withEngine("luna", async (stack, options, messages) => {
      await stack.preview(options);
      const previewed = texts(messages.splice(0), /info|warning|error/);
      await assert.rejects(stack.up(options));
      refusal = { previewed, message: texts(messages, /^error$/).join("\n") };
    });
    return refusal;
  }

  const deliveryOf = (addon: string) => deliveries[addon];
  /** Deliveries after two add-ons were moved to Pulumi. */
  const deliveryAfterwards = (addon: string) => (addon === "reloader" ? "direct" : deliveryOf(addon));
  /** Deliveries when Git takes over: one add-on of Pulumi moves to Flux. */
  const deliveryWithGit = (addon: string) => (addon === "metrics-server" ? "flux" : deliveryOf(addon));

  it("installs add-ons with each delivery, even while Git contains the same objects", async () => {
    deliver(deliveryWithGit);
    await push();
    await site.succeed("up luna");
    const first = uids();
    for (const deployment of ["cert-manager/cert-manager", "kube-system/metrics-server", "reloader/reloader"]) {
      assert.ok(first[`Deployment.apps/${deployment}`], deployment);
    }
  });

  it("refuses to move or delete objects that Git would recreate, and explains what to do first", async () => {
    const before = allUids();
    const running = uids();
    await site.pass(130);
    // Nothing was rendered, so the repository contains the previous state.
    deliver((addon) => (addon === "reloader" ? undefined : deliveryOf(addon)));
    const mark = site.mark();
    const { luna: refused } = stacksOf(await site.run("up luna --only"));
    const move =
      "metrics-server is still in Git as the HelmRelease flux-system/metrics-server, which the Kustomization flux-system/flux-system applies, so Flux would install it as well: delete clusters/luna/flux/platform/metrics-server.yaml from the repository with `npx orrery up luna --push`. Or run `npx orrery render luna --to <folder>`, commit and push, and retry after Flux has synchronized";
    assert.match(
      refused?.failure?.causes.map(({ message }) => message).join("\n") ?? "",
      new RegExp(RegExp.escape(move)),
    );
    assert.deepEqual(refused?.refusals?.toSorted(), [
      move,
      "the Application argocd/reloader is still in Git, and Argo CD would recreate it, because the Application argocd/orrery-platform applies it: delete clusters/luna/apps/platform/reloader.yaml from the repository with `npx orrery up luna --push`. Or run `npx orrery render luna --to <folder>`, commit and push, and retry after Argo CD has synchronized",
      "the Namespace reloader is still in Git, and Argo CD would recreate it, because the Application argocd/orrery-platform applies it: delete it from the repository with `npx orrery up luna --push`. Or run `npx orrery render luna --to <folder>`, commit and push, and retry after Argo CD has synchronized",
    ]);
    assert.deepEqual(allUids(), before);
    assert.deepEqual(site.recordsSince(mark, "helm.install"), []);
    deliver(deliveryAfterwards);
    // Another user has added the finalizer to the Application.
    site.changeWorld((world) => {
      const [cluster] = Object.values(world.parts.kubernetes?.clusters ?? {});
      const application = cluster?.objects["Application.argoproj.io/argocd/reloader"];
      Object.assign(application?.metadata ?? {}, { finalizers: ["resources-finalizer.argocd.argoproj.io"] });
    });
    await push();
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(luna?.moves.map(({ addon, from, to }) => `${addon}: ${from} to ${to}`).sort(), [
      "metrics-server: flux to direct",
      "reloader: argocd to direct",
    ]);
    await site.pass(700);
    await site.succeed("status luna");
    assert.deepEqual(uids(), running);
    for (const gone of [
      "HelmRelease.helm.toolkit.fluxcd.io/flux-system/metrics-server",
      "Application.argoproj.io/argocd/reloader",
    ])
      assert.equal(find(gone), undefined);
    for (const addon of ["metrics-server", "reloader"]) assert.deepEqual(records(addon), ["helm deployed"]);
  });

  let adopted: Record<string, unknown>;

  it("refuses to delete objects that only Git manages when the engine runs without the Orrery CLI", async () => {
    const before = allUids();
    deliver(deliveryAfterwards, enginesWithGit);
    const { previewed, message } = await engineRefusal();
    assert.deepEqual(previewed, [
      "`pulumi up` rejects the deletion of objects that only Git manages now; `npx orrery up` removes them from Pulumi's state instead",
    ]);
    assert.match(
      message,
      /only Git manages it now, so it must be kept; remove it from Pulumi's state instead: run `npx orrery up`, or pulumi state delete 'urn:pulumi:luna::orrery::[^']*' --target-dependents/,
    );
    assert.deepEqual(allUids(), before);
  });

  it("leaves everything after the bootstrap to Git when it takes over, and deletes nothing", async () => {
    const before = allUids();
    deliver(deliveryWithGit, enginesWithGit);
    await push();
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "delete"), ["Release luna-metrics-server", "Release luna-reloader"]);
    assert.deepEqual(luna?.moves.map(({ addon, from, to }) => `${addon}: ${from} to ${to}`).sort(), [
      "metrics-server: direct to flux",
      "reloader: direct to argocd",
    ]);
    assert.deepEqual(luna?.leftToGit.map((urn) => urn.split("::").at(-1)).sort(), [
      "luna-cert-manager-certificate-cluster-ca",
      "luna-cert-manager-clusterissuer-cluster-ca",
      "luna-cert-manager-clusterissuer-self-signed",
      "luna-cert-manager-helmrelease",
      "luna-cert-manager-helmrepository",
    ]);
    await push();
    adopted = allUids();
    assert.deepEqual({ ...adopted, ...before }, adopted);
    // Flux updated the release while Pulumi removed it from its state.
    assert.match(records("metrics-server").join(), /helm deployed$/);
    const moved = object("HelmRelease.helm.toolkit.fluxcd.io/flux-system/metrics-server");
    assert.equal((moved.spec as { suspend?: boolean }).suspend, undefined);
    const { metadata } = object("Application.argoproj.io/argocd/reloader");
    assert.deepEqual(metadata.finalizers, ["resources-finalizer.argocd.argoproj.io"], "Git says so now");
    const release = object("HelmRelease.helm.toolkit.fluxcd.io/flux-system/cert-manager");
    assert.match(JSON.stringify(release.metadata.labels), /"kustomize.toolkit.fluxcd.io\/name":"flux-system"/);
  });

  it("applies a change with a commit only, and a run changes nothing", async () => {
    const reloader = { delivery: deliveryOf("reloader"), values: { reloader: { logLevel: "debug" } } };
    deliver(deliveryWithGit, { ...enginesWithGit, reloader });
    await push();
    const { spec } = object("Application.argoproj.io/argocd/reloader");
    assert.match(JSON.stringify(spec), /"logLevel":"debug"/);
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual([luna?.result, luna?.leftToGit], ["unchanged", []]);
    assert.deepEqual(allUids(), adopted);
  });

  it("deletes disabled add-ons with all objects of their engine", async () => {
    deliver(() => undefined, enginesWithGit);
    const mark = site.mark();
    const early = stacksOf(await site.run("up luna --only")).luna;
    assert.match(
      early?.failure?.causes.map(({ message }) => message).join("\n") ?? "",
      /the Namespace (cert-manager is still in Git, and Flux would recreate it, because the Kustomization flux-system\/flux-system|reloader is still in Git, and Argo CD would recreate it, because the Application argocd\/orrery-platform) applies it: delete it from the repository/,
    );
    for (const name of ["cert-manager", "reloader"]) assert.ok(uids()[`Namespace.//${name}`], name);
    await push();
    // Argo CD finishes the current operation before it reads another commit.
    await site.pass(130);
    await site.succeed("up luna --only");
    // Argo CD deletes the resources of an Application at its next reconciliation.
    await site.pass(130);
    await site.succeed("status luna");
    for (const [engine, count] of Object.entries({ argocd: 1, flux: 2, sveltos: 1 })) {
      assert.equal(site.recordsSince(mark, `${engine}.remove`).length, count, engine);
    }
    const left = Object.keys(uids()).filter((key) =>
      /cert-manager|metrics-server|kubelet-csr|reloader|cluster-ca/.test(key),
    );
    assert.deepEqual(left, []);
    for (const addon of addons) assert.deepEqual(records(addon), [], addon);
  });
});

function stacksOf({ stacks }: RunOutcome): Record<string, StackOutcome> {
  return Object.fromEntries(stacks.map((stack) => [stack.stack, stack]));
}
