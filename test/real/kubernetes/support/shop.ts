import { stringify } from "yaml";
import type { CommandSite } from "./command-site.ts";
import { definitionOf } from "./definitions.ts";

const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: {{ .Values.app }} } }
  template:
    metadata: { labels: { app: {{ .Values.app }} } }
    spec:
      containers: [{ name: web, image: "registry.example.net/web:{{ .Values.tag }}" }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: {{ .Values.serviceType }}, selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Secret
metadata: { name: session }
stringData: { key: {{ randAlphaNum 24 | quote }} }
{{- if .Values.broken }}{{ .Values.missing.key }}{{ end }}
{{- if .Values.persistence }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { storageClassName: "", accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
{{- end }}
{{- if .Values.settings }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { text: {{ .Values.settings | quote }} }
{{- end }}
`;

/**
 * Sets the add-on `shop`: an own chart with a claim and a CRD, and an object of that CRD.
 * @param spec of the object. Each further field is also a new field of the CRD, in a new version of the chart
 */
export function setShop(site: CommandSite, values?: object, spec: object = { size: "small" }): void {
  const [apiVersion, fields] = ["example.net/v1", Object.keys(spec)];
  site.write("charts/shop/Chart.yaml", stringify({ apiVersion: "v2", name: "shop", version: `0.${fields.length}.0` }));
  site.write("charts/shop/values.yaml", stringify({ app: "web", tag: 1, serviceType: "ClusterIP", persistence: true }));
  const properties = { limits: { type: "object", additionalProperties: false, properties: { orders: {} } } };
  site.write("charts/shop/values.schema.json", JSON.stringify({ type: "object", properties }));
  site.write("charts/shop/templates/all.yaml", template);
  site.write("charts/shop/crds/widgets.yaml", stringify(definitionOf(apiVersion, "Widget", "Namespaced", fields)));
  const manifests = [{ apiVersion, kind: "Widget", metadata: { name: "first", namespace: "shop" }, spec }];
  site.setAddons({ shop: { chart: { path: "charts/shop" }, values, manifests } });
}

/** Sets the add-on `login`: an own chart with the secret key `loginPassword` in a map and in a list of its values. */
export function setLogin(site: CommandSite): void {
  const data = { password: "{{ .Values.auth.phrase | b64enc }}" };
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "login" }, data };
  site.write("charts/login/Chart.yaml", stringify({ apiVersion: "v2", name: "login", version: "0.1.0" }));
  site.write("charts/login/templates/secret.yaml", stringify(secret));
  // No filter can tell from this key that its value is secret.
  const auth = { user: "admin", phrase: `\${secret:loginPassword}` };
  site.setAddons({ login: { chart: { path: "charts/login" }, values: { auth, users: [{ ...auth }] } } });
}
