import { serveHttp } from "../../../src/lab/loopback.ts";

/** Serves a bucket that accepts connections and never answers. Its variables make it the backend of Pulumi. */
export async function silentBackend(): Promise<{ env: Record<string, string>; close: () => void }> {
  const server = await serveHttp(async () => {});
  const env = {
    PULUMI_BACKEND_URL: `s3://state?region=home&endpoint=${server.url}&s3ForcePathStyle=true`,
    ...{ AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test", AWS_EC2_METADATA_DISABLED: "true" },
  };
  return { env, close: () => server.close() };
}
