/** The methods about clients' keys. The command line signs certificates, and the daemon only lists them. */
import { type CallContext, unary } from "./calls.ts";
import type { ChangeKeyRequest } from "./keymessages.ts";
import { CLUSTER } from "./methods.ts";
import type { ClusterView, Remote } from "./port.ts";
import { checkRights } from "./rights.ts";
import { checkText, invalid } from "./validation.ts";

export const keyMethods = (context: CallContext, view: Remote<ClusterView>) => ({
  listKeys: unary(context, CLUSTER.listKeys, () => view.listKeys()),
  changeKey: unary(context, CLUSTER.changeKey, (request) => view.changeKey(checked(request))),
});

function checked({ action, name, serial, may, by }: ChangeKeyRequest): ChangeKeyRequest {
  if (!/^[a-z0-9-]{1,63}$/.test(name))
    throw invalid("a key's name has 1 to 63 letters a-z, digits and dashes");
  checkText(by, "the requester");
  if (action === "revoke" || action === "revoke-older") return { action, name, serial: "", may: [], by };
  if (action !== "add" && action !== "renew") throw invalid("expected add, renew, revoke or revoke-older");
  if (!/^[0-9A-F]{2,40}$/.test(serial))
    throw invalid("expected the certificate's serial number in upper-case hex");
  return { action, name, serial, may: checkRights(may), by };
}
