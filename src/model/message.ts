export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Waits for `work`. If it fails, the error's message begins with `purpose`, such as "cannot read the PVs". */
export function explained<T>(purpose: string, work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    throw new Error(`${purpose}: ${messageOf(error)}`, { cause: error });
  });
}

/** An error whose message ends with a hint. A caller with its own hint uses {@link withoutHint}. */
export class HintedError extends Error {
  readonly problem: string;

  /** @param hint the end of the message, with its punctuation: `; wait for it` */
  constructor(problem: string, hint: string) {
    super(problem + hint);
    this.problem = problem;
  }
}

export function withoutHint(error: unknown): string {
  return error instanceof HintedError ? error.problem : messageOf(error);
}

/** Waits for all work, and returns the messages of the failures. */
export async function failuresOf(work: Promise<unknown>[]): Promise<string[]> {
  return (await Promise.all(work.map((each) => each.then((): string[] => [], messageOf)))).flat();
}
