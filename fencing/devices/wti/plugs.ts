/** Reads the table that a WTI switch prints for /S. Models differ in their columns. */

export interface Plug {
  readonly id: string;
  readonly name: string;
  /** In lower case. Only exactly "off" is off. */
  readonly status: string;
}

export function plugsOf(listing: string): Plug[] {
  const rows = listing
    .toLowerCase()
    .split(/[\r\n]+/)
    .map((line) => line.split("|").map((cell) => cell.trim()));
  const header = rows.find(
    (cells) => cells[0] === "plug" && cells.includes("name") && cells.includes("status"),
  );
  if (header === undefined) return [];
  return rows.slice(rows.indexOf(header)).flatMap((cells) => {
    const [id = "", name, status] = ["plug", "name", "status"].map((column) => cells[header.indexOf(column)]);
    if (!/^[a-z]?\d+$/.test(id) || name === undefined || status === undefined) return [];
    // A bar in the name shifts the columns, and a part of the name would pass for the status.
    const isShifted = cells.findLastIndex(Boolean) >= header.length;
    return [{ id, name, status: isShifted ? "unreadable" : status }];
  });
}

const withoutZeros = (id: string): string => id.replace(/^0+(?=\d+$)/, "");

export const namesOf = ({ id, name }: Plug, outlet: string) => ({
  label: name,
  ...(withoutZeros(id) !== withoutZeros(outlet.toLowerCase()) && { plug: id }),
});

/** The plug with that number or name. If a name could stand for two, the loss of one would go unnoticed (R8). */
export function plugFor(plugs: readonly Plug[], outlet: string): Plug {
  const wanted = outlet.toLowerCase();
  const numbered = plugs.filter(({ id }) => withoutZeros(id) === withoutZeros(wanted));
  const found = numbered.length > 0 ? numbered : plugs.filter(({ name }) => name === wanted);
  if (found.length === 1) return found[0]!;
  if (found.length > 1)
    throw new Error(
      `the switch calls plugs ${found.map(({ id }) => id).join(" and ")} ${outlet}; ` +
        "list each supply by its number in the node's power, and rename only a plug that does not feed it",
    );
  const there = plugs.map(({ id, name }) => `${id} ${name}`).join(", ");
  throw new Error(`the switch has no outlet ${outlet}; it lists ${there || "none"}`);
}
