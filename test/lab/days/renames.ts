/** Days on which users rename the resources of their own program. No run may delete one of the objects, or a volume. */
import { rmSync } from "node:fs";
import { CustomResource } from "@pulumi/kubernetes/apiextensions/customResource.js";
import { CustomResourceDefinition } from "@pulumi/kubernetes/apiextensions/v1/customResourceDefinition.js";
import { ConfigMap } from "@pulumi/kubernetes/core/v1/configMap.js";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Secret } from "@pulumi/kubernetes/core/v1/secret.js";
import * as fc from "fast-check";
import { Cluster } from "../../../src/program/public.ts";
import { byHand } from "../support/by-hand.ts";
import { ProgramSite } from "../support/program-site.ts";
import type { Day } from "./day.ts";
import { argsOf, type Flagged, flagged, runFlagged } from "./flags.ts";
import { boundClaims } from "./invariants.ts";
import { copy } from "./recovery.ts";
import { all, maybe, one, weighted } from "./sequences.ts";

/** The objects of the program, by the first names of their resources. */
const objects = {
  shop: "Namespace.//shop",
  login: "Secret./shop/login",
  settings: "ConfigMap./shop/settings",
  databases: "CustomResourceDefinition.apiextensions.k8s.io//databases.example.net",
  orders: "Database.example.net/shop/orders",
};
type Name = keyof typeof objects;

export type RenameStep = { rename: Name; withAlias: boolean } | { edit: "the ConfigMap" } | Flagged;

interface Program {
  /** How often each resource was renamed. */
  renames: Partial<Record<Name, number>>;
  /** Resources whose last rename has no alias. */
  unaliased: Name[];
  value: number;
}

const names = Object.keys(objects) as Name[];
const renames = (...some: Name[]) =>
  fc.record({ rename: fc.constantFrom(...some), withAlias: fc.boolean() }).map((step) => [step]);
const commandFor = (name: Name) =>
  weighted<RenameStep>(
    [1, one<RenameStep>({ pulumi: "up" }, { pulumi: "up", skipPreview: true, continueOnError: true })],
    [3, flagged([`**::${name}`, `**::${name}-1`, `**::${name}*`, "**::settings*"]).map((step) => [step])],
  );

/** The flags select the old name of a renamed resource, its new one, both, or another resource. */
const episode = weighted(
  ...names.map((name): [number, fc.Arbitrary<RenameStep[]>] => [
    1,
    all<RenameStep>(renames(name), maybe(renames(...names)), maybe(one({ edit: "the ConfigMap" })), commandFor(name)),
  ]),
);

export async function renameDayOf(seed: number, run: number): Promise<RenameStep[]> {
  const options = { seed: seed * 100_003 + run, numRuns: 1, unbiased: true };
  const [day = []] = await fc.sample(all(episode, episode, maybe(episode)), options);
  return day;
}

const settings = {
  id: 102,
  release: "stable",
  network: { mode: "vlan" },
  controlPlanes: { count: 1 },
  workers: {},
} as const;
const database = { apiVersion: "example.net/v1", kind: "Database", metadata: { name: "orders", namespace: "shop" } };

export class RenameDays {
  private readonly site = new ProgramSite();
  private readonly beginning = `${this.site.folder}-beginning`;
  private prepared?: Promise<void>;

  async play(steps: RenameStep[]): Promise<Day<RenameStep>> {
    this.prepared ??= this.prepare();
    await this.prepared;
    copy(this.beginning, this.site.folder);
    const played: string[] = [];
    const day: Day<RenameStep> = { steps, broken: [], log: [], played };
    const program: Program = { renames: {}, unaliased: [], value: 0 };
    const run = async (step: Flagged) => {
      const before = this.identities();
      const result = await runFlagged(this.site, step, () => this.deploy(program));
      const { failure, changes, broken } = result;
      day.log.push(`pulumi ${argsOf(step).join(" ")}: ${failure ? `failed: ${failure}` : "ok"}; ${changes.join(", ")}`);
      played.push(...result.played.map((each) => `after a rename, ${each}`));
      const now = this.isDestroyedBy(step) ? before : this.identities();
      const lost = before.filter((each) => !now.includes(each) && !isRequested(step, each, now));
      day.broken.push(...broken, ...lost.map((each) => `an object is lost: ${each}`));
      return result;
    };

    for (const step of steps) {
      if ("pulumi" in step) await run(step);
      else if ("edit" in step) {
        program.value += 1;
        day.log.push(`edit ${step.edit}`);
      } else {
        program.renames[step.rename] = (program.renames[step.rename] ?? 0) + 1;
        program.unaliased = program.unaliased.filter((name) => name !== step.rename);
        if (!step.withAlias) program.unaliased.push(step.rename);
        day.log.push(`rename ${step.rename} ${step.withAlias ? "with" : "without"} an alias`);
        played.push(`rename ${step.withAlias ? "with" : "without"} an alias`);
      }
      if (day.broken.length > 0 || ("pulumi" in step && this.isDestroyedBy(step))) return day;
    }

    // The way out of each refusal.
    program.unaliased = [];
    day.log.push("add the missing aliases");
    const { failure } = await run({ pulumi: "up", skipPreview: true });
    if (failure) day.broken.push(`aliases do not help: ${failure}`);
    const left = this.identities();
    if (left.length !== names.length + 1) day.broken.push(`the cluster only has: ${left.join(", ")}`);
    const value = (this.live()[objects.settings]?.data as { value?: string } | undefined)?.value;
    if (day.broken.length === 0 && value !== String(program.value))
      day.broken.push(`the ConfigMap has the value ${value}`);
    return day;
  }

