import { promotedClusters } from "../../../../src/cli/ci/stages.ts";
import { table } from "../../../support/tables.ts";

const stages = { staging: ["luna"], production: ["sol", "venus", "mars"] };
const refusal = (text: string) => `error: clusters: ${text}; available: sol, venus, mars`;

table("the clusters of a promotion", (input: string) => promotedClusters(stages, input), [
  ["all without names", "", ["sol", "venus", "mars"]],
  ["all for a blank input", " ", ["sol", "venus", "mars"]],
  ["one", "venus", ["venus"]],
  ["several, each once", " mars, sol\nmars,", ["mars", "sol"]],
  ["a typo", "sol venis", `${refusal('"venis" is not a production cluster')}; did you mean "venus"?`],
  ["a staging cluster", "luna", refusal('"luna" is a staging cluster, which every run deploys')],
  ["shared", "shared", refusal('"shared" is not a production cluster')],
  ["only a separator", ",", refusal('"," is not a production cluster')],
]);

table(
  "a promotion without production clusters",
  (input: string) => promotedClusters({ ...stages, production: [] }, input),
  [
    ["has no jobs", "", []],
    ["refuses a name", "sol", 'error: clusters: "sol" is not a production cluster; the site has no production cluster'],
  ],
);
