import type { Samples } from "../../../program/charts/samples.ts";
import { repositoryPart } from "./git-repository.ts";

export default {
  manifests: (facts, addon) => Object.values(repositoryPart(facts, [addon]).files),
} satisfies Samples;
