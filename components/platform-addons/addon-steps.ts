import type * as pulumi from "@pulumi/pulumi";

/** Extra steps that an optional feature (see src/features) runs before and after the add-ons. */
export interface AddonSteps {
  /** Returns the resources that an add-on waits for, and can register them. */
  before(addon: string): pulumi.Resource[];
  /** Registers the steps that follow all add-ons. */
  finish(): void;
}

/** The resources that such steps can depend on. */
interface StepPlace {
  parent: pulumi.Resource;
  /** Returns the UID of a namespace; an empty text if no add-on has that namespace. */
  uidOf(namespace: string): pulumi.Output<string>;
  resourcesOf(addons: string[]): pulumi.Resource[];
  /** Returns a namespace and its Secrets, if Pulumi has registered them. */
  contentsOf(namespace: string): pulumi.Resource[];
}

/** Creates the steps of a feature. It is called after the namespaces are registered, and before the first add-on. */
export type AroundAddons = (name: string, place: StepPlace) => AddonSteps;
