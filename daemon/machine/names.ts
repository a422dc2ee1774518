/** A service's name is "GROUP.MEMBER", as in services/port.ts. */
import { type GroupName, groupName } from "../../consensus/ledger/ids.ts";

export const serviceName = (of: { readonly group: string; readonly member: string }): string =>
  `${of.group}.${of.member}`;

export function serviceOf(name: string): { group: GroupName; member: string } {
  const [group = "", member = ""] = name.split(".");
  return { group: groupName(group), member };
}
