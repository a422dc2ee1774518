# At its start, Node.js forgets an ignored SIGHUP, raises the limit of open files, and hides inherited descriptors
# among its own. The command of `leasehold lease` needs them as they were (cli/job/inherited.ts).
case " $* " in *" lease "*)
  export LEASEHOLD_INHERITED=
  if [ -r /proc/self/status ]; then
    while read -r LEASEHOLD_EACH; do
      case $LEASEHOLD_EACH in SigIgn:*[13579bdf]) LEASEHOLD_INHERITED=SIGHUP ;; esac
    done </proc/self/status
  fi
  LEASEHOLD_INHERITED="$LEASEHOLD_INHERITED files:$(ulimit -Sn)"
  # The shell drops or rewrites some variables, such as spring.profile and the functions of bash.
  # Those for Node.js are meant for the command.
  LEASEHOLD_EACH='^([0-9]|[^=]*[^A-Za-z0-9_=]|(IFS|OPTIND|NODE_(OPTIONS|CHANNEL_FD|UNIQUE_ID|DEBUG))=)'
  LEASEHOLD_EACH=$({ LC_ALL=C command -p grep -zaE "$LEASEHOLD_EACH" /proc/$$/environ | command -p base64 -w0; } 2>/dev/null)
  # Linux refuses a variable of more than 128 KiB.
  if [ -n "$LEASEHOLD_EACH" ] && [ ${#LEASEHOLD_EACH} -le 120000 ]; then
    LEASEHOLD_INHERITED="$LEASEHOLD_INHERITED env:$LEASEHOLD_EACH"
    unset NODE_OPTIONS NODE_CHANNEL_FD NODE_UNIQUE_ID NODE_DEBUG
  fi
  for LEASEHOLD_EACH in /proc/self/fd/*; do
    if [ -L "$LEASEHOLD_EACH" ] && ! [ "$LEASEHOLD_EACH" -ef "$0" ]; then
      LEASEHOLD_INHERITED="$LEASEHOLD_INHERITED ${LEASEHOLD_EACH##*/}"
    fi
  done
esac
