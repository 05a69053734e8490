import { isOfFamily, types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import { fullTypeOf } from "../../model/urn.ts";
import { credentialsIn } from "../../operations/certificates/certificates.ts";
import { isExpired, validCredentials } from "../../operations/certificates/valid-credentials.ts";
import { type Bag, type ExportedState, resourcesOf, storedIn, withResources } from "../state/format.ts";
import { authorityIn, machineSecretsIn, withClient } from "../state/key-edits.ts";
import type { StackState } from "../state/stack-state.ts";

/**
 * Gives the cluster's Kubernetes providers a new client certificate if theirs has expired. The refresh that finds the
 * objects of a killed run happens before `up` renews the certificate, and would otherwise fail. All other credentials
 * stay as they are, so that `up` still renews them.
 * @param urns resources that the providers will read
 */
export async function withValidProviders(
  state: ExportedState,
  urns: string[],
  stored: StackState,
): Promise<ExportedState> {
  if (!urns.some((urn) => isOfFamily(fullTypeOf(urn), "kubernetes"))) return state;
  const plain = await stored.read({ showSecrets: true });
  const [decrypted, current] = [resourcesOf(plain), storedIn(plain)];
  const machineSecrets = machineSecretsIn<Bag>(current);
  if (!machineSecrets.certs) return state;
  // A user's own provider can have a certificate with fewer rights, and must not get that of an administrator.
  const adminCertificates = decrypted
    .filter(({ type }) => type === types.kubeconfig)
    .map(({ outputs }) => credentialsIn(revealed<string>(outputs?.kubeconfigRaw ?? "")).crt);
  const providers = decrypted.filter(({ type }) => type === types.kubernetesProvider);
  const resources = resourcesOf(state).map((resource) => {
    const provider = providers.find(({ urn, id }) => urn === resource.urn && id === resource.id);
    const { kubeconfig } = revealed<Bag>(provider?.inputs ?? {});
    if (!provider || !isExpired(kubeconfig)) return resource;
    if (!adminCertificates.includes(credentialsIn(String(kubeconfig)).crt)) return resource;
    const valid = validCredentials(String(kubeconfig), "kubernetes", { machineSecrets });
    return withClient(provider, authorityIn(current, "kubernetes").crt, credentialsIn(valid));
  });
  return withResources(state, resources);
}
