#!/bin/sh
# Stands in for su and runuser in agents. Their login session would move the service out of its guarded cgroup
# (X4). runuser without --login opens none, so this script makes the login environment itself.
real=/sbin/runuser
[ "$(id -u)" = 0 ] || exec /bin/su "$@"
parsed=$(getopt -q -o c:g:G:lmps: -l command:,session-command:,group:,supp-group:,login,preserve-environment,shell: -- "$@") ||
  exec $real "$@"
eval "set -- $parsed"
unset script login shell options
while [ "$1" != -- ]; do
  case $1 in
    -c | --command | --session-command) script=$2; shift ;;
    -s | --shell) shell=$2; shift ;;
    -g | -G | --group | --supp-group) options="$options $1 $2"; shift ;;
    -l | --login) login=1 ;;
    *) options="$options $1" ;;
  esac
  shift
done
shift
[ "$1" != - ] || { login=1; shift; }
user=${1:-root}
[ $# = 0 ] || shift
set -- $options ${shell:+-s "$shell"} -- "$user" ${login:+-l} ${script+-c "$script"} "$@"
[ -n "$login" ] || exec $real "$@"
home=$(getent passwd "$user" | cut -d: -f6)
cd "$home" 2> /dev/null
exec env -i PATH=/usr/local/bin:/usr/bin:/bin HOME="$home" USER="$user" LOGNAME="$user" \
  LEASEHOLD_NODE="$LEASEHOLD_NODE" LEASEHOLD_GROUP="$LEASEHOLD_GROUP" LEASEHOLD_TOKEN="$LEASEHOLD_TOKEN" \
    LEASEHOLD_MEMBER="$LEASEHOLD_MEMBER" $real "$@"
