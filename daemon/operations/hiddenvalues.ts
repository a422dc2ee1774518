/** Environments, agents' parameters and mount options may hold passwords, which the right `look` does not cover. */
import { HIDDEN } from "../../api/rights.ts";
import type { ClusterDocument, MemberSpec } from "../../consensus/ledger/types.ts";

const hide = (values: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.keys(values).map((name) => [name, HIDDEN]));

function hideIn(member: MemberSpec): MemberSpec {
  if (member.type === "command") return { ...member, environment: hide(member.environment) };
  if (member.type !== "resource") return member;
  if (member.kind === "ocf") return { ...member, parameters: hide(member.parameters) };
  const { options } = member.parameters;
  return options === undefined
    ? member
    : { ...member, parameters: { ...member.parameters, options: HIDDEN } };
}

export const withHiddenValues = (document: ClusterDocument): ClusterDocument => ({
  ...document,
  groups: document.groups.map((group) => ({ ...group, members: group.members.map(hideIn) })),
});
