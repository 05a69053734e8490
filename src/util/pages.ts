/** Lists that a server returns in pages. Source: RFC 8288. */
import { type Answer, bodyOf, Unavailable } from "./download.ts";

const mostPages = 200;

interface Page<T> {
  items: T[];
  /** URL of the next page if the response has no header `Link`. @default this is the last page */
  next?: string;
}

/**
 * Returns the items of all pages, and never only some of them.
 * @throws Unavailable with the URL and the reason
 */
export async function allPages<T>(
  first: string,
  get: (url: string) => Promise<Answer>,
  read: (json: unknown) => Page<T>,
): Promise<T[]> {
  const items: T[] = [];
  const seen = new Set<string>();
  for (let url = first; !seen.has(url) && seen.size < mostPages;) {
    seen.add(url);
    const answer = await get(url);
    const page = readJson(url, bodyOf(url, answer), read);
    items.push(...page.items);
    const next = /<([^>]*)>[^<]*\brel="?next\b/.exec(answer.headers.get("link") ?? "")?.[1] ?? page.next;
    if (next === undefined) return items;
    // The next page is requested from the first host, because a link can name another host, which must not get the
    // token.
    const { pathname, search } = new URL(next, url);
    url = `${new URL(first).origin}${pathname}${search}`;
  }
  throw new Unavailable(`${first}: the list has no last page`);
}

/** @throws Unavailable if `read` fails, such as for the login page of a proxy */
export function readJson<T>(url: string, body: Buffer, read: (json: unknown) => T): T {
  try {
    return read(JSON.parse(body.toString("utf8")));
  } catch {
    throw new Unavailable(`${url}: the response has an unexpected format`);
  }
}
