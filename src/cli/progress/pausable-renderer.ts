import { DefaultRenderer } from "listr2";

/** Stops the output of a display, and returns a function that starts it again. */
export type Hide = () => () => Promise<void>;

/** Returns a renderer for one task list, which can give the terminal back. While it draws, it holds back all other output. */
export function pausableRenderer(): { renderer: typeof DefaultRenderer; hide: Hide } {
  let drawing: DefaultRenderer | undefined;
  const hide: Hide = () => {
    const hidden = drawing;
    drawing = undefined;
    hidden?.end();
    return async () => {
      drawing = hidden;
      hidden?.render();
    };
  };
  /** Only draws the result. The progress has its own renderer, which erases its lines each time it ends. */
  class Renderer extends DefaultRenderer {
    private readonly progress: DefaultRenderer;

    constructor(...[tasks, options, events]: ConstructorParameters<typeof DefaultRenderer>) {
      super(tasks, options, events);
      this.progress = new DefaultRenderer(tasks, { ...options, clearOutput: true }, events);
    }
    override render(): void {
      drawing = this.progress;
      drawing.render();
    }
    override end(): void {
      hide();
      super.render();
      super.end();
    }
  }
  return { renderer: Renderer, hide };
}
