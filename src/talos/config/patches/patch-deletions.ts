/**
 * Keeps Orrery from deleting a key that the stack file also deletes, because Talos rejects the second deletion.
 * Source: github.com/siderolabs/talos, v1.13.9: `deleteForPath` in pkg/machinery/config/configloader/internal/decoder.
 */
import { isObject } from "../../../config/is-object.ts";
import { documentId, isDeletion, isWritten, type PlacedPatch, type Plain, settingAt } from "./stack-patches.ts";

/** Removes such deletions from Orrery's patches, in place. */
export function removeDoubleDeletions(patches: readonly PlacedPatch[]): void {
  const written = patches.filter(isWritten).map(({ content }) => content);
  for (const { content } of patches.filter((patch) => !isWritten(patch))) {
    visit(
      content,
      written.filter((other) => documentId(other) === documentId(content)),
    );
  }
}

/** @param written values of the stack file at the same path */
function visit(own: Plain, written: readonly unknown[]): void {
  for (const [key, value] of Object.entries(own)) {
    const others = written.map((other) => settingAt(other, [key]));
    if (isDeletion(value) && others.some(isDeletion)) delete own[key];
    else if (isObject(value)) visit(value, others);
  }
}
