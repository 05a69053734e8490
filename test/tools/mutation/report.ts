/** Turns Stryker's results into the list of survivors and the table of scores. */

interface Position {
  line: number;
  column: number;
}

interface Mutant {
  status: string;
  replacement: string;
  location: { start: Position; end: Position };
}

/** Results by the path of the source. Source: the report schema of github.com/stryker-mutator/mutation-testing-elements. */
export type MutatedFiles = Record<string, { source: string; mutants: Mutant[] }>;

const isCaught = ({ status }: Mutant): boolean => status === "Killed" || status === "Timeout";
const isMissed = ({ status }: Mutant): boolean => status === "Survived" || status === "NoCoverage";

/** Returns a line for each mutation that no test has noticed, in the order of the source. */
export function survivorLines(files: MutatedFiles): string[] {
  return Object.entries(files).flatMap(([file, { source, mutants }]) =>
    mutants
      .filter(isMissed)
      .toSorted((a, b) => a.location.start.line - b.location.start.line)
      .map(({ status, replacement, location }) => {
        const change = `${shortened(textAt(source, location))}  ->  ${shortened(replacement)}`;
        return `${file}:${location.start.line}  ${change}${status === "NoCoverage" ? "  (no test runs it)" : ""}`;
      }),
  );
}

/** Returns the percentage of caught mutations, rounded down. */
function scoreOf(files: MutatedFiles): number {
  const { caught, all } = countsOf(files);
  return all === 0 ? 100 : Math.floor((100 * caught) / all);
}

/** Returns a table with a row for each file, and their total. */
export function scoreLines(files: MutatedFiles): string[] {
  const rows = Object.entries(files).map(([file, result]): Row => [file, { [file]: result }]);
  return table("file", [...rows, ["total", files]]);
}

/** Returns a table with a row for each group. */
export function groupLines(results: ReadonlyMap<string, MutatedFiles>): string[] {
  return table("group", [...results]);
}

/** Returns a line for each group whose score is below the minimum. */
export function shortfalls(results: ReadonlyMap<string, MutatedFiles>, minimum: number): string[] {
  return [...results]
    .filter(([, files]) => scoreOf(files) < minimum)
    .map(
      ([name, files]) => `the tests catch ${scoreOf(files)}% of the mutations in "${name}", and must catch ${minimum}%`,
    );
}

type Row = [name: string, files: MutatedFiles];

function table(heading: string, rows: Row[]): string[] {
  const line = (cells: unknown[], name: string): string =>
    `${cells.map((cell) => String(cell).padStart(10)).join("")}  ${name}`;
  const row = ([name, files]: Row): string => {
    const { caught, all, timeouts } = countsOf(files);
    return line([`${scoreOf(files)}%`, all, all - caught, timeouts], name);
  };
  return [line(["caught", "mutations", "survivors", "timeouts"], heading), ...rows.map(row)];
}

function countsOf(files: MutatedFiles): { caught: number; all: number; timeouts: number } {
  const mutants = Object.values(files).flatMap(({ mutants }) => mutants);
  const caught = mutants.filter(isCaught).length;
  const timeouts = mutants.filter(({ status }) => status === "Timeout").length;
  return { caught, all: caught + mutants.filter(isMissed).length, timeouts };
}

function textAt(source: string, { start, end }: Mutant["location"]): string {
  const lines = source.split("\n").slice(start.line - 1, end.line);
  return lines
    .with(-1, (lines.at(-1) ?? "").slice(0, end.column - 1))
    .join("\n")
    .slice(start.column - 1);
}

function shortened(code: string): string {
  const text = code.replace(/\s+/g, " ");
  return text.length > 80 ? `${text.slice(0, 77)}...` : text;
}
