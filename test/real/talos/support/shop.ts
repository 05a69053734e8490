/** An application that Flux installs, with files in a volume, rows in PostgreSQL, and a secret in OpenBAO. */
import type { RealCluster } from "./cluster.ts";
import { fluxRelease } from "./flux-release.ts";
import { within } from "./wait.ts";

const labels = { app: "shop" };
const listFiles = "cd /data && find . -type f -printf '%m %U ' -exec sha256sum {} ';' | sort";
const sql = (statement: string) => `psql "$DATABASE" --no-align --tuples-only --command "${statement}"`;
const listRows = sql("select name, note from orders order by name");

/** Like most applications, it creates its table if there is none. It records what it has found at its start. */
const script = `(${listFiles}) >/tmp/files
until ${sql("create table if not exists orders (name text primary key, note uuid default gen_random_uuid())")}; do sleep 1; done
${listRows} >/tmp/rows
exec sleep infinity`;

const container = {
  name: "shop",
  image: "ghcr.io/cloudnative-pg/postgresql:18.4-system-trixie",
  command: ["sh", "-c", script],
  env: [{ name: "DATABASE", valueFrom: { secretKeyRef: { name: "orders-app", key: "uri" } } }],
  volumeMounts: [{ name: "files", mountPath: "/data" }],
  readinessProbe: { exec: { command: ["test", "-e", "/tmp/rows"] }, periodSeconds: 5, timeoutSeconds: 5 },
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
};

const pod = {
  containers: [container],
  volumes: [{ name: "files", persistentVolumeClaim: { claimName: "files" } }],
  securityContext: {
    runAsUser: 1234,
    runAsGroup: 1234,
    runAsNonRoot: true,
    seccompProfile: { type: "RuntimeDefault" },
  },
  terminationGracePeriodSeconds: 1,
};

const claim = {
  ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "files" } },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

const deployment = {
  ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "shop" } },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
};

/** Like many charts, it generates a password unless it finds its Secret. */
const password = `{{- $found := lookup "v1" "Secret" .Release.Namespace "shop" }}
apiVersion: v1
kind: Secret
metadata: { name: shop }
data: { password: {{ dig "data" "password" (randAlphaNum 24 | b64enc) $found | quote }} }
`;

/** The files of the application's chart. */
export const shopChart: Record<string, string> = {
  "templates/password.yaml": password,
  "templates/claim.yaml": JSON.stringify(claim),
  "templates/deployment.yaml": JSON.stringify(deployment),
};

/** An add-on for the stack file. */
export const shopAddon = {
  after: ["cloudnative-pg", "openebs"],
  podSecurity: "restricted",
  manifests: [
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "shop" }, data: { greeting: "deployed" } },
    {
      ...{ apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", metadata: { name: "orders" } },
      spec: { instances: 1, storage: { size: "1Gi" }, bootstrap: { initdb: { database: "shop", owner: "shop" } } },
    },
  ],
};

/**
 * The add-on `releases`. Without `shop` in `after`, the restore of the volume waits for its storage class, so Flux begins
 * an attempt before Orrery can suspend the release.
 * @param address of the chart repository
 */
export const releasesAddon = (address: string): object => ({
  after: ["flux", "shop"],
  podSecurity: "restricted",
  provides: ["storage-class:spare"],
  manifests: [
    { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "spare" }, provisioner: "spare" },
    // A restore takes longer, as that of a large volume does with the default of five minutes.
    ...fluxRelease("shop", "45s", address),
  ],
});

export type ShopData = Record<"files" | "rows" | "secret", string>;

export class Shop {
  private readonly cluster: RealCluster;

  constructor(cluster: RealCluster) {
    this.cluster = cluster;
  }

  /** Adds a file that only the application can read and a row, and replaces the secret. */
  async write(name: string): Promise<void> {
    await this.inShop(`umask 077 && mkdir -p /data/private && head -c 1000000 /dev/urandom >/data/private/${name}`);
    await this.inShop(sql(`insert into orders values ('${name}') on conflict do nothing`));
    await this.bao(`kv put secret/shop value=${name}`);
  }

  async read(): Promise<ShopData> {
    const [files, rows] = [await this.inShop(listFiles), await this.inShop(listRows)];
    return { files, rows, secret: await this.bao("kv get -field=value secret/shop") };
  }

  async foundAtStart(): Promise<Omit<ShopData, "secret">> {
    return { files: await this.inShop("cat /tmp/files"), rows: await this.inShop("cat /tmp/rows") };
  }

  password(): Promise<string> {
    return this.cluster.kubectl("get", "--namespace=shop", "secret/shop", "--output=jsonpath={.data.password}");
  }

  greeting(): Promise<string> {
    return this.cluster.kubectl("get", "--namespace=shop", "configmap/shop", "--output=jsonpath={.data.greeting}");
  }

  async awaitRelease(): Promise<void> {
    const wait = ["wait", "--namespace=releases", "helmrelease/shop", "--for=condition=Ready", "--timeout=9s"];
    await within(300, async () => void (await this.cluster.kubectl(...wait)));
  }

  private async inShop(line: string): Promise<string> {
    const target = ["--namespace=shop", "deployment/shop"];
    await within(300, async () => void (await this.cluster.kubectl("rollout", "status", ...target, "--timeout=9s")));
    return this.cluster.kubectl("exec", ...target, "--", "sh", "-c", line);
  }

  private bao(line: string): Promise<string> {
    const login = 'bao login -token-only -method=userpass username=admin password="$BAO_ADMIN_PASSWORD"';
    const command = `BAO_TOKEN=$(${login}) bao ${line}`;
    return this.cluster.kubectl("exec", "--namespace=openbao", "openbao-0", "--", "sh", "-c", command);
  }
}
