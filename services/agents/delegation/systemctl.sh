#!/bin/sh
# Stands in for systemctl and systemd-run in commands. A unit that they start would have no service guard (G14).
real() (
  PATH=$(printf %s "$PATH" | sed 's|[^:]*/@commands:*||g')
  exec "${0##*/}" "$@"
)
refuse() {
  # The caller may discard what this prints.
  output=${0%/@commands/*}/$LEASEHOLD_MEMBER.output
  [ ! -p "$output" ] || exec 2<>"$output"
  printf '\n%s\n' "it has systemd run $1, where no guard ends it with the lease; write $2 in its place" >&2
  # Otherwise a command that ignores the failure would count as running.
  trap '' TERM
  kill 0
  exit 1
}
case "${0##*/} $*" in
  *\ --help* | *\ --version*) ;;
  # Podman's health checks and name server are no part of the service.
  systemd-run*\ healthcheck\ run\ * | systemd-run*/aardvark-dns\ *) real "$@"; exit ;;
  systemd-run*) refuse "a program" "the program itself as a command or a unit" ;;
esac
unset starts manager
for word; do
  case $starts$word in
    *--user) manager=--user ;;
    -H | --host* | -M | --machine*) break ;;
    start | restart | reload-or-restart) starts=1 ;;
    enable) case " $* " in *" --now "*) starts=1 ;; esac ;;
    1-*) ;;
    1*)
      [ -n "$starts" ] || continue
      state=$(real $manager show -p Id,LoadState,ActiveState,UnitFileState,Type,RemainAfterExit,DropInPaths -- "$word")
      has() { printf '%s\n' "$state" | grep -Eqx "$1"; }
      # A group's unit has its own guard, and a task ends with the member.
      ! has LoadState=loaded || has '.*/zz-leasehold.conf.*' || { has Type=oneshot && has RemainAfterExit=no; } ||
        # The machine runs this one anyway.
        { ! has 'ActiveState=(inactive|failed)' && ! has UnitFileState=disabled; } && continue
      unit=$(printf '%s\n' "$state" | sed -n 's/^Id=//p')
      case $unit in
        *.mount | *.automount) refuse "$unit" "a filesystem member" ;;
        *.timer | *.path | *.socket | *.target) refuse "$unit" "a unit with Wants=$unit, of which that is PartOf=," ;;
      esac
      refuse "$unit" "{unit: $unit}"
      ;;
  esac
done
real "$@"
