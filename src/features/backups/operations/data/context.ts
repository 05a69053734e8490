import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { kubectlFor } from "../../../../operations/clients/kubectl.ts";
import { withPrivateFolder } from "../../../../util/private-folder.ts";
import type { DataContext } from "./types.ts";

/** Completes a context with access to the cluster, and deletes the credentials after `work`. */
export function withClusterAccess<Rest extends object, T>(
  kubeconfig: KubeconfigText,
  rest: Rest,
  work: (context: Rest & Pick<DataContext, "kubectl">) => Promise<T>,
): Promise<T> {
  return withPrivateFolder(async ({ write }) =>
    work({ ...rest, kubectl: kubectlFor(await write("kubeconfig", kubeconfig)) }),
  );
}
