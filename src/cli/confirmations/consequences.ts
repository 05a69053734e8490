/** Selects the changes in a plan that the user must confirm, such as reboots and deletions. Pure functions. */
import type { Effect, EffectKind } from "../../model/effects.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf } from "../../model/urn.ts";
import { labelOf } from "../../program/summary/labels.ts";
import type { Change } from "../progress/tracker.ts";
import { sorted } from "../review/stack-review.ts";

/** The worst come last, so that they stay on the screen. */
const headings = {
  replace: "replaces",
  delete: "deletes",
  prune: "may prune",
  drain: "drains",
  eviction: "evicts pods",
  unknown: "may reboot",
  reboot: "drains and reboots",
  wipe: "drains and wipes",
  "new-machine": "drains and replaces",
  preparation: "before you continue",
  irreversible: "upgrades permanently",
  "device-loss": "device loss",
  "data-loss": "data loss",
} satisfies Record<Exclude<EffectKind, "refusal"> | "delete" | "replace", string>;

export interface Consequence extends Omit<Effect, "kind"> {
  kind: keyof typeof headings;
}

export function consequencesOf(effects: readonly Effect[], changes: readonly Change[]): Consequence[] {
  const stopped = effects.filter(({ kind }) => kind === "reboot" || kind === "wipe").map(({ node }) => node);
  const ofEffects = effects.flatMap(({ kind, ...effect }): Consequence[] =>
    kind === "refusal" || (kind === "drain" && stopped.includes(effect.node)) ? [] : [{ kind, ...effect }],
  );
  return [...ofEffects, ...changes.flatMap(deletionOf)];
}

function deletionOf({ urn, operation }: Change): Consequence[] {
  const type = fullTypeOf(urn);
  // A command resource is replaced to run it again. Only remote commands, which run on a router, have something to
  // delete.
  if (type === types.localCommand || (type === types.remoteCommand && operation === "replace")) return [];
  return operation === "delete" || operation === "replace" ? [{ kind: operation, text: labelOf(urn) }] : [];
}

export function consequenceLines(consequences: readonly Consequence[]): string[] {
  return Object.entries(headings).flatMap(([wanted, heading]) => {
    const texts = sorted(consequences.filter(({ kind }) => kind === wanted).map(({ text }) => text));
    return texts.length > 0 ? [`  ${heading}:`, ...texts.map((text) => text.replaceAll(/^/gm, "    "))] : [];
  });
}

/** Returns a text for each effect, for a run that asks no question. The progress names the deleted resources. */
export function warningTexts(consequences: readonly Consequence[]): string[] {
  return Object.entries(headings).flatMap(([wanted, heading]) => {
    if (wanted === "delete" || wanted === "replace") return [];
    const texts = sorted(consequences.filter(({ kind }) => kind === wanted).map(({ text }) => text));
    return wanted === "irreversible" || wanted === "preparation" ? texts : texts.map((text) => `${heading}: ${text}`);
  });
}
