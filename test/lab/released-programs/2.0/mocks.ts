import { runtime } from "@pulumi/pulumi";
import { type MockedResource, SiteMocks } from "orrery";
import main from "./program.ts";

export default async (folder: string) => {
  const mocks = new SiteMocks();
  await runtime.setMocks(mocks, "orrery", "luna");
  const outputs = await main(folder);
  const vms: MockedResource[] = mocks.ofType("VmLegacy");
  return { outputs, vms: vms.map(({ name, inputs }) => [name, inputs.keyboardLayout]) };
};
