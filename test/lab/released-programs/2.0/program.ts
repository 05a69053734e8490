import * as orrery from "orrery";

const keyboard: orrery.Transform = ({ type, stack }) =>
  type.endsWith(":VmLegacy") && stack === "luna"
    ? { props: { keyboardLayout: "de" }, ignoreChanges: ["tags"] }
    : undefined;

const tablet: orrery.ResourceTransform = ({ type, custom, opts }) =>
  custom && type.endsWith(":VmLegacy")
    ? { props: { tabletDevice: false }, opts: { ignoreChanges: [...(opts.ignoreChanges ?? []), "description"] } }
    : undefined;

/** A check for the field `remaining` of an add-on. */
export const check: orrery.AddonCheck = async (cluster: orrery.ClusterView, addon: orrery.AddonView) => {
  const findings: orrery.Finding[] = await cluster.list<never>("pods", { namespace: addon.namespace });
  return findings;
};

const compose: orrery.Compose = (plan: orrery.StackPlan) => {
  const args: orrery.ComposedArgs = { plan };
  const options: orrery.ComposedOptions = { dependsOn: [] };
  const image = new orrery.TalosImage(plan.name, args);
  const network = new orrery.Network(plan.name, args);
  const clusterArgs: orrery.ComposedClusterArgs = { plan, image, network };
  const cluster = new orrery.TalosCluster(plan.name, clusterArgs, { ...options, protect: true, transforms: [tablet] });
  const platformArgs: orrery.ComposedAddonsArgs = { plan, cluster };
  const platform = new orrery.PlatformAddons(plan.name, platformArgs, options);

  const versions: orrery.ClusterVersions[] = [plan.versions, cluster.versions];
  const nodes: orrery.NodeSummary[] = [...plan.nodes, ...cluster.nodes];
  const addons: orrery.AddonSummary[] = [...plan.addons, ...platform.addons];
  const settings: orrery.ClusterConfig = plan.settings;
  const { schematic, installer, fileIds } = image.image;
  const { vyos, frr } = network.routerConfiguration;
  return {
    ownAddress: `${settings.id} ${plan.endpoint}`,
    ownImage: { schematic, installer, fileIds, ready: image.ready },
    ownNetwork: { securityGroup: network.securityGroup, vyos, frr },
    ownAccess: [cluster.endpoint, cluster.kubeconfig, cluster.talosconfig, cluster.snapshotPassword],
    ownWaits: [...network.ready, cluster.ready, ...platform.resourcesOf("cilium")].map(({ urn }) => urn),
    ownVersions: versions.map(({ release, talos, kubernetes, cilium }) => [release, talos, kubernetes, cilium]),
    ownNodes: nodes.map(({ name, role }) => `${name} ${role}`),
    ownAddons: addons.map(({ name, version, delivery }) => `${name} ${version} ${delivery}`),
    ownProviders: [platform.kubernetes.urn, platform.provider.urn],
    ownReleases: plan.shared.getOutput("releases"),
  };
};

export default (folder: string): Promise<orrery.Outputs> => {
  const site: orrery.SiteOptions = { folder, transforms: [keyboard], compose };
  return orrery.program(site);
};
