#!/bin/sh
# Stands in for docker, nerdctl or podman in a job's PATH, and labels the container of a foreground `run` (G13).
# LEASEHOLD_GUARDS has LABEL:GUARD:RELAY for each job that this call is a part of. The names of the variables here are
# unusual, because the caller may have exported any usual one for its container.
lh_engine=${0##*/} lh_program= lh_labels= lh_at=0
set -f
IFS=:
for lh_folder in $PATH; do
  case $lh_folder in */cli/job/engines/*) continue ;; esac
  [ -f "$lh_folder/$lh_engine" ] && [ -x "$lh_folder/$lh_engine" ] && lh_program=$lh_folder/$lh_engine && break
done
unset IFS
[ "$lh_program" ] || { echo "$lh_engine: command not found" >&2; exit 127; }
# A site's own wrapper may look for the next program in the PATH, which must not be this one.
case :$PATH in *":${0%/*}:"*) PATH=${PATH%%"${0%/*}:"*}${PATH#*"${0%/*}:"} ;; esac

# Podman's package has such a script as its docker.
{ read -r lh_line <"$lh_program" && [ "${lh_line#\#!}" != "$lh_line" ] && grep -q '^exec .*podman' "$lh_program"; } \
  2>/dev/null && lh_engine=podman

# Sets lh_at to the position of `run`. The options are those of `plainRunOf`, and those of Compose.
runs_in_foreground() {
  lh_at=$# lh_removes= lh_restart=no
  case $1 in
  container) shift ;;
  compose)
    [ "$lh_engine" != podman ] && shift || return 1
    while :; do
      case $1 in
      --*=* | -[fp]?* | --compatibility | --all-resources) shift ;;
      -*) [ $# -gt 1 ] && shift 2 || return 1 ;;
      *) break ;;
      esac
    done
    ;;
  esac
  [ "$1" = run ] && shift || return 1
  lh_at=$((lh_at - $#))
  while [ $# -gt 1 ]; do
    case $1 in
    --detach | --detach=[tT1]*) return 1 ;;
    --rm | --rm=[tT1]*) lh_removes=yes ;;
    --restart=*) lh_restart=${1#*=} ;;
    --restart) lh_restart=$2; shift ;;
    --*=*) ;;
    --) break ;;
    --disable-content-trust | --init | --interactive | --no-* | --oom-kill-disable | --privileged | --publish-all) ;;
    --quiet* | --read-only | --sig-proxy | --tty | --use-* | --build | --remove-orphans | --service-ports) ;;
    # Any other option is taken to have a value, unless another option follows.
    --*) case $2 in -*) ;; *) shift ;; esac ;;
    -*)
      lh_rest=${1#-}
      while case $lh_rest in [itTPq]*) ;; *) false ;; esac; do lh_rest=${lh_rest#?}; done
      case $lh_rest in d*) return 1 ;; ?) shift ;; esac
      ;;
    *) break ;;
    esac
    shift
  done
  # Podman's container dies with the job. The guard only does the work of its --rm.
  [ "$lh_engine" != podman ] || [ "$lh_removes" ] || [ "$lh_restart" != no ]
}

# The guard asks the engine that the job's first variables have chosen.
[ "$DOCKER_HOST$DOCKER_CONTEXT$CONTAINERD_ADDRESS$CONTAINERD_NAMESPACE" = "$LEASEHOLD_ENGINE" ] &&
  runs_in_foreground "$@" || exec "$lh_program" "$@"

case $lh_engine in docker) lh_signal=40 ;; nerdctl) lh_signal=41 ;; *) lh_signal=42 ;; esac
tell() { read -r lh_name <"/proc/$1/comm" && [ "$lh_name" = job-guard ] && kill -$lh_signal "$1"; }
for lh_job in $LEASEHOLD_GUARDS; do
  lh_pids=${lh_job#*:}
  { tell "${lh_pids#*:}"; tell "${lh_pids%:*}"; } 2>/dev/null && lh_labels="$lh_labels --label=${lh_job%%:*}"
done
if [ "$lh_labels" ] && [ "$lh_restart" != no ]; then
  echo "leasehold: the container would start again without the lease; remove --restart" >&2
  exit 125
fi
lh_first=
while [ $lh_at -gt 0 ]; do
  eval "lh_word$lh_at=\$1"
  lh_first="$lh_first \"\$lh_word$lh_at\"" lh_at=$((lh_at - 1))
  shift
done
eval "exec \"\$lh_program\" $lh_first \$lh_labels \"\$@\""
