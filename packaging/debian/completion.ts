/** Writes bash's completion from a command's own help. It is a table, so that Tab starts no program. */
import { type Command, Help } from "commander";
import { descendantsOf } from "./manpage.ts";

const help = new Help();

export function bashCompletion(program: Command): string {
  const name = program.name();
  const all = [program, ...descendantsOf(program)];
  const table = (words: (command: Command) => readonly (string | undefined)[]): string =>
    all.map((command) => `\n    ["${pathOf(command)}"]="${words(command).join(" ")}"`).join("");
  const optionsOf = (command: Command) =>
    [...new Set([command, program])].flatMap((each) => help.visibleOptions(each));
  const withValue = (command: Command) => optionsOf(command).filter(({ required }) => required);
  return `_${name}() {
  local -A commands=(${table((command) => help.visibleCommands(command).map((child) => child.name()))})
  local -A options=(${table((command) => optionsOf(command).map(({ long }) => long))})
  local -A valued=(${table((command) => withValue(command).flatMap(({ short, long }) => [short, long]))})
  local path=${name} typed=\${COMP_WORDS[COMP_CWORD]} word value=
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ $value ]]; then [[ $word == = ]] || value=
    elif [[ " \${valued[$path]} " == *" $word "* ]]; then value=1
    elif [[ " \${commands[$path]} " == *" $word "* && $word != help ]]; then path+=" $word"
    fi
  done
  # An empty answer makes bash offer file names.
  if [[ $value ]]; then COMPREPLY=()
  elif [[ $typed == -* ]]; then mapfile -t COMPREPLY < <(compgen -W "\${options[$path]}" -- "$typed")
  else mapfile -t COMPREPLY < <(compgen -W "\${commands[$path]}" -- "$typed")
  fi
}
complete -o default -F _${name} ${name}
`;
}

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
