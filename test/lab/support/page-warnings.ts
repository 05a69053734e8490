import assert from "node:assert/strict";

const noBackup = "the recovery file is missing";
const retiredIngress = "add-on ingress-nginx: the project was retired";

/** The beginnings of all warnings that the commands of a page print. The page of an example explains them. */
const warnings: Record<string, string[]> = {
  "README.md": [noBackup],
  "docs/first-cluster.md": [noBackup],
  "examples/frr/README.md": [noBackup],
  "examples/harvester/README.md": [noBackup],
  "examples/home/README.md": ["s3://backups/etcd/home/ has no etcd snapshot"],
  "examples/own-flux/README.md": [noBackup],
  "examples/sveltos-flux/README.md": [
    noBackup,
    retiredIngress,
    "add-on minio: MinIO is archived",
    `cluster shop: ${retiredIngress}`,
  ],
};

/** @throws AssertionError if a warning is not listed, or a listed one no longer appears */
export function checkWarnings(page: string, transcript: string): void {
  const listed = warnings[page] ?? [];
  // A patch of Orrery can add an advisory for the released defaults, which the examples keep.
  const printed = (transcript.match(/(?<=\bwarning: ).*/g) ?? []).filter(
    (text) => !text.includes("; to fix it, set releases."),
  );
  const found = new Set(printed.map((text) => listed.find((start) => text.startsWith(start)) ?? text));
  assert.deepEqual([...found].sort(), listed.toSorted());
}
