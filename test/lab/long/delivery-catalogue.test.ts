import assert from "node:assert/strict";
import { changed } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";
import { entries, prepareForAll, selectAll } from "../support/whole-catalogue.ts";

const deliveries = ["direct", "argocd", "flux", "sveltos"];

/** All moves from one delivery to another. */
const moves = deliveries.flatMap((from) => deliveries.filter((to) => to !== from).map((to) => ({ from, to })));
const movable = entries.filter(({ directOnly }) => !directOnly).map(({ name }) => name);

/** The values of Prometheus also have 15 kB for the alerts of other add-ons, and the state stores values three times. */
const alertBytes = 45_000;

/** A resource in the state. */
interface StateResource {
  urn: string;
  type: string;
  inputs?: Record<string, unknown>;
  outputs?: Record<string, unknown>;
}

describe("the whole catalogue in the lab, under each delivery", () => {
  const site = new TestSite();
  after(() => site.remove());

  /** Returns the delivery of an add-on before or after its move. Several add-ons make the same move. */
  function deliveryOf(name: string, when: "from" | "to"): string {
    return moves[movable.indexOf(name) % moves.length]?.[when] ?? "direct";
  }

  /** Sets the delivery of the add-ons. */
  function say(when: "from" | "to"): void {
    selectAll(site, "luna", (name) => deliveryOf(name, when));
  }

  function objects(): [string, { uid?: string; labels?: Record<string, string> }][] {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    return Object.entries(cluster?.objects ?? {}).map(([key, { metadata }]) => [key, metadata as { uid?: string }]);
  }

  /** Returns the UIDs of all objects except the records of the deliveries and of the state. A recreation changes them. */
  function uids(): Record<string, unknown> {
    const own =
      /^(Application|HelmRelease|HelmRepository|OCIRepository|ClusterProfile|ClusterSummary|ConfigMap|Secret|Lease)\./;
    const found = objects().filter(([key]) => !own.test(key));
    return Object.fromEntries(found.map(([key, { uid }]) => [key, uid]));
  }

  /** Returns Helm's current release records for an add-on, with their owner. */
  function records(addon: string): string[] {
    return objects()
      .filter(([key]) => key.startsWith("Secret./") && key.includes(`/sh.helm.release.v1.${addon}.v`))
      .map(([, { labels }]) => `${labels?.owner} ${labels?.status}`)
      .filter((record) => record !== "helm superseded");
  }

  /** Returns the add-on of a resource. An add-on's name can be the prefix of another one. */
  function addonOf(resource: string): string | undefined {
    const names = entries.map(({ name }) => name);
    const fitting = names.filter((name) => `${resource}-`.startsWith(`luna-${name}-`));
    return fitting.sort((a, b) => b.length - a.length)[0];
  }

  it("is installed in an order that meets all dependencies", async () => {
    prepareForAll(site, "luna");
    say("from");
    await site.succeed("up luna");
    const { records } = site.world();
    const charts = entries.filter(({ chart }) => chart).map(({ name }) => name);
    const brought = records
      .filter(({ kind }) => /^(helm\.install|(argocd|flux|sveltos)\.apply)$/.test(kind))
      .map(({ subject }) => subject.split("/").at(-1));
    assert.deepEqual([...new Set(brought)].sort(), charts.sort());
    for (const engine of ["argocd", "flux", "sveltos"]) {
      assert.ok(
        records.some(({ kind }) => kind === `${engine}.apply`),
        engine,
      );
    }
  });

  it("moves from each delivery to each other one without recreating anything", async () => {
    const before = uids();
    assert.ok(Object.keys(before).length > 100);
    say("to");
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(uids(), before);
    assert.deepEqual(changed(luna, "update"), [], "no node and nothing else in the cluster");
    for (const operation of ["create", "delete"] as const) {
      const strange = changed(luna, operation).filter((name) => !addonOf(name.split(" ")[1] ?? ""));
      assert.deepEqual(strange, [], operation);
    }
    for (const { name, chart } of entries) {
      if (!chart) continue;
      // Argo CD does not use release records, and outdated ones must not remain.
      const wanted = deliveryOf(name, "to") === "argocd" ? [] : ["helm deployed"];
      assert.deepEqual(records(name), wanted, `${name} under ${deliveryOf(name, "to")}`);
    }
  });

  it("changes nothing in a second run", async () => {
    const { luna } = await site.succeed("up luna --only");
    assert.equal(luna?.result, "unchanged");
  });

  it("keeps the state small, without rendered objects", () => {
    const state = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
    // The size of the SDK's stack traces depends on the path of the checkout.
    const resources: StateResource[] = state.checkpoint.latest.resources.map(({ stackTrace: _, ...rest }) => rest);
    const platform = resources.filter(({ urn }) => urn.includes("orrery:index:PlatformAddons$"));
    assert.ok(platform.length > entries.length);
    for (const { urn, outputs = {}, inputs = {} } of platform) {
      for (const property of ["manifest", "hooks", "notes"]) {
        assert.ok(!(property in outputs) && !(property in inputs), `${property} of ${urn}`);
      }
    }
    const bytes = new Map<string, number[]>();
    for (const resource of platform) {
      const name = addonOf(resource.urn.split("::").at(-1) ?? "");
      if (name !== undefined) bytes.set(name, [...(bytes.get(name) ?? []), JSON.stringify(resource).length]);
    }
    for (const { name, chart } of entries) {
      const sizes = bytes.get(name) ?? [];
      const what = `${name} under ${deliveryOf(name, "to")}: ${sizes} bytes`;
      if (chart) assert.ok(sizes.length > 0, what);
      const more = name === "kube-prometheus-stack" ? alertBytes : 0;
      assert.ok(Math.max(0, ...sizes) <= 30_000 + more, what);
      assert.ok(sizes.reduce((sum, size) => sum + size, 0) <= 60_000 + more, what);
    }
    const all = JSON.stringify(platform).length - alertBytes;
    assert.ok(all / entries.length <= 15_000, `${all} bytes for ${entries.length} add-ons`);
  });
});