  remove(): void {
    this.site.remove();
    rmSync(this.beginning, { recursive: true, force: true });
  }

  private deploy({ renames, unaliased, value }: Program): void {
    const { kubernetes: provider } = new Cluster("luna", settings, { folder: this.site.work });
    const nameAt = (name: Name, count = renames[name] ?? 0): string => (count === 0 ? name : `${name}-${count}`);
    const optionsOf = (name: Name) => {
      const earlier = Array.from({ length: renames[name] ?? 0 }, (_, count) => ({ name: nameAt(name, count) }));
      return { provider, aliases: unaliased.includes(name) ? [] : earlier };
    };
    const namespace = new Namespace(nameAt("shop"), { metadata: { name: "shop" } }, optionsOf("shop"));
    const inShop = (name: Name) => ({ ...optionsOf(name), dependsOn: [namespace] });
    const metadataOf = (name: Name) => ({ name, namespace: "shop" });
    new Secret(nameAt("login"), { metadata: metadataOf("login"), stringData: { user: "shop" } }, inShop("login"));
    const data = { value: String(value) };
    new ConfigMap(nameAt("settings"), { metadata: metadataOf("settings"), data }, inShop("settings"));
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const spec = {
      ...{ group: "example.net", scope: "Namespaced", names: { kind: "Database", plural: "databases" } },
      versions: [{ name: "v1", served: true, storage: true, schema }],
    };
    const metadata = { name: "databases.example.net" };
    const definition = new CustomResourceDefinition(nameAt("databases"), { metadata, spec }, optionsOf("databases"));
    new CustomResource(nameAt("orders"), database, { ...optionsOf("orders"), dependsOn: [namespace, definition] });
  }

  /** Deploys the program. The operator of the database then gives it a volume. */
  private async prepare(): Promise<void> {
    await this.site.deploy("shared");
    const failure = await this.site.pulumi("up", () => this.deploy({ renames: {}, unaliased: [], value: 0 }));
    if (failure) throw new Error(failure);
    await byHand(this.site, "luna", ({ api }) => {
      const { apiVersion, kind, metadata } = api.live(database);
      const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }];
      const claimRef = { name: "orders-0", namespace: "shop" };
      const nfs = { server: "nas", path: "/" };
      for (const object of [
        { kind: "PersistentVolume", metadata: { name: "disk" }, spec: { claimRef, nfs } },
        { kind: "PersistentVolumeClaim", metadata: { ...claimRef, ownerReferences }, spec: { volumeName: "disk" } },
      ])
        api.setStatus(api.apply({ apiVersion: "v1", ...object }), { phase: "Bound" });
    });
    const found = this.identities();
    if (found.length !== names.length + 1) throw new Error(`the cluster only has ${found.join(", ")}`);
    copy(this.site.folder, this.beginning);
  }

  /** An `--exclude` that matches no resource leaves a whole destroy. */
  private isDestroyedBy({ pulumi }: Flagged): boolean {
    return pulumi === "destroy" && this.site.resources().length === 0;
  }

  private live() {
    const [cluster] = Object.values(this.site.world().parts.kubernetes?.clusters ?? {});
    return cluster?.objects ?? {};
  }

  /** Returns the objects with their UIDs, and the bound PVCs. */
  private identities(): string[] {
    const live = this.live();
    const existing = Object.values(objects).filter((key) => live[key] && !live[key].metadata.deletionTimestamp);
    return [...existing.map((key) => `${key} ${live[key]?.metadata.uid}`), ...boundClaims(this.site.world())];
  }
}

/**
 * Returns whether the user has asked to delete or to recreate an object, by a name that it has or had. No flag permits
 * that for an object whose deletion also deletes the volume.
 */
function isRequested({ pulumi, target, replace }: Flagged, identity: string, now: string[]): boolean {
  const name = (["login", "settings"] as const).find((each) => identity.startsWith(`${objects[each]} `));
  if (!name) return false;
  if (pulumi === "destroy") return target?.includes(name) === true;
  return replace?.includes(name) === true && now.some((each) => each.startsWith(`${objects[name]} `));
}
