import * as pulumi from "@pulumi/pulumi";
import * as orrery from "orrery";

export default (folder: string) => {
  orrery.writeStoredCommands(folder);
  const plan: orrery.ClusterPlan = orrery.planCluster("sol", orrery.readStackFiles(folder));
  const { facts, config, shared, addons, downstream } = plan;
  if (!downstream) throw new Error("sol has no downstream clusters");
  const { releaseName, release } = facts;
  const secrets = new Proxy({}, { get: () => pulumi.secret("example") });
  const groups = [{ hosts: Object.keys(shared.proxmox.hosts), suffix: "" }];

  const imageArgs: orrery.TalosImageArgs = {
    releaseName,
    release,
    use: "publish",
    proxmox: shared.proxmox,
    beforeUpload: [],
    groups,
  };
  const published = new orrery.TalosImage(releaseName, imageArgs).image;
  const image = new orrery.TalosImage("sol", { ...imageArgs, use: "use", published, metal: [], vms: [] });

  const networkArgs: orrery.NetworkArgs = {
    addresses: facts.addresses,
    nodes: facts.nodes,
    shared: { releases: { [releaseName]: release }, images: { [releaseName]: published } },
    managementRanges: ["192.0.2.0/24"],
    firewall: true,
    hostAddresses: ["192.0.2.1"],
    groups,
    site: shared,
  };
  const network = new orrery.Network("sol", networkArgs);

  const talosArgs: orrery.TalosClusterArgs = {
    facts,
    config,
    shared,
    image: image.image,
    metalInstallers: image.metalInstallers,
    vmInstallers: image.vmInstallers,
    securityGroup: network.securityGroup,
    network: network.ready,
    requirements: [],
    secretKeys: {},
    snapshotFolder: `${folder}/snapshots`,
    destroying: false,
    emptiedNode: undefined,
    beforeChanges: async () => {},
    groups,
    correctsState: false,
    awaitsEtcd: false,
    addons,
  };
  const talos = new orrery.TalosCluster("sol", talosArgs);
  const { kubeconfig, talosconfig, snapshotPassword } = talos;

  const platformArgs: orrery.PlatformAddonsArgs = {
    facts,
    addons,
    kubeconfig,
    secrets,
    folder,
    allowDataLoss: [],
    nodes: talos.nodes,
    ciliumObjects: [],
    configurations: talos.configurations,
    startedCharts: {},
    releases: new Map(),
    storedInputs: new Map(),
    chartRecords: {},
    waits: [],
    startedDefaults: { defaults: "v1.7", imageTags: {} },
    finishedCharts: () => undefined,
  };
  const platform = new orrery.PlatformAddons("sol", platformArgs, { dependsOn: talos.ready, deletedWith: talos });

  const downstreamArgs: orrery.DownstreamClustersArgs = {
    ...downstream,
    secrets,
    kubernetes: platform.kubernetes,
    kubeconfig,
    removal: {
      cluster: {},
      tenant: {},
      definition: {},
      object: {},
      machines: {},
      namespace: {},
      secret: {},
      release: {},
    },
    after: [...platform.resourcesOf("cluster-api-operator", "sveltos"), ...network.downstreamReady],
    servicesAfter: [],
    wait: false,
    groups,
    keys: new Map(),
    asksAgain: false,
    isDestroyed: false,
    snapshotsAfter: [],
    dataOf: () => undefined,
    round: Promise.resolve(undefined),
  };
  new orrery.DownstreamClusters("sol", downstreamArgs);

  const endpoint: string = talos.endpoint;
  const nodes: string[] = talos.nodes.map(({ name }) => name);
  return {
    endpoint,
    nodes,
    kubeconfig,
    talosconfig,
    snapshotPassword,
    image: image.ready,
    router: network.routerConfiguration,
  };
};
