/** The entry point of `hb_standby` and `hb_takeover`. The first argument is the command's name. */
import { ROLE_COMMANDS, roleProgram } from "./roles.ts";

const [name, ...typed] = process.argv.slice(2);
const command = ROLE_COMMANDS.find((each) => each === name);
if (command === undefined) throw new Error(`expected ${ROLE_COMMANDS.join(" or ")} as the first argument`);
await roleProgram(command).parseAsync(typed, { from: "user" });
