import { joinTruncated } from "../../model/truncate-list.ts";
import type { ProgressView } from "./tracker.ts";

/** Formats a duration: `4.2 s`, `83 s`, `12 min 5 s`. */
export function duration(seconds: number): string {
  if (seconds < 10 && !Number.isInteger(seconds)) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  return whole < 120 ? `${whole} s` : `${Math.floor(whole / 60)} min ${whole % 60} s`;
}

export function progressLine(stack: string, phase: string, view: ProgressView, seconds: number, width: number): string {
  const count = view.total > 0 ? ` ${view.done}/${view.total}` : "";
  const [first] = view.current;
  const current = first ? `  ${view.hasMessage ? first : joinTruncated(view.current, 1)}` : "";
  const line = `${stack.padEnd(8)} ${phase}${count}  ${duration(Math.floor(seconds))}${current}`;
  return line.length > width ? `${line.slice(0, Math.max(0, width - 1))}…` : line;
}
