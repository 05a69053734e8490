/** Describes what the installation or upgrade of a chart changes in a cluster. These values contain no secrets. */

export interface ChartObject {
  apiVersion: string;
  kind: string;
  /** Absent for an object of the whole cluster. */
  namespace?: string;
  name: string;
}

/**
 * A chart that Argo CD, Flux or Sveltos installs, and whose upgrade can delete PVCs, because it was not fully checked.
 */
export interface UncheckedRelease {
  name: string;
  namespace: string;
  /** Name of its Argo CD Application. @default Argo CD does not install it */
  application?: string;
  /** Name of its downstream cluster. @default the stack's own cluster */
  cluster?: string;
}

export interface FieldChange {
  /** Items of lists have their name or their index: `spec.template.spec.containers[web].args[0]`. */
  path: string;
  /** Text, which can have several lines, or JSON for other values. Absent for a new field. */
  before?: string;
  /** Absent for a removed field. */
  after?: string;
}

/** Replaces a secret, as a whole value or inside a text. */
export const hiddenValue = "[secret]";

export interface ObjectChange extends ChartObject {
  /** `replace` deletes the object and creates it again. `keep` leaves an object that the chart no longer contains. */
  action: "create" | "update" | "replace" | "delete" | "keep";
  /** Empty unless the object is updated or replaced. */
  fields: FieldChange[];
  /** Added and removed maps and lists as YAML. Each joins several of `fields`. @default none */
  blocks?: FieldChange[];
  /** Whether only the labels with the version of the chart or its application change. @default false */
  onlyVersionLabels?: true;
}

export interface RegeneratedObject extends ChartObject {
  /** Fields that get a new value. */
  paths: string[];
}

export interface ImageChange {
  /** Image that the same container has now. @default the container is new */
  from?: string;
  to: string;
}

export interface ReleaseChanges {
  /** Name of the downstream cluster. @default the stack's own cluster */
  cluster?: string;
  addon: string;
  namespace: string;
  /** Deployed version of the chart. @default the release is new */
  from?: string;
  version: string;
  objects: ObjectChange[];
  /** Images that the release does not run yet. */
  images: ImageChange[];
  /** Existing workloads whose pods are replaced. */
  restarts: ChartObject[];
  /** Objects with values that the chart generates each time. `objects` only has their other fields. @default none */
  regenerated?: RegeneratedObject[];
  /** Harm that does not stop `up`, such as forbidden pods, unknown fields and unused claims. @default none */
  warnings?: string[];
  /** Jobs and pods that Helm runs as hooks. They are not in `objects`. @default none */
  hooks?: ChartObject[];
  /** Skipped checks with their reasons, each as a clause: `the chart was not rendered: <reason>`. */
  unchecked: string[];
}
