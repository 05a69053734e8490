import { labProgram } from "../../../../src/cli/access/lab-programs.ts";
import { table } from "../../../support/tables.ts";

table("src/cli/access: Helm in the lab", (line) => labProgram("helm", line.split(" ")), [
  ["cannot list releases", "list", /doesn't simulate "helm list"/],
  ["not after an option either", "-n repo list", /doesn't simulate "helm list"/],
  ["cannot install a release with the name of a verb", "install template chart", /doesn't simulate "helm install"/],
  ["lists repositories", "repo list", "helm"],
  ["renders a release with the name of a verb", "template test chart", "helm"],
]);
