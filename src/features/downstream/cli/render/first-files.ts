/** Downstream clusters can already run when their files are first rendered. Only the state then shows what they have. */
import type { Deployed } from "../../../../model/facts.ts";
import { deliveredIn } from "../../../../program/read/delivered.ts";
import type { Rerendering, Stored } from "../../../gitops/cli/render/render-steps.ts";
import type { States } from "../../../gitops/cli/render/site-states.ts";
import { objectsIn } from "../../../gitops/delivery/rendered-objects.ts";
import { deployedForms, formsIn } from "../../plan/talos-form.compat.ts";

declare module "../../../gitops/cli/render/render-steps.ts" {
  interface Stored {
    /** @default that of the earlier files */
    access?: Deployed["downstreamAccess"];
    /** Talos versions whose downstream machines keep their deployed form. @default none */
    forms?: string[];
  }
}

/**
 * Reads the access of the machines, and the objects that deliver Secrets to the clusters. Returns undefined if Git
 * already has machines, or if the state has nothing to keep or cannot be read.
 */
export async function readStoredDownstream(
  stack: string,
  { downstream, earlier }: Rerendering,
  states?: States,
): Promise<Stored | undefined> {
  if (downstream?.delivery !== "git" || Object.values(earlier).some((text) => text.includes("cluster.x-k8s.io/v1")))
    return undefined;
  const seen = await states?.(async (read) => {
    const deployed = await read(stack);
    const objects = deliveredIn(deployed)().filter(({ kind }) => kind === "PushSecret");
    return deployed.downstreamAccess || objects.length > 0 ? { access: deployed.downstreamAccess, objects } : undefined;
  });
  return seen?.isKnown ? seen.value : undefined;
}

/** Reads the form of the machine configurations from the state, if it matters and no earlier file shows it. */
export async function readForms(
  stack: string,
  { config, downstream, earlier }: Rerendering,
  states: States,
): Promise<{ stored?: Stored; doubts?: string[] }> {
  const needsForms =
    downstream?.delivery === "git" &&
    downstream.keptForms &&
    !config.downstream?.talosForm &&
    !formsIn(Object.values(earlier).flatMap(objectsIn));
  if (!needsForms) return {};
  const seen = await states(async (read) => deployedForms(await read(stack)));
  if (seen.isKnown) return seen.value?.length ? { stored: { forms: seen.value } } : {};
  const risk =
    "if Orrery 1.2 or 1.3 has created its downstream machines, these files replace them; to keep them, set downstream.talosForm to release, and run `render` again";
  return { doubts: [`cannot read the state of ${stack} (${seen.reason}): ${risk}`] };
}
