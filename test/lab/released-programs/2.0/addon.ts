import { defineAddon, replicasOf, z } from "orrery/addon";

export default defineAddon({
  description: "shows a greeting",
  sources: ["https://github.com/stefanprodan/podinfo"],
  chart: { repository: "https://stefanprodan.github.io/podinfo", name: "podinfo", version: "6.9.2" },
  namespace: { name: "podinfo", podSecurity: "baseline" },
  settings: z.strictObject({ message: z.string().default("") }),
  values: (facts, { message }) => ({ replicaCount: replicasOf(facts), ui: { message } }),
});
