import assert from "node:assert/strict";
import { stringify } from "yaml";
import { archiveUrl } from "../../../../src/addons/charts/repository.ts";

const entries = {
  apple: [{ description: "a: |\n  - b", urls: ["apple-1.0.0.tgz"], version: "1.0.0" }],
  "apple-pie": [
    { urls: ["pie-1.1.0.tgz"], version: "v1.1.0" },
    { annotations: { links: "- name: x\n  version: 1.0.0\n" }, urls: ["pie-1.0.0.tgz"], version: "1.0.0" },
    { urls: ["pie-1.0.0+2.tgz"], version: "1.0.0+2" },
  ],
  zebra: [{ urls: ["zebra-1.0.0.tgz"], version: "1.0.0" }],
};

const index = { apiVersion: "v1", entries, generated: "2026-01-01T00:00:00Z" };

const formats = {
  "as Helm writes it": stringify(index, { indentSeq: false }),
  "with indented lists": stringify(index),
  "as JSON": JSON.stringify(index),
};

const cases: [chart: string, version: string, url: string | undefined][] = [
  ["apple", "1.0.0", "apple-1.0.0.tgz"],
  ["apple", "v1.0.0", "apple-1.0.0.tgz"],
  ["apple-pie", "1.0.0", "pie-1.0.0.tgz"],
  ["apple-pie", "1.1.0", "pie-1.1.0.tgz"],
  ["apple-pie", "1.0.0+2", "pie-1.0.0+2.tgz"],
  ["zebra", "1.0.0", "zebra-1.0.0.tgz"],
  ["zebra", "1.1.0", undefined],
  ["pear", "1.0.0", undefined],
];

describe("index of a chart repository", () => {
  for (const [format, text] of Object.entries(formats)) {
    for (const [chart, version, url] of cases) {
      it(`${format}: ${chart} ${version} is ${url ?? "missing"}`, () => {
        assert.equal(archiveUrl(text, chart, version), url);
      });
    }
  }
});
