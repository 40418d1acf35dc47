/* A cache of host names, with one detached thread for each lookup in progress. libuv's thread pool is not
 * used, because slow lookups would delay disk work and the process's exit.
 *
 * 1. The mutex is never held during a lookup.
 * 2. An entry keeps its name while it is busy. */
#include "node/fabric/resolver.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"

#define NAMES_MAX 64u
#define ADDRESSES_MAX 8u
#define REFRESH_US 1000000u

struct addresses {
    unsigned count;
    char items[ADDRESSES_MAX][INET6_ADDRSTRLEN];
};

struct entry {
    uint64_t refresh_us;
    char name[WP_RESOLVED_SIZE];
    struct addresses addresses;
    bool busy, failing;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct entry entries[NAMES_MAX];

static int address_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void *lookup_run(void *context)
{
    struct entry *entry = context;
    struct addresses found = {0};
    struct addrinfo *list;
    int error = getaddrinfo(entry->name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (!error) {
        for (const struct addrinfo *at = list; at && found.count < ADDRESSES_MAX; at = at->ai_next) {
            char *item = found.items[found.count];
            found.count += getnameinfo(at->ai_addr, at->ai_addrlen, item, INET6_ADDRSTRLEN, NULL, 0,
                               NI_NUMERICHOST) == 0;
        }
        freeaddrinfo(list);
        /* An index must mean the same address even if the DNS server rotates its answers. */
        qsort(found.items, found.count, sizeof found.items[0], address_compare);
    } else if (!entry->failing) {
        char name[2 * WP_RESOLVED_SIZE], reason[128];
        wp_log(WP_LOG_WARN, "resolve_failed", "host=%s reason=%s",
            wp_log_quote(entry->name, name, sizeof name),
            wp_log_quote(gai_strerror(error), reason, sizeof reason));
    }
    pthread_mutex_lock(&mutex);
    if (found.count > 0) {
        entry->addresses = found;
    }
    entry->failing = error != 0;
    entry->busy = false;
    pthread_mutex_unlock(&mutex);
    return NULL;
}

static void lookup_start(struct entry *entry)
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    entry->busy = pthread_create(&thread, NULL, lookup_run, entry) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (entry->busy) {
        pthread_detach(thread);
    }
}

/* A new name evicts the one that was refreshed longest ago. NULL if every entry is busy. */
static struct entry *entry_get(const char *name)
{
    struct entry *oldest = NULL;
    for (struct entry *entry = entries; entry < entries + NAMES_MAX; entry++) {
        if (strcmp(entry->name, name) == 0) {
            return entry;
        }
        if (!entry->busy && (!oldest || entry->refresh_us < oldest->refresh_us)) {
            oldest = entry;
        }
    }
    if (oldest) {
        *oldest = (struct entry){0};
        snprintf(oldest->name, sizeof oldest->name, "%s", name);
    }
    return oldest;
}

bool wp_resolver_get(const char *endpoint, unsigned index, char ret_endpoint[WP_RESOLVED_SIZE])
{
    char name[WP_RESOLVED_SIZE], port[6];
    struct in_addr numeric;
    if (sscanf(endpoint, "tcp://%127[^[:]:%5[0-9]", name, port) != 2 ||
        inet_pton(AF_INET, name, &numeric) == 1) {
        return snprintf(ret_endpoint, WP_RESOLVED_SIZE, "%s", endpoint) < (int)WP_RESOLVED_SIZE;
    }
    uint64_t now_us = wp_clock_mono_us();
    pthread_mutex_lock(&mutex);
    struct entry *entry = entry_get(name);
    if (entry && !entry->busy && now_us >= entry->refresh_us) {
        entry->refresh_us = now_us + REFRESH_US;
        lookup_start(entry);
    }
    bool known = entry && entry->addresses.count > 0;
    if (known) {
        const char *address = entry->addresses.items[index % entry->addresses.count];
        snprintf(ret_endpoint, WP_RESOLVED_SIZE, strchr(address, ':') ? "tcp://[%.45s]:%s" : "tcp://%.45s:%s",
            address, port);
    }
    pthread_mutex_unlock(&mutex);
    return known;
}
