import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { fixedSecretsHook } from "../../../../src/operations/addons/fixed-secrets.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { planned, storage } from "../../catalogue/planned.ts";

describe("encryption keys of add-ons", () => {
  const { secrets } = planned("sol", "zitadel", true, { ...storage, "cloudnative-pg": true });

  const kubectl = fakeKubectl();

  async function change(name: string, before: object | undefined, after: object): Promise<void> {
    const hook = () => fixedSecretsHook("sol-fixed-secrets", secrets, pulumi.secret("kubeconfig"));
    const { result } = await runMocked(hook, {}, "sol");
    const metadata = { name, namespace: "zitadel" };
    const args = {
      type: "kubernetes:core/v1:Secret",
      oldInputs: before && { metadata, ...before },
      newInputs: { metadata, ...after },
    };
    await result.callback(args as unknown as pulumi.ResourceHookArgs);
  }
  const text = (masterkey: string) => ({ stringData: pulumi.secret({ masterkey }) });
  const key = "0123456789abcdef0123456789abcdef";

  it("cannot change, and the message explains how to restore a lost one", async () => {
    await assert.rejects(change("zitadel-masterkey", text(key), text("new")), {
      message:
        "cannot change orrery:zitadelMasterkey, because it encrypts the secrets in ZITADEL's database; to restore the old value, run `kubectl get secret zitadel-masterkey --namespace zitadel --output jsonpath={.data.masterkey} | base64 --decode | pulumi config set --secret orrery:zitadelMasterkey`",
    });
  });

  it("cannot overwrite the key in the cluster when Pulumi creates the Secret again", async () => {
    const live = { data: { masterkey: Buffer.from(key).toString("base64"), another: "" } };
    kubectl.respond = () => JSON.stringify(live);
    await assert.rejects(change("zitadel-masterkey", undefined, text("new")), /^Error: cannot change orrery:zitadelM/);
    await change("zitadel-masterkey", undefined, text(key));
    kubectl.respond = () => "";
    await change("zitadel-masterkey", undefined, text("new"));
  });

  it("can be stored in another format, and other secrets can change", async () => {
    const encoded = { data: pulumi.secret({ masterkey: Buffer.from(key).toString("base64") }) };
    await change("zitadel-masterkey", encoded, text(key));
    await change("zitadel-admin", text(key), text("new"));
  });

  it("can be corrected if their length is wrong, because the add-on has never started with them", async () => {
    await change("zitadel-masterkey", text(`${key}${key}`), text(key));
  });
});
