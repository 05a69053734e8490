/** Sets the clock of this process to another time, from which it continues. Returns a function that restores it. */
export function setClock(timeMs: number): () => void {
  const RealDate = Date;
  const offsetMs = timeMs - RealDate.now();
  const now = () => RealDate.now() + offsetMs;
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [now()]),
    get: (target, key) => (key === "now" ? now : Reflect.get(target, key)),
  });
  return () => {
    globalThis.Date = RealDate;
  };
}
