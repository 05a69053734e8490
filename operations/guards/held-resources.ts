import * as pulumi from "@pulumi/pulumi";

/** Delays the registration of resources until checks have passed. The state gets no dependency. */
export class HeldResources {
  private readonly checks: Promise<void>[] = [];
  private readonly released = Promise.withResolvers<void>();
  private turn: Promise<unknown> = this.released.promise;

  /** Components are not held: they change nothing, and the SDK would also hold back the messages about them. */
  readonly hold: pulumi.ResourceTransformation = ({ resource, props, opts }) => {
    if (resource instanceof pulumi.ComponentResource) return undefined;
    const dependsOn = this.turn.then(() => opts.dependsOn ?? []) as pulumi.ResourceOptions["dependsOn"];
    return { props, opts: { ...opts, dependsOn } };
  };

  get whenReleased(): Promise<void> {
    return this.released.promise;
  }

  /** Runs a check of the resources so far once they can change. All later resources wait for it. */
  thenRequire(check: () => Promise<void>): void {
    const checked = this.turn.then(check);
    this.checks.push(checked);
    // Only `run` reports the error.
    this.turn = checked.catch(() => new Promise(() => {}));
  }

  /** Releases the resources, and waits for the checks between them. */
  async run(): Promise<void> {
    this.released.resolve();
    await Promise.all(this.checks);
  }
}
