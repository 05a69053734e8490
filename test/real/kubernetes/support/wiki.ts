/** A chart whose values cause everything that a preview must point out. */
import type { CommandSite } from "./command-site.ts";
import { definitionOf } from "./definitions.ts";

const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  # With this strategy, Helm does not wait for the only pod.
  strategy: { rollingUpdate: { maxUnavailable: 1 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      serviceAccountName: web
      hostNetwork: {{ .Values.hostNetwork }}
      containers: [{ name: web, image: "registry.example.net/web:1", resources: {{ toJson .Values.resources }} }]
      {{- if .Values.setup }}
      initContainers: [{ name: setup, image: "registry.example.net/setup:1", env: [{ name: A, value: "{{ .Values.phrase }}" }] }]
      {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ .Values.database }} }
spec:
  replicas: 1
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers: [{ name: db, image: "registry.example.net/db:1", volumeMounts: [{ name: data, mountPath: /data }] }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Secret
metadata: { name: keys, labels: { helm.sh/chart: wiki-{{ .Chart.Version }} } }
stringData: { user: admin, ca.key: {{ randAlphaNum 24 | quote }} }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: dashboard }
data: { text: "{{ repeat 500 "a " }}{{ .Chart.Version }}{{ repeat 500 " b" }}" }
{{- if .Values.size }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: files }
spec: { storageClassName: wiki, accessModes: [ReadWriteOnce], resources: { requests: { storage: {{ .Values.size }} } } }
{{- end }}
{{- if and .Values.replication (not (lookup "v1" "Secret" .Release.Namespace "replication")) }}
{{ fail "the Secret replication is missing" }}
{{- end }}
`;

/** Writes the chart, and sets the add-on `wiki`. Its second version has a new field in its CRD. */
export function setWiki(site: CommandSite, version: 1 | 2, values: object = {}, more: object = {}): void {
  const write = (path: string, content: object): void => site.write(`charts/wiki/${path}`, JSON.stringify(content));
  write("Chart.yaml", { apiVersion: "v2", name: "wiki", version: `${version}.0.0` });
  write("values.yaml", { hostNetwork: false, resources: {}, setup: version === 1, database: "db", size: "1Gi" });
  write(
    "crds/pages.yaml",
    definitionOf("wiki.example.net/v1", "Page", "Namespaced", ["text", "title"].slice(0, version)),
  );
  site.write("charts/wiki/templates/all.yaml", template);
  const all = { phrase: `\${secret:wikiPhrase}`, ...values };
  site.setAddons({ wiki: { chart: { path: "charts/wiki" }, after: ["disks"], values: all, ...more } });
}

/** Sets the add-on `disks`: the class of the wiki's claim, and Secrets in its namespace. */
export function setDisks(site: CommandSite, allowVolumeExpansion: boolean, secrets: string[] = ["mail"]): void {
  const [apiVersion, provisioner, stringData] = [
    "storage.k8s.io/v1",
    "example.net/none",
    { a: `\${secret:wikiPhrase}` },
  ];
  const manifests = [
    { apiVersion, kind: "StorageClass", metadata: { name: "wiki" }, provisioner, allowVolumeExpansion },
    ...secrets.map((name) => ({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace: "wiki" }, stringData })),
  ];
  site.setAddons({ disks: { manifests } });
}
