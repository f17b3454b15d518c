#ifndef RINGFORT_CRABBITMQ_SHIM_H
#define RINGFORT_CRABBITMQ_SHIM_H

// Since rabbitmq-c 0.12, the headers outside this folder are deprecated.
#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif

// What librabbitmq has in forms that Swift does not see: arguments of any number, and macros with types.

/// Shows who we are to a broker; frames as large as usual. `heartbeat` in seconds: 0 for those who send, and connect again when they have sent nothing for
/// long.
static inline amqp_rpc_reply_t amqp_log_in(
    amqp_connection_state_t state, const char *virtual_host, int heartbeat, const char *user, const char *password) {
    // A broker sends `connection.blocked` and `basic.cancel` only to clients that announce them.
    amqp_table_entry_t capabilities[] = {
        {amqp_cstring_bytes("connection.blocked"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}},
        {amqp_cstring_bytes("consumer_cancel_notify"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}},
    };
    amqp_table_entry_t entry = {
        amqp_cstring_bytes("capabilities"), {AMQP_FIELD_KIND_TABLE, {.table = {2, capabilities}}}};
    amqp_table_t properties = {1, &entry};
    return amqp_login_with_properties(
        state, virtual_host, 0, AMQP_DEFAULT_FRAME_SIZE, heartbeat, &properties, AMQP_SASL_METHOD_PLAIN, user,
        password);
}

/// Agrees that the broker has closed the channel, after which it can be opened again.
static inline int amqp_agree_to_close_channel(amqp_connection_state_t state, amqp_channel_t channel) {
    amqp_channel_close_ok_t agreed = {0};
    return amqp_send_method(state, channel, AMQP_CHANNEL_CLOSE_OK_METHOD, &agreed);
}

static const amqp_method_number_t amqp_method_acknowledged = AMQP_BASIC_ACK_METHOD;
static const amqp_method_number_t amqp_method_refused = AMQP_BASIC_NACK_METHOD;
static const amqp_method_number_t amqp_method_returned = AMQP_BASIC_RETURN_METHOD;
static const amqp_method_number_t amqp_method_delivered = AMQP_BASIC_DELIVER_METHOD;
static const amqp_method_number_t amqp_method_cancelled = AMQP_BASIC_CANCEL_METHOD;
static const amqp_method_number_t amqp_method_blocked = AMQP_CONNECTION_BLOCKED_METHOD;
static const amqp_method_number_t amqp_method_unblocked = AMQP_CONNECTION_UNBLOCKED_METHOD;
static const amqp_method_number_t amqp_method_channel_closed = AMQP_CHANNEL_CLOSE_METHOD;
static const amqp_method_number_t amqp_method_connection_closed = AMQP_CONNECTION_CLOSE_METHOD;

#endif
