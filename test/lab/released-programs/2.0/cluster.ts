import * as pulumi from "@pulumi/pulumi";
import { Cluster, type ClusterArgs, type ClusterInputs, type ClusterOptions } from "orrery";

const args: ClusterArgs = {
  id: 104,
  release: "stable",
  network: { mode: "vlan" },
  controlPlanes: { count: 1 },
};

export default async (folder: string) => {
  const inputs: ClusterInputs = { ...args, workers: { wk: { count: pulumi.output(1), cores: Promise.resolve(6) } } };
  const options: ClusterOptions = { folder, transforms: [], protect: true, dependsOn: [] };
  const mars = new Cluster("mars", inputs, options);
  const providers: pulumi.ProviderResource[] = [mars.kubernetes, mars.provider];
  await mars.ready;
  return {
    ...(await mars.outputs),
    kubeconfig: mars.kubeconfig,
    talosconfig: mars.talosconfig,
    ownProviders: providers.map(({ urn }) => urn),
    ownCluster: { endpoint: mars.endpoint, nodes: mars.nodes, versions: mars.versions },
  };
};
