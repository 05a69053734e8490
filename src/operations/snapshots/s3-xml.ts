/** Parses the responses of S3. Source: Amazon S3 API Reference: ListObjectsV2, Error responses. */

export interface ListingPage {
  Contents?: { Key?: string; LastModified?: string; Size?: string }[];
  CommonPrefixes?: { Prefix?: string }[];
  NextContinuationToken?: string;
}

interface Reply {
  /** Text if the element has no children. */
  ListBucketResult?: ListingPage | string;
  Error?: { Code?: string };
}

/** Returns undefined for a response that is not a complete listing. */
export async function pageIn(xml: string): Promise<ListingPage | undefined> {
  const page = (await parse(xml, { validate: true })).ListBucketResult;
  return typeof page === "string" ? {} : page;
}

/** Returns a code such as `NoSuchKey`, or undefined for a response that is not an S3 error. */
export async function errorCodeIn(xml: string): Promise<string | undefined> {
  return (await parse(xml)).Error?.Code;
}

async function parse(xml: string, { validate = false } = {}): Promise<Reply> {
  // Loaded on demand, because most commands never contact a bucket.
  const { XMLParser } = await import("fast-xml-parser");
  const parser = new XMLParser({
    // Keys such as `007` and ` a ` must not change.
    parseTagValue: false,
    trimValues: false,
    // Enables references such as `&#39;`, which servers in Go write for quotes.
    htmlEntities: true,
    isArray: (name) => name === "Contents" || name === "CommonPrefixes",
  });
  try {
    return parser.parse(xml.trim(), validate);
  } catch {
    // A proxy can respond with any page, which counts as neither a listing nor an S3 error.
    return {};
  }
}
