import { Network, PlatformAddons, program, type StackPlan, TalosCluster, TalosImage } from "orrery";

// Runs for each cluster stack. The plan has the settings of the stack file, and the
// versions from a stack reference to `shared`.
function compose(plan: StackPlan) {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  const platform = new PlatformAddons(plan.name, { plan, cluster });

  // Further outputs of the stack, in addition to `kubeconfig`, `endpoint` and the others.
  return {
    kubernetesVersion: cluster.versions.kubernetes,
    workers: cluster.nodes.filter(({ role }) => role === "worker").map(({ name }) => name),
    addonNames: platform.addons.map(({ name }) => name),
  };
}

export default () => program({ folder: import.meta.dirname, compose });
