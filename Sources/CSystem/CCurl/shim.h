#ifndef RINGFORT_CCURL_SHIM_H
#define RINGFORT_CCURL_SHIM_H

#include <curl/curl.h>
#include <netdb.h>
#include <sys/socket.h>

// Typed forms of libcurl's variadic functions, which Swift cannot call.

#if LIBCURL_VERSION_NUM < 0x075700
#error "libcurl 7.87 or newer is required"
#endif

static inline CURLcode curl_set_number(CURL *easy, CURLoption option, long value) {
    return curl_easy_setopt(easy, option, value);
}

static inline CURLcode curl_set_size(CURL *easy, CURLoption option, curl_off_t value) {
    return curl_easy_setopt(easy, option, value);
}

static inline CURLcode curl_set_string(CURL *easy, CURLoption option, const char *value) {
    return curl_easy_setopt(easy, option, value);
}

static inline CURLcode curl_set_pointer(CURL *easy, CURLoption option, void *value) {
    return curl_easy_setopt(easy, option, value);
}

/// Installs the callbacks of a transfer. Each gets `context` as its user data.
static inline void curl_set_callbacks(
    CURL *easy, void *context, curl_write_callback header, curl_write_callback write, curl_read_callback read,
    curl_seek_callback seek, curl_opensocket_callback open, curl_prereq_callback connected) {
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, context);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, write);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, context);
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, read);
    curl_easy_setopt(easy, CURLOPT_READDATA, context);
    curl_easy_setopt(easy, CURLOPT_SEEKFUNCTION, seek);
    curl_easy_setopt(easy, CURLOPT_SEEKDATA, context);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, context);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, connected);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, context);
}

static inline CURLcode curl_initialize(void) { return curl_global_init(CURL_GLOBAL_DEFAULT); }

static inline void curl_limit_idle_connections(CURLM *multi, long count) {
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, count);
}

/// The next transfer that has finished, or NULL.
static inline CURL *curl_next_finished(CURLM *multi, CURLcode *result) {
    int remaining;
    for (CURLMsg *message; (message = curl_multi_info_read(multi, &remaining));) {
        if (message->msg != CURLMSG_DONE) continue;
        *result = message->data.result;
        return message->easy_handle;
    }
    return NULL;
}

/// Writes the numeric form of the address that libcurl is about to connect to. Returns 0 on success.
static inline int curl_address_text(const struct curl_sockaddr *address, char *text, socklen_t size) {
    return getnameinfo(&address->addr, address->addrlen, text, size, NULL, 0, NI_NUMERICHOST);
}

/// Opens a socket that child processes do not inherit.
static inline curl_socket_t curl_open_socket(const struct curl_sockaddr *address) {
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

#endif
