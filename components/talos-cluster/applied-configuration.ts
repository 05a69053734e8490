/**
 * Decides which form a node's machine configuration gets. A form is a version of Orrery's own configuration patches. An
 * unchanged node keeps the form that it was deployed with, so that updating Orrery shows no changes.
 */
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { DeployedNode, FormRecord, RecordedForm } from "../../src/model/facts.ts";
import { knownValue } from "../../src/operations/hooks/after-up.ts";
import { sha256 } from "../../src/util/checksums.ts";

/** Generates the configuration of a node in one form. */
type Text = () => pulumi.Output<string>;

export interface AppliedConfiguration {
  text: pulumi.Output<string>;
  /** The form to store in the state for this node. It only differs from the stored one if the node changes. */
  record: pulumi.Input<FormRecord | undefined>;
}

interface Forms {
  /** The form that the node gets with a change. */
  next: RecordedForm;
  generate: (form: RecordedForm) => pulumi.Output<string>;
  /** Candidates to compare with the node's configuration hash, if the state does not name the node's form. */
  guesses: readonly Text[];
}

/**
 * Returns the configuration to send to a node. If the node's deployed form still generates the text that the node has,
 * compared by hash, it keeps that form. Otherwise, the node changes anyway, and gets the form `next`.
 * @param before the node in the state of the stack; undefined for a new one
 */
export function appliedConfiguration(
  before: DeployedNode | undefined,
  { next, generate, guesses }: Forms,
): AppliedConfiguration {
  const isInstalled = before !== undefined && !before.isEmptied && (before.isMetal || before.vmId !== undefined);
  const hash = isInstalled ? before.configurationHash : undefined;
  if (hash === undefined) return { text: generate(next), record: next };

  const stored = before?.patchForm;
  const form = stored && appliedForm(stored, hash);
  const search = ([first, ...others]: readonly Text[]): pulumi.Output<{ text: string; record?: FormRecord }> =>
    first
      ? first().apply((text) => (sha256(text) === hash ? pulumi.output({ text, record: stored }) : search(others)))
      : generate(next).apply((text) => {
          const isSame = sha256(text) === hash || isDeepStrictEqual(form, next);
          return { text, record: isSame ? next : { ...next, replaces: { hash, ...(form && { form }) } } };
        });
  const found = search(form ? [() => generate(form)] : guesses);
  // If `--target` skips the installer, the text stays unknown and the node does not change, so keep the stored form.
  const ifUnknown = pulumi.runtime.isDryRun() ? (pulumi.runtime.unknownValue as never) : stored;
  return { text: found.text, record: knownValue(found).then((known) => (known ? known.record : ifUnknown)) };
}

/**
 * Returns the form that the node really has. An `up` stores the new forms before it changes the nodes, and can fail
 * before it reaches this node.
 */
function appliedForm({ replaces, ...form }: FormRecord, hash: string): RecordedForm | undefined {
  return replaces?.hash === hash ? replaces.form : form;
}
