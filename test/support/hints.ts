import { type Invocation, setInvocation } from "../../config/hint-context.ts";

/** A command that runs in a test sets its command line for the whole worker, which then runs other files. */
export const mochaHooks = { afterAll: (): void => setInvocation(undefined) };

/**
 * Runs `work` with the hints of a command line.
 * @param ofPrograms stacks that a `Cluster` with arguments defines
 */
export function calledWith<T>(invocation: Invocation | undefined, work: () => T, ofPrograms: string[] = []): T {
  setInvocation(invocation, (stack) => ofPrograms.includes(stack));
  try {
    return work();
  } finally {
    setInvocation(undefined);
  }
}
