import { z } from "zod";
import { defineAddon, secretPlaceholder } from "../../addons/addon.ts";
import { missingHost, storageNeed } from "../../addons/common-needs.ts";
import { gatewayNeeds, gatewayReference, httpRoute } from "../../addons/routes.ts";
import { problemIf } from "../../config/problems.ts";
import { dnsName } from "../../config/values.ts";
import { adminSecret, s3Port, serverObjects } from "./server.ts";

const bucketName = z
  .string()
  .regex(
    /^(?!xn--|.*-s3alias$)[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$/,
    "3 to 63 lower-case letters, digits and dashes, without the prefix xn-- and the suffix -s3alias",
  );

const settings = z.strictObject({
  /** Size of the volume in GiB. It can grow if the storage class allows it. @default 100 */
  storageGiB: z.number().int().min(1).default(100),
  /** Storage class of the volume. SeaweedFS keeps one copy, so use a class that replicates. @default the default class */
  storageClass: z.string().min(1).optional(),
  /** Buckets to create. A change restarts the server. A bucket that you remove from this list is kept. @default none */
  buckets: z
    .array(
      z.strictObject({
        /** Name of the bucket. */
        name: bucketName,
      }),
    )
    .default([]),
  /** Gateway for the S3 API over TLS. @default none: pods use `http://seaweedfs.seaweedfs.svc:8333` */
  gateway: gatewayReference.optional(),
  /** Host name of the S3 API. Clients must use path-style requests. @default s3.<domain of the cluster> */
  host: dnsName.optional(),
});

const name = "seaweedfs";

export default defineAddon({
  description: "object storage with the S3 API, on one volume",
  tested: "process",
  sources: [
    "https://github.com/seaweedfs/seaweedfs, 4.18 and 4.56: `weed server -h`, `weed shell`, and a running server",
  ],
  namespace: { name, podSecurity: "restricted" },
  movable: true,
  settings,
  check: ({ domain }, { gateway, host }) => problemIf(gateway && !host && !domain, missingHost("host")),
  objects: (facts, { gateway, host, ...store }) => {
    // No timeout, because downloads can take any time.
    const route = {
      name,
      namespace: name,
      hostname: host ?? `s3.${facts.domain}`,
      port: s3Port,
      timeouts: { request: "0s" },
    };
    return [...serverObjects(store, facts), ...(gateway ? [httpRoute(route, gateway)] : [])];
  },
  needs: (_, { gateway, storageClass }) => [storageNeed(name, storageClass), ...gatewayNeeds(name, gateway)],
  workloads: () => [],
  secrets: () => [
    {
      configKey: "seaweedfsAdminKey",
      random: "hex32",
      description: "secret key of the S3 user admin",
      name: adminSecret,
      namespace: name,
      keys: { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: secretPlaceholder },
    },
  ],
});
