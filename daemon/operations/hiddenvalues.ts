/** Environments and agents' parameters may hold passwords, which the right `look` does not cover. */
import { HIDDEN } from "../../api/rights.ts";
import type { ClusterDocument, MemberSpec } from "../../consensus/ledger/types.ts";

const hide = (values: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.keys(values).map((name) => [name, HIDDEN]));

function hideIn(member: MemberSpec): MemberSpec {
  if (member.type === "command") return { ...member, environment: hide(member.environment) };
  if (member.type !== "resource") return member;
  if (member.kind === "ocf") return { ...member, parameters: hide(member.parameters) };
  // A password of CIFS may have commas, so all options go.
  const hasPassword = /(^|,)(pass\w*|secret)=|user(name)?=[^,]*%/.test(member.parameters.options ?? "");
  return hasPassword ? { ...member, parameters: { ...member.parameters, options: HIDDEN } } : member;
}

export const withHiddenValues = (document: ClusterDocument): ClusterDocument => ({
  ...document,
  groups: document.groups.map((group) => ({ ...group, members: group.members.map(hideIn) })),
});
