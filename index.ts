import { Network } from "./components/network.ts";
import { PlatformAddons } from "./components/platform-addons.ts";
import type { StackPlan } from "./components/stack-plan.ts";
import { TalosCluster } from "./components/talos-cluster.ts";
import { TalosImage } from "./components/talos-image.ts";
import { program } from "./src/program/site-program.ts";

/**
 * Builds one cluster. Orrery has checked its plan against what runs, and the plan has two sources:
 *
 *     plan.settings   nodes, network and add-ons, from Pulumi.<stack>.yaml
 *     plan.versions   Talos, Kubernetes and Cilium, from plan.shared: a pulumi.StackReference to the stack `shared`
 */
function compose(plan: StackPlan) {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  new PlatformAddons(plan.name, { plan, cluster });

  // Add your own resources here. The stack already exports kubeconfig, talosconfig, endpoint and nodes.
  // Kubernetes objects need the provider `kubernetes` of PlatformAddons.
  // Each component takes resource options, such as `protect` and `transforms`, as its third argument.
}

// The stack `shared` publishes the versions and boot images. Every other stack is one cluster.
export default () => program({ folder: import.meta.dirname, compose });
