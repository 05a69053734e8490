/** Placeholders: unique values that are replaced in the planner's output with the expressions that they represent. */
import type { Infrastructure } from "../../../../config/downstream.ts";
import { clusterLabel } from "../../../../model/downstream-names.ts";
import { vmIdRange } from "../../../../model/reserved-vm-ids.ts";
import type { DownstreamCluster } from "../../plan/downstream-cluster.ts";

export const placeholders = {
  name: "stand-in-cluster",
  label: "stand-in-label",
  annotation: "stand-in-annotation",
  installer: "stand-in-installer",
  tags: ["stand-in-tag-one", "stand-in-tag-two"],
  image: "stand-in-image",
  kubernetes: "0.990801.0",
  talos: "v0.990802.0",
  vip: "240.0.0.16",
  nodes: { first: "240.0.0.17", last: "240.0.0.31" },
  pods: "240.1.0.0/17",
  services: "240.2.0.0/20",
  loadBalancers: "240.3.0.16/28",
  managementId: 990_001,
  controlPlanes: 990_401,
  workers: 990_502,
  scaled: { min: 990_503, max: 990_505 },
  patch: "stand-in-patch",
  /** Settings with the same name in the stack file and in a `TenantCluster`. */
  settings: {
    ...{ cores: 990_101, memoryMiB: 990_208, diskGiB: 990_301 },
    ...{ unhealthyAfterSeconds: 990_601, startTimeoutSeconds: 990_701 },
  },
};

/** Returns a cluster with placeholders for all values that differ between clusters. */
export function withPlaceholders(
  base: DownstreamCluster,
  infrastructure: Infrastructure,
  workers: number | { min: number; max: number },
): DownstreamCluster {
  const { harvester } = base.downstream;
  return {
    ...base,
    name: placeholders.name,
    groups: undefined,
    keptForms: [placeholders.talos],
    releaseName: placeholders.image,
    managementId: placeholders.managementId,
    selection: { labels: {}, annotations: { [placeholders.annotation]: placeholders.annotation } },
    requirements: [],
    installer: placeholders.installer,
    templateTags: placeholders.tags,
    release: { ...base.release, talos: placeholders.talos, kubernetes: placeholders.kubernetes },
    addresses: {
      ...base.addresses,
      clusterName: placeholders.name,
      vip: placeholders.vip,
      nodeRange: placeholders.nodes,
      podSubnets: [placeholders.pods],
      serviceSubnets: [placeholders.services],
      loadBalancerRanges: [placeholders.loadBalancers],
    },
    downstream: {
      ...base.downstream,
      ...(harvester ? { harvester: { ...harvester, images: { [placeholders.image]: placeholders.image } } } : {}),
    },
    config: {
      ...base.config,
      id: 1,
      vmIdCount: undefined,
      // In the pool of the base cluster, its proxmox-csi token would reach the disks of every TenantCluster.
      resourcePool: undefined,
      infrastructure,
      workers,
      // No cluster has this number. The type only allows valid ones.
      controlPlanes: placeholders.controlPlanes as 1,
      ...placeholders.settings,
      labels: { [placeholders.label]: placeholders.label },
      renewal: undefined,
      bootTimeoutSeconds: 0,
      patches: [{ [placeholders.patch]: placeholders.patch }],
    },
  };
}

/** Returns placeholders with their expressions. A placeholder that is part of another one comes after it. */
export function expressions(): [string, string][] {
  const { start, end } = vmIdRange(placeholders.managementId, 1);
  const { installer, image, kubernetes, talos, vip, nodes, pods, services, loadBalancers } = placeholders;
  const { workers, scaled, settings, controlPlanes } = placeholders;
  const fieldsOf = (place: string, fields: Record<string, string | number>) =>
    Object.entries(fields).map(([key, value]): [string, string] => [`${value}`, `{{ $c.${place}.${key} }}`]);
  return [
    [
      `\n    ${placeholders.label}: ${placeholders.label}`,
      // With the name of another cluster in this label, a tenant would get the profiles of that cluster.
      `{{- range $key, $value := $c.spec.labels }}{{ if ne $key "${clusterLabel}" }}\n    {{ $key | quote }}: {{ $value | quote }}{{ end }}{{- end }}`,
    ],
    [
      `\n    ${placeholders.annotation}: ${placeholders.annotation}`,
      "{{- range $key, $value := $c.block.annotations }}\n    {{ $key }}: {{ $value | quote }}{{- end }}",
    ],
    [`${placeholders.name}-workers`, "{{ $c.name }}-workers{{ $c.suffix }}"],
    [placeholders.name, "{{ $c.name }}"],
    ...placeholders.tags.map((tag, index): [string, string] => [tag, `{{ index $c.release.tags ${index} }}`]),
    ...fieldsOf("release", { installer, image, kubernetes, talos: talos.split(".").slice(0, 2).join(".") }),
    ...fieldsOf("block", { vip, ...nodes, pods, services, loadBalancers, start, end }),
    ["allowSchedulingOnControlPlanes: false", "allowSchedulingOnControlPlanes: {{ eq (int $c.most) 0 }}"],
    [`${Math.floor(workers / 2)}`, "{{ $c.atMost }}"],
    ...fieldsOf("spec.workers", { count: workers, ...scaled }),
    ...fieldsOf("spec", { ...settings, controlPlanes }),
  ];
}
