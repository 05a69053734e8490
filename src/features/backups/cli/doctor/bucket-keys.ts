/** Finds access keys of the bucket with which a cluster reaches more than its own backups. */
import { backupAddon, backupSecretKey } from "../../../../addons/backup-store.ts";
import type { Access } from "../../../../cli/doctor/access.ts";
import { type CheckResult, type Diagnosis, type Planned, resultOf, warning } from "../../../../cli/doctor/findings.ts";
import { orrery } from "../../../../config/command-name.ts";
import { pathOf, stackFileName } from "../../../../config/index.ts";
import { messageOf } from "../../../../model/message.ts";
import type { BucketAccess } from "../../../../operations/snapshots/bucket.ts";
import { dataOwner } from "../../operations/data/record.ts";
import { bucketOf, withBackupAddons } from "../../plan/settings.ts";
import { downstreamSecretKey, snapshotPrefix } from "../../plan/store-settings.ts";
import { keyLimitsOf } from "./key-limits.ts";

/** A cluster whose namespaces get an access key. */
interface Holder {
  /** Its name in commands. */
  name: string;
  stack: string;
  login: Omit<BucketAccess, "secretAccessKey">;
  /** Folders that its key must not open, and that have objects after the first backup. */
  foreignFolders: string[];
  /** Path of the key's ID in the stack file. */
  setting: string;
  /** Secret key with the key's secret. */
  secretKey: string;
  /** The only folder that a downstream cluster needs. @default it has its own stack */
  downstreamFolder?: string;
}

const manual = "docs/backups.md#an-access-key-for-one-cluster";

/** Returns no result without a finding. The buckets of the lab accept any key, so only its stack files are checked. */
export async function checkBucketKeys(
  { files, plans }: Planned,
  { probes, secretOf }: Omit<Access, "api">,
): Promise<CheckResult[]> {
  const all = holdersIn({ files, plans });
  const site = files.shared.backup;
  const ofHolder = async (holder: Holder): Promise<Diagnosis[]> => {
    const { name, stack, login } = holder;
    const isDownstream = holder.downstreamFolder !== undefined;
    const { endpoint, bucket, accessKeyId } = login;
    // The key of a management cluster must open the backups of its downstream clusters.
    const others = all.filter(
      (other) =>
        other !== holder &&
        (isDownstream || other.stack !== stack) &&
        other.login.endpoint === endpoint &&
        other.login.accessKeyId === accessKeyId,
    );
    const isOfSite = site?.endpoint === endpoint && site.accessKeyId === accessKeyId;
    if (others.length > 0 || (isDownstream && isOfSite)) {
      const owners = isOfSite ? "the whole site" : others.map((other) => other.name).join(" and ");
      const message = `cluster ${name} gets the access key ${accessKeyId}, which can read and delete the backups of ${owners}`;
      return [warning(message, stepsFor(holder))];
    }
    const secret = isOfSite || !probes ? undefined : await secretOf(stack, holder.secretKey);
    if (!secret || !(isDownstream || (site?.endpoint === endpoint && site.bucket === bucket))) return [];
    const found = await probes?.readableObject({ ...login, secretAccessKey: secret }, holder.foreignFolders);
    if (!found) return [];
    const fix = keyLimitsOf(login)
      ? stepsFor(holder)
      : `at your S3 service, replace the permissions of this key with the policy of \`${policyCommand(holder)}\`; the backups continue meanwhile; if the service has no policies, see ${manual}`;
    return [warning(`the access key ${accessKeyId} of cluster ${name} can also read s3://${bucket}/${found}`, fix)];
  };
  const checks = all
    .filter(({ stack }) => stack in plans)
    .map((holder) =>
      ofHolder(holder).catch((error: unknown) =>
        warning(
          `cannot check the access key ${holder.login.accessKeyId} of cluster ${holder.name}: ${messageOf(error)}`,
          `check that the key ${keyLimitsOf(holder.login) ? `opens the bucket ${holder.login.bucket}` : `has the policy of \`${policyCommand(holder)}\``}, and that orrery:${holder.secretKey} has its secret`,
        ),
      ),
    );
  const findings = (await Promise.all(checks)).flat();
  return findings.length > 0 ? [resultOf("bucket keys", findings)] : [];
}

function holdersIn({ files: { shared, clusters }, plans }: Planned): Holder[] {
  return Object.entries(clusters).flatMap(([stack, config]): Holder[] => {
    const login = bucketOf(withBackupAddons(config, shared));
    if (!login) return [];
    const cluster = config.name ?? stack;
    const setting = `addons.${backupAddon}.settings.accessKeyId`;
    const downstream = (plans[stack]?.downstream?.clusters ?? []).flatMap(({ name, backups }): Holder | [] =>
      backups?.items.length
        ? {
            name: `${stack}/${name}`,
            stack,
            login: { ...login, accessKeyId: backups.accessKeyId ?? login.accessKeyId },
            foreignFolders: ["recovery", snapshotPrefix(cluster)],
            setting: `${pathOf(["downstream", "clusters", name])}.backup.accessKeyId`,
            secretKey: downstreamSecretKey(name),
            downstreamFolder: `data/${dataOwner(cluster, name)}/`,
          }
        : [],
    );
    return [
      { name: stack, stack, login, foreignFolders: ["recovery"], setting, secretKey: backupSecretKey },
      ...downstream,
    ];
  });
}

function policyCommand({ name }: Holder): string {
  return orrery(`backup ${name} --policy`);
}

/** The old key stays valid until the cluster has the new one, so no backup fails in between. */
function stepsFor(holder: Holder): string {
  const { name, stack, setting, secretKey, login, downstreamFolder } = holder;
  const limits = keyLimitsOf(login);
  const commands = `\`${orrery(`up ${stack}`)}\` and \`${orrery(`backup ${name}`)}\``;
  const steps = (key: string, settings = setting): string =>
    `create ${key}; in ${stackFileName(stack)}, set ${settings} and the secret orrery:${secretKey}; ` +
    `run ${commands}; only then replace the key ${login.accessKeyId}, if it was deployed`;
  if (!limits) {
    const otherwise = downstreamFolder
      ? "for a service without policies, see"
      : "without policies, use a bucket for each cluster:";
    return `${steps(`a key with the policy of \`${policyCommand(holder)}\``)}; ${otherwise} ${manual}`;
  }
  const reason = `${limits.service} cannot limit a key to the folders of a cluster`;
  if (!downstreamFolder) {
    const settings = `addons.${backupAddon}.settings.bucket, ${setting}`;
    return `${reason}, so ${steps("another bucket, and a key that only opens it", settings)}: ${manual}`;
  }
  if (limits.hasPrefix) return `${steps(`a key with the file name prefix ${downstreamFolder}`)}: ${manual}`;
  return `${reason}, and a downstream cluster always uses the bucket of ${stack}; give ${stack} its own bucket to protect the other stacks; to also protect ${stack}, remove ${setting.replace(/\.accessKeyId$/, "")}, which ends the backups of the cluster's data: ${manual}`;
}
