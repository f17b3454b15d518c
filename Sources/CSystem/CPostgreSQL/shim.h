#ifndef RINGFORT_CPOSTGRESQL_SHIM_H
#define RINGFORT_CPOSTGRESQL_SHIM_H

#include <libpq-fe.h>

// What an error has besides its text: libpq has characters for that, which Swift does not see as numbers.
static const int postgresql_state = PG_DIAG_SQLSTATE;
static const int postgresql_message = PG_DIAG_MESSAGE_PRIMARY;

/// What the server remarks goes nowhere: by default libpq prints it.
static inline void postgresql_ignore_notice(void *context, const char *message) {
    (void)context;
    (void)message;
}

static inline void postgresql_be_quiet(PGconn *connection) {
    PQsetNoticeProcessor(connection, postgresql_ignore_notice, 0);
}

#endif
