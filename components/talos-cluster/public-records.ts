/**
 * Records digests of the plain-text values in each node's patches, so that a later preview knows which values of the
 * node's running configuration are not secret, and may be shown.
 */
import type { Deployed, NodePlan } from "../../src/model/facts.ts";
import { type PublicValues, publicRecord } from "../../src/operations/configuration/public-values.ts";
import { sendReport } from "../../src/operations/hooks/hooks.ts";
import { generationOf } from "../../src/talos/config/checks/index.ts";
import { parseDocuments } from "../../src/talos/config/configuration-diff.ts";
import { fixedVolumesForm } from "../../src/talos/config/earlier-forms.compat.ts";
import { finalPatches, placedClusterPatches } from "../../src/talos/config/patches/patches.ts";
import type { Plain } from "../../src/talos/config/patches/stack-patches.ts";
import { generate, inForm } from "../../src/talos/config/talosctl-generate.ts";
import type { PatchContext } from "../../src/talos/config/types.ts";

type Context = PatchContext & { deployed: Deployed };

export class PublicRecords {
  private readonly context: Context;
  private readonly placedPatches: ReturnType<typeof placedClusterPatches>;
  private readonly recordedPatches: ReturnType<typeof placedClusterPatches>;

  constructor(context: Context) {
    this.context = context;
    this.placedPatches = placedClusterPatches(context);
    // Record the patches without the volume setting `grow`, which older nodes lack. Their digests would otherwise
    // change although their configuration does not.
    this.recordedPatches = placedClusterPatches({ ...context, ...fixedVolumesForm });
  }

  /**
   * Returns a node's digests for the state. If they differ from the stored ones, it tells `orrery up` not to end after
   * its preview.
   */
  forState(node: NodePlan): string {
    const record = this.planned(node);
    if (record !== this.context.deployed.nodes.get(node.name)?.publicValues) sendReport({ kind: "outdated-records" });
    return record;
  }

  private planned(node: NodePlan): string {
    const generation = generationOf(this.context.facts, node);
    const endpoint = { cluster: { controlPlane: { endpoint: generation.endpoint } } };
    return publicRecord(inForm(generation, [endpoint, ...this.patchesOf(node, this.recordedPatches)]));
  }

  /**
   * Returns a node's public values before and after this run. Both include Talos' defaults and Talos' own spelling of
   * values, taken from configurations that are generated with keys that no cluster uses.
   */
  compared(name: string): PublicValues {
    const { facts, deployed } = this.context;
    const node = facts.nodes.find((each) => each.name === name);
    if (!node) return { before: "", after: "" };
    const generated = (patches: Plain[]) =>
      publicRecord(parseDocuments(generate(generationOf(facts, node), patches).text ?? ""));
    return {
      before: `${deployed.nodes.get(name)?.publicValues ?? ""} ${generated([])}`,
      after: `${this.planned(node)} ${generated(this.patchesOf(node))}`,
    };
  }

  private patchesOf(node: NodePlan, placed = this.placedPatches): Plain[] {
    return finalPatches(placed(node, "installer"), this.context, node).map(({ content }) => content);
  }
}
