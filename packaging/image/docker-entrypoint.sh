#!/bin/sh
# The image's entry point: the command lines of MinIO's images go to `minio` or `mc`, and every other to `ringfort`.
# It has the name of MinIO's, which start scripts call.

is_minio() {
    case ${1-} in
    server) ;;
    gateway) return 0 ;;
    -h | --help | --version) return 1 ;;
    # MinIO takes options before its command.
    -*) case " $* " in *" server "*) return 0 ;; *) return 1 ;; esac ;;
    *) return 1 ;;
    esac
    # After `ringfort server` comes a word such as `list`.
    case ${2-} in
    '') [ -n "${MINIO_VOLUMES-}${MINIO_CONFIG_ENV_FILE-}" ] ;;
    -h | --help) return 1 ;;
    -* | *[!a-z-]*) return 0 ;;
    *) [ -d "$2" ] ;;
    esac
}

# The image of MinIO's client takes what follows `mc`. Ringfort has some of those words too, but no use for an alias.
is_mc() {
    case ${1-} in
    admin | alias | anonymous | config | encrypt | event | ilm | mb | mirror | ping | pipe | rb | retention | tag) ;;
    cat | cp | ls | mv | policy | ready | rm | stat | version | -*) has_alias "$@" ;;
    *) return 1 ;;
    esac
}

has_alias() {
    for word; do
        case $word in s3://*) return 1 ;; esac
    done
    for word; do
        mc alias list -- "${word%%/*}" >/dev/null 2>&1 && return
    done
    return 1
}

# Bitnami's images run any program.
case ${1-} in minio | mc | sh | bash | /*) exec "$@" ;; esac
if is_minio "$@"; then exec minio "$@"; fi
if is_mc "$@"; then exec mc "$@"; fi
exec ringfort "$@"
