#!/bin/sh
# Starts and stops nothing. A service's status is unknown, as it is when a policy-rc.d denies the action.
case " $* " in *' status '*) exit 4 ;; esac
