import { chmodSync, mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { findOnPath, versionOf } from "./programs.ts";
import { runQuietly, SetupError } from "./run-quietly.ts";
import { isAtLeast } from "./versions.ts";

const oldestGo = "1.27.0";

/** Packages with time-critical code. Without inlining in all others, the compiler is a quarter faster. */
const inlined = ["std", "google.golang.org/...", "github.com/pulumi/...", "github.com/siderolabs/..."];

/** Resolves after the most recently requested build. */
let queue = Promise.resolve();

export interface Source {
  /** Folder with go.mod and go.sum. */
  module: string;
  /** A package, or a source file. */
  package: string;
  /** The alternative to installing Go. */
  alternative: string;
}

type Go = (args: string[], onLine: (line: string) => void) => Promise<void>;
type Report = (what: string) => void;

/**
 * Builds a program from the Go module that pins it. Moves the binary to its target only when it is complete, so that an
 * interrupted build leaves no partial file.
 * @param build `target` is the path of the binary
 * @param report receives the progress
 */
export async function buildFromModule(
  build: Source & { target: string; ldflags?: string },
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
  report: Report = () => {},
): Promise<void> {
  const go = await goFor(build, env, signal);
  // Builds run one at a time: the tools share most packages, so later builds use Go's cache. Their downloads run during
  // the build before.
  const downloaded = download(go, build, report).finally(() => report("waiting for another build"));
  const built = Promise.allSettled([queue, downloaded]).then(async () => {
    mkdirSync(path.dirname(build.target), { recursive: true });
    const temporary = `${build.target}.${process.pid}.tmp`;
    const ldflags = `-s -w ${build.ldflags ?? ""}`.trim();
    try {
      const onPackage = await trackPackages(go, build, report);
      await go(["build", "-v", "-trimpath", "-ldflags", ldflags, "-o", temporary, build.package], onPackage);
      chmodSync(temporary, 0o755);
      renameSync(temporary, build.target);
    } finally {
      rmSync(temporary, { force: true });
    }
  });
  queue = built.catch(() => {});
  return built;
}

/** Fills Go's module cache for a later build. Complete modules stay there if the signal stops the download. */
export async function downloadModules(source: Source, env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  await download(await goFor(source, env, signal), source, () => {});
}

/** Lists the packages, which unlike `go mod download` only fetches the modules that the program imports. */
function download(go: Go, source: Source, report: Report): Promise<void> {
  let count = 0;
  report("downloading Go modules");
  const onLine = (line: string) => {
    if (line.startsWith("go: downloading ")) report(`downloading Go module ${++count}`);
  };
  return go(["list", "-deps", source.package], onLine);
}

/**
 * Returns a listener for `go build -v`, which prints each package that is not in Go's cache when it starts to compile it.
 */
async function trackPackages(go: Go, source: Source, report: Report): Promise<(line: string) => void> {
  report("checking Go's build cache");
  const remaining: Set<string> = new Set();
  const format = "{{if and .Stale .DepOnly}}{{.ImportPath}}{{end}}";
  await go(["list", "-deps", "-trimpath", "-f", format, source.package], (line) => {
    if (isPackage(line)) remaining.add(line);
  });
  const total = remaining.size;
  const show = () =>
    report(remaining.size > 0 ? `compiling ${total - remaining.size} of ${total} packages` : "linking");
  show();
  return (line: string) => {
    if (remaining.delete(line)) show();
  };
}

/** @param line of Go's output */
function isPackage(line: string): boolean {
  return /^[\w./~+-]+$/.test(line);
}

/** Returns a function that runs Go in a module. */
async function goFor(source: Source, env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<Go> {
  const go = await findGo(source, env);
  // Workspace or vendor settings of the user's own projects must not affect this build. The tag removes gRPC from the
  // client of Google Cloud Storage, which uses HTTP anyway: a tenth of the Pulumi CLI. The linker would drop the debug
  // information.
  const flags = ["-mod=readonly", "-buildvcs=false", "-tags=disable_grpc_modules", "'-gcflags=all=-l -dwarf=false'"];
  flags.push(...inlined.map((packages) => `-gcflags=${packages}=-dwarf=false`));
  const goEnv = { ...env, CGO_ENABLED: "0", GOWORK: "off", GOFLAGS: flags.join(" ") };
  const options = { cwd: source.module, signal, what: `building ${source.package}`, isProgress: isPackage };
  return (args, onLine) => runQuietly(go, args, { ...options, env: goEnv, onLine });
}

async function findGo({ module, alternative }: Source, env: NodeJS.ProcessEnv): Promise<string> {
  const go = findOnPath("go", env);
  if (!go) throw new SetupError(`Go is not on the PATH: install Go 1.27 or newer, or ${alternative}`);
  const version = await versionOf(go, ["version"], { ...env, GOTOOLCHAIN: "local" }, module);
  if (!isAtLeast(version, oldestGo)) {
    throw new SetupError(
      `${go} is version ${version ?? "unknown"}, which is too old: install Go 1.27 or newer, or ${alternative}`,
    );
  }
  return go;
}
