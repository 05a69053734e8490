/** Replies to a request by its headers. */
export type Reply = (headers: Record<string, string>) => Response;

const realFetch = globalThis.fetch;

/** Replaces the network: URLs without a reply have status 404. Returns the list of requested URLs, which grows. */
export function replyTo(replies: Record<string, Reply>): string[] {
  const requested: string[] = [];
  globalThis.fetch = async (input, init) => {
    requested.push(String(input));
    const reply = replies[String(input)];
    return reply ? reply((init?.headers ?? {}) as Record<string, string>) : new Response("", { status: 404 });
  };
  return requested;
}

/** Restores the network. */
export function restoreNetwork(): void {
  globalThis.fetch = realFetch;
}

/** A response with a file. */
export function file(content: Buffer | string): Reply {
  return () => new Response(typeof content === "string" ? content : new Uint8Array(content));
}
