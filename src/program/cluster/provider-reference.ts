import * as pulumi from "@pulumi/pulumi";

/**
 * Stands for a provider that is constructed later, and registers no resource itself. A resource only needs the URN and
 * the ID of its provider. The SDK refers to the providers of remote components in the same way.
 */
export class ProviderReference extends pulumi.ProviderResource {
  override readonly urn: pulumi.Output<pulumi.URN>;
  override readonly id: pulumi.Output<pulumi.ID>;

  /** @param name of the provider's package */
  constructor(name: string, provider: Promise<pulumi.ProviderResource>) {
    super(name, "", {}, {}, true);
    this.urn = pulumi.output(provider.then(({ urn }) => ({ urn }))).urn;
    this.id = pulumi.output(provider.then(({ id }) => ({ id }))).id;
  }
}
