import { StoredResources } from "../../model/stored-resources.ts";
import { readState } from "../../operations/hooks/read-state.ts";

/** Returns the state of another stack; empty if the stack does not exist. */
export async function readStateOf(stack: string): Promise<StoredResources> {
  try {
    return await readState(stack);
  } catch (error) {
    if (/unknown stack|no stack named/.test(String(error))) return StoredResources.none;
    throw error;
  }
}
