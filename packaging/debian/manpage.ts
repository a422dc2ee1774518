/** Writes a man page from a command's own help, so that the two cannot differ. */
import { type Command, Help } from "commander";

const help = new Help();

const CLOSING = `.SH FILES
.TP
.I /etc/leasehold
The node file, the first cluster document and the keys.
.TP
.I /var/lib/leasehold
The store and the journals.
.SH SEE ALSO
.BR leasehold (8),
.BR leaseholdd (8),
and the manual in
.IR /usr/share/doc/leasehold/docs .
`;

export function manPage(program: Command): string {
  const commands = descendantsOf(program).flatMap((command) => [
    ".SS",
    roff(help.commandUsage(command)),
    roff(command.description()),
    ...parametersOf(command),
  ]);
  return [
    `.TH ${program.name().toUpperCase()} 8 "" "${program.version()}"`,
    ".SH NAME",
    `${program.name()} \\- ${roff(program.description())}`,
    ".SH SYNOPSIS",
    roff(help.commandUsage(program)),
    ".SH OPTIONS",
    ...parametersOf(program),
    ...(commands.length > 0 ? [".SH COMMANDS", ...commands] : []),
    CLOSING,
  ].join("\n");
}

/** The subcommands that `--help` lists, each followed by its own. */
export function descendantsOf(command: Command): Command[] {
  const children = help.visibleCommands(command).filter((child) => command.commands.includes(child));
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

function parametersOf(command: Command): string[] {
  const item = (term: string, text: string): string => `.TP\n\\fB${roff(term)}\\fR\n${roff(text)}`;
  return [
    ...help.visibleArguments(command).map((each) => item(each.name(), help.argumentDescription(each))),
    ...command.options
      .filter(({ hidden }) => !hidden)
      .map((each) => item(each.flags, help.optionDescription(each))),
  ];
}

/** roff reads a leading dot or quote as a request, and prints a bare hyphen as a dash that no shell accepts. */
const roff = (text: string): string =>
  text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replace(/^[.']/gm, "\\&$&");
