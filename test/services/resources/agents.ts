/** An OCF agent and an init script for tests. Files in their folder say what they have made, and how to fail. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** A file `on-ACTION` is run before that action. `$at/there` outlives all processes. */
const body = (notRunning: number): string => `
mkdir -p "$at"
echo "$action \${at##*/}" >> "$at/../calls"
[ ! -e "$at/on-$action" ] || . "$at/on-$action"
case $action in
  start) : > "$at/there"; sleep 600 & ;;
  stop) rm -f "$at/there" ;;
  monitor | status) [ -e "$at/there" ] || exit ${notRunning} ;;
  *) exit 3 ;;
esac
`;

const METADATA = `<resource-agent name="thing"><parameters>
<parameter name="at" required="1"><shortdesc>its folder</shortdesc></parameter>
<parameter name="password"/></parameters><actions><action name="stop" timeout="1m"/></actions></resource-agent>`;

/** Installs `test:thing` below `root`, and returns the script's path. NODE in `at` stands for the node. */
export function installAgents(root: string): string {
  process.env.OCF_ROOT = root;
  const folder = join(root, "resource.d/test");
  mkdirSync(folder, { recursive: true });
  const ocf = `#!/bin/sh
[ $1 != meta-data ] || exec echo '${METADATA}'
action=$1 at=$(echo "$OCF_RESKEY_at" | sed "s/NODE/$LEASEHOLD_NODE/")`;
  writeFileSync(join(folder, "thing"), ocf + body(7), { mode: 0o755 });
  writeFileSync(join(root, "script"), `#!/bin/sh\nat=$1 action=$2${body(3)}`, { mode: 0o755 });
  return join(root, "script");
}
