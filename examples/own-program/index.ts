import { getStack } from "@pulumi/pulumi";
import { Cluster, program } from "orrery";

export default async () => {
  const site = { folder: import.meta.dirname };
  if (getStack() === "shared") return program(site);
  const workers = { wk: { count: 2 } };
  const luna = new Cluster("luna", { id: 102, release: "stable", network: { mode: "vlan" }, workers }, site);
  return { kubeconfig: luna.kubeconfig };
};
