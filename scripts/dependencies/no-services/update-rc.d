#!/bin/bash
# Registers a new init script as disabled. Neither action changes one that is registered already.
PATH=${PATH#*no-services:}
exec update-rc.d "${@/%defaults/defaults-disabled}"
