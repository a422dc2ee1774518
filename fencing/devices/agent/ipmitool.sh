#!/bin/sh
# fence_ipmilan would put the password on the command line of ipmitool, where every user can read it.
# It is given no password and this file to run. -E takes the password from IPMI_PASSWORD.
exec "$LEASEHOLD_IPMITOOL" "$@" -E
