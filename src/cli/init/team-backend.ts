/** The backend that `init --backend <url>` writes to `Pulumi.yaml`, where it takes precedence over a login. */
import { stringify } from "yaml";
import { shownUrl } from "../backend/login.ts";
import { UsageError } from "../command-line/arguments.ts";

/**
 * Returns the URL in the value of `--backend`; undefined for its other values.
 * @throws UsageError if Pulumi has no such backend, or the URL must not be in Git
 */
export function teamBackend(value: string | undefined): string | undefined {
  if (value === undefined || value === "local" || value === "login") return undefined;
  if (/^\w+:\/\/[^/]*:[^/]*@|[?&]password=/.test(value)) {
    throw new UsageError(
      "--backend must not contain a password, because Pulumi.yaml is in Git; use --backend login, and set PULUMI_BACKEND_URL",
    );
  }
  if (/^(s3|gs|azblob|file|postgres|https?):\/\/.+$/.test(value)) return value;
  throw new UsageError(
    `--backend must be local, login, or a URL such as s3://<bucket> or https://api.pulumi.com, got "${shownUrl(value)}"`,
  );
}

/** Returns the lines for `Pulumi.yaml`. */
export function teamBackendText(url: string | undefined): string {
  return url ? `# Takes precedence over \`pulumi login\`.\n${stringify({ backend: { url } }, { lineWidth: 0 })}` : "";
}
