/* The server's dialogue: RFC 5321, with STARTTLS (RFC 3207) and AUTH (RFC 4954).
 *
 * 1. A transaction is open only while there is a sender, and nothing changes the sender during one.
 * 2. No reply repeats anything that the client sent.
 * 3. Only CRLF.CRLF ends the data. Servers that disagree on this let one mail smuggle in another. A client
 *    whose DATA command ends with a bare LF is a device and no relay, so its lines may end with LF. */
#include "bridge/smtp/smtp.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "base/metric.h"
#include "bridge/core/report.h"
#include "bridge/smtp/mail.h"
#include "bridge/smtp/mail_file.h"
#include "bridge/smtp/recipient.h"

#define LINE_SIZE_MAX 4096u
#define MISTAKES_MAX 20u
#define AUTH_FAILURE_COST 7u /* The third ends the connection. */
#define OK "250 2.0.0 OK"
#define AUTO_REPLY "the mail is an automatic reply"
#define LANE_UNKNOWN "a plus sign must be followed by stat, urgent or routine, so the page is at least urgent"
#define TOO_LARGE "552 5.3.4 the mail exceeds the size limit"

enum smtp_input { COMMAND, AUTH_PLAIN, AUTH_NAME, AUTH_PASSWORD, MAIL_DATA };

struct smtp_state {
    enum smtp_input expects;
    bool greeted, authenticated, in_transaction;
    bool has_bare_lf; /* The latest command ended without CR. */
    unsigned mistakes;
    size_t searched; /* Bytes of the data that hold no start of its end. */
    char login_name[256];
    uint32_t recipient_count, recipient_capacity;
    /* One more than the count while RCPT waits for the cluster. */
    struct wp_smtp_recipient *recipients __attribute__((counted_by(recipient_capacity)));
};

__attribute__((format(printf, 2, 3))) static void reply(struct wp_exchange *exchange, const char *format, ...)
{
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line - 2, format, arguments);
    va_end(arguments);
    size_t size = strlen(line);
    line[size] = '\r';
    line[size + 1] = '\n';
    wp_exchange_say(exchange, wp_slice(line, size + 2));
}

/* The sentence of a reply is the cause that is logged. */
static void refuse(struct wp_exchange *exchange, enum wp_bridge_note note, const char *line)
{
    wp_exchange_note(exchange, note, strchr(line + strlen("550 "), ' ') + 1);
    reply(exchange, "%s", line);
}

static void mistake(struct wp_exchange *exchange, const char *line)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    state->mistakes++;
    reply(exchange, "%s", line);
}

static void transaction_end(struct smtp_state *state)
{
    state->expects = COMMAND;
    state->in_transaction = false;
    state->recipient_count = 0;
    state->searched = 0;
}

static const char *hostname(const struct wp_exchange *exchange)
{
    const struct wp_bridge_config *config = wp_exchange_config(exchange);
    return config->smtp.hostname[0] ? config->smtp.hostname : config->node;
}

static void on_open(struct wp_exchange *exchange)
{
    wp_exchange_login(exchange, wp_slice(NULL, 0), wp_slice(NULL, 0));
    reply(exchange, "220 %s ESMTP Wardpost", hostname(exchange));
}

/* After STARTTLS, this is where an address or a certificate identifies the sender again. */
static void greeting_handle(struct wp_exchange *exchange)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    transaction_end(state);
    state->greeted = true;
    if (!state->authenticated) {
        wp_exchange_login(exchange, wp_slice(NULL, 0), wp_slice(NULL, 0));
    }
}

static void helo_run(struct wp_exchange *exchange, const char *argument)
{
    (void)argument;
    greeting_handle(exchange);
    reply(exchange, "250 %s", hostname(exchange));
}

static void ehlo_run(struct wp_exchange *exchange, const char *argument)
{
    (void)argument;
    greeting_handle(exchange);
    /* SIZE names no limit. A relay would bounce a larger mail by itself, and nobody would be told. */
    reply(exchange,
        "250-%s\r\n%s%s250-SIZE\r\n250-PIPELINING\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250 "
        "ENHANCEDSTATUSCODES",
        hostname(exchange), wp_exchange_can_start_tls(exchange) ? "250-STARTTLS\r\n" : "",
        wp_exchange_is_secure(exchange) ? "250-AUTH PLAIN LOGIN\r\n" : "");
}

static void starttls_run(struct wp_exchange *exchange, const char *argument)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    (void)argument;
    if (!wp_exchange_can_start_tls(exchange)) {
        mistake(exchange, "503 5.5.1 TLS is already active, or the bridge has no certificate");
        return;
    }
    transaction_end(state);
    state->greeted = false;
    reply(exchange, "220 2.0.0 ready to start TLS");
    wp_exchange_start_tls(exchange);
}

static void auth_finish(struct wp_exchange *exchange, const char *name, const char *password)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    state->authenticated =
        password[0] && wp_exchange_login(exchange, wp_text_slice(name), wp_text_slice(password));
    if (state->authenticated) {
        reply(exchange, "235 2.7.0 authenticated");
    } else {
        state->mistakes += AUTH_FAILURE_COST;
        refuse(
            exchange, WP_BRIDGE_DENIED, "535 5.7.8 the password is wrong, or is not valid from this address");
    }
}

static void auth_continue(struct wp_exchange *exchange, const char *line)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    enum smtp_input step = state->expects;
    char plain[LINE_SIZE_MAX] = ""; /* The decoded text is shorter, so several NULs follow it. */
    size_t size;
    state->expects = COMMAND;
    if (sodium_base642bin((uint8_t *)plain, sizeof plain, line, strlen(line), NULL, &size, NULL,
            sodium_base64_VARIANT_ORIGINAL) != 0) {
        mistake(exchange, "501 5.5.2 the login was cancelled, or is not base64");
    } else if (step == AUTH_NAME) {
        snprintf(state->login_name, sizeof state->login_name, "%.255s", plain);
        state->expects = AUTH_PASSWORD;
        reply(exchange, "334 UGFzc3dvcmQ6"); /* "Password:" */
    } else if (step == AUTH_PASSWORD) {
        auth_finish(exchange, state->login_name, plain);
    } else { /* RFC 4616: an identity to act as, the name and the password. */
        const char *name = plain + strlen(plain) + 1;
        auth_finish(exchange, name, name + strlen(name) + 1);
    }
    sodium_memzero(plain, sizeof plain);
}

/* What follows `word` and any blanks, or NULL if the text does not begin with it. */
static const char *after(const char *text, const char *word)
{
    size_t size = strlen(word);
    bool found =
        strncasecmp(text, word, size) == 0 && (word[size - 1] == ':' || !text[size] || text[size] == ' ');
    return found ? text + size + strspn(text + size, " ") : NULL;
}

static void auth_run(struct wp_exchange *exchange, const char *argument)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    const char *plain = after(argument, "PLAIN"), *first = plain ? plain : after(argument, "LOGIN");
    if (!wp_exchange_is_secure(exchange)) {
        state->mistakes++;
        refuse(exchange, WP_BRIDGE_DENIED, "538 5.7.11 AUTH needs STARTTLS first");
    } else if (!state->greeted || state->authenticated || state->in_transaction) {
        mistake(exchange, "503 5.5.1 AUTH comes once, after EHLO and before MAIL");
    } else if (!first) {
        mistake(exchange, "504 5.5.4 the mechanisms are PLAIN and LOGIN");
    } else {
        state->expects = plain ? AUTH_PLAIN : AUTH_NAME;
        if (first[0]) {
            auth_continue(exchange, first);
        } else {
            reply(exchange, plain ? "334 " : "334 VXNlcm5hbWU6"); /* "Username:" */
        }
    }
}

static void mail_run(struct wp_exchange *exchange, const char *argument)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    const struct wp_bridge_sender_config *sender = wp_exchange_sender(exchange);
    const char *size = strcasestr(argument, " SIZE=");
    if (!state->greeted || state->in_transaction) {
        mistake(exchange, "503 5.5.1 MAIL comes after EHLO, once for each mail");
    } else if (!sender) {
        state->mistakes++;
        refuse(exchange, WP_BRIDGE_DENIED, "530 5.7.0 this address must use STARTTLS and AUTH");
    } else if (!after(argument, "FROM:")) {
        mistake(exchange, "501 5.5.4 the form is MAIL FROM:<address>");
    } else if (size && strtoull(size + strlen(" SIZE="), NULL, 10) > sender->message_bytes_max) {
        refuse(exchange, WP_BRIDGE_MALFORMED, TOO_LARGE);
        wp_exchange_page_lost(exchange);
    } else {
        state->in_transaction = true;
        reply(exchange, OK);
    }
}

static struct wp_bridge_page page_to(const struct wp_smtp_recipient *recipient, enum wp_bridge_action action)
{
    struct wp_bridge_page page = {
        .action = action, .lane = recipient->lane, .to = {wp_text_slice(recipient->name)}, .to_count = 1};
    if (recipient->stem_size > 0) {
        page.to[page.to_count++] = wp_slice(recipient->name, recipient->stem_size);
    }
    return page;
}

static bool is_listed(const struct smtp_state *state, const struct wp_smtp_recipient *recipient)
{
    for (uint32_t i = 0; i < state->recipient_count; i++) {
        if (state->recipients[i].lane == recipient->lane &&
            strcasecmp(state->recipients[i].name, recipient->name) == 0) {
            return true;
        }
    }
    return false;
}

static void rcpt_run(struct wp_exchange *exchange, const char *argument)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    const struct wp_bridge_config *config = wp_exchange_config(exchange);
    const char *path = after(argument, "TO:");
    struct wp_smtp_recipient recipient;
    const char *refusal = wp_smtp_recipient_parse(path ? path : "", config->smtp.domains, &recipient);
    if (!state->in_transaction) {
        mistake(exchange, "503 5.5.1 RCPT comes after MAIL");
    } else if (refusal) {
        refuse(exchange, WP_BRIDGE_MALFORMED, refusal);
        wp_exchange_page_lost(exchange);
    } else if (is_listed(state, &recipient)) {
        reply(exchange, "250 2.1.5 OK");
    } else if (state->recipient_count >= config->smtp.recipients_max) {
        refuse(exchange, WP_BRIDGE_MALFORMED, "452 4.5.3 the mail has too many recipients");
    } else if (WP_ARRAY_RESERVE(state->recipients, state->recipient_count, state->recipient_capacity, 4)) {
        reply(exchange, "451 4.3.0 out of memory");
    } else {
        state->recipients[state->recipient_count] = recipient;
        const struct wp_bridge_page page = page_to(&recipient, WP_BRIDGE_RESOLVE);
        wp_exchange_submit(exchange, &page, 1, wp_slice(NULL, 0));
    }
}

static void rcpt_answer(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    if (outcome->verdict == WP_BRIDGE_ACCEPTED) {
        const char *warning = "";
        if (state->recipients[state->recipient_count++].stem_size > 0) {
            wp_exchange_note(exchange, WP_BRIDGE_WARNING, LANE_UNKNOWN);
            warning = "; warning: " LANE_UNKNOWN;
        }
        reply(exchange, "250 2.1.5 OK%s%s", outcome->fallback ? ", for the fallback recipient" : "", warning);
    } else if (outcome->verdict == WP_BRIDGE_DEFERRED && wp_exchange_is_unattended(exchange)) {
        state->recipient_count++; /* The mail may follow without waiting for this reply. */
        reply(exchange, "250 2.1.5 OK");
    } else if (outcome->verdict == WP_BRIDGE_DEFERRED) {
        reply(exchange, "451 4.3.0 %s", outcome->reason);
    } else {
        reply(exchange, "550 5.1.1 %s", outcome->reason);
        wp_exchange_page_lost(exchange);
    }
}

static void data_run(struct wp_exchange *exchange, const char *argument)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    (void)argument;
    if (!state->in_transaction) {
        mistake(exchange, "503 5.5.1 DATA comes after MAIL and RCPT");
    } else if (state->recipient_count == 0) {
        state->mistakes++;
        refuse(exchange, WP_BRIDGE_MALFORMED, "554 5.5.1 the mail has no valid recipient");
    } else {
        state->expects = MAIL_DATA;
        reply(exchange, "354 end the data with CRLF.CRLF");
    }
}

static void rset_run(struct wp_exchange *exchange, const char *argument)
{
    (void)argument;
    transaction_end(wp_exchange_state(exchange));
    reply(exchange, OK);
}

static void quit_run(struct wp_exchange *exchange, const char *argument)
{
    (void)argument;
    reply(exchange, "221 2.0.0 closing");
    wp_exchange_close(exchange);
}

static const struct smtp_command {
    const char *verb;
    void (*run)(struct wp_exchange *exchange, const char *argument);
    const char *reply; /* Without a function. */
} commands[] = {{"EHLO", ehlo_run, NULL}, {"HELO", helo_run, NULL}, {"STARTTLS", starttls_run, NULL},
    {"AUTH", auth_run, NULL}, {"MAIL", mail_run, NULL}, {"RCPT", rcpt_run, NULL}, {"DATA", data_run, NULL},
    {"RSET", rset_run, NULL}, {"QUIT", quit_run, NULL}, {"NOOP", NULL, OK},
    {"VRFY", NULL, "252 2.1.5 names are checked at RCPT"}};

static void command_run(struct wp_exchange *exchange, const char *line)
{
    for (const struct smtp_command *at = commands; at < commands + sizeof commands / sizeof commands[0];
        at++) {
        const char *argument = after(line, at->verb);
        if (argument && at->run) {
            at->run(exchange, argument);
            return;
        }
        if (argument) {
            reply(exchange, "%s", at->reply);
            return;
        }
    }
    /* A web page can make a browser at a listed address post commands here. */
    if (strstr(line, " HTTP/")) {
        refuse(exchange, WP_BRIDGE_MALFORMED, "421 4.7.0 this is an SMTP server, not an HTTP server");
        wp_exchange_close(exchange);
    } else {
        mistake(exchange, "500 5.5.2 unknown command");
    }
}

static size_t line_handle(struct wp_exchange *exchange, struct wp_slice bytes)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    const uint8_t *end = memchr(bytes.data, '\n', bytes.size < LINE_SIZE_MAX ? bytes.size : LINE_SIZE_MAX);
    if (!end) {
        if (bytes.size >= LINE_SIZE_MAX) {
            refuse(exchange, WP_BRIDGE_MALFORMED, "500 5.5.6 a command is longer than 4096 bytes");
            wp_exchange_close(exchange);
        }
        return 0;
    }
    char line[LINE_SIZE_MAX];
    size_t taken = (size_t)(end - bytes.data) + 1, size = taken;
    state->has_bare_lf = taken < 2 || end[-1] != '\r';
    while (size > 0 && bytes.data[size - 1] <= ' ') {
        size--;
    }
    memcpy(line, bytes.data, size);
    line[size] = '\0';
    if (strlen(line) < size) {
        state->expects = COMMAND;
        mistake(exchange, "500 5.5.2 a command contains NUL");
    } else {
        (state->expects == COMMAND ? command_run : auth_continue)(exchange, line);
    }
    if (state->mistakes >= MISTAKES_MAX) {
        refuse(exchange, WP_BRIDGE_MALFORMED, "421 4.7.0 too many errors");
        wp_exchange_close(exchange);
    }
    return taken;
}

/* RFC 5321 section 4.5.2. Returns the size. A device that sends bare LF may not double its dots either, and
 * ".5" must not become "5". */
static size_t dots_remove(struct wp_slice data, bool has_bare_lf, uint8_t *out)
{
    size_t size = 0;
    for (size_t at = 0; at < data.size; at++) {
        bool line_start = at == 0 || (at >= 2 && data.data[at - 2] == '\r' && data.data[at - 1] == '\n');
        if (has_bare_lf) {
            line_start =
                (at == 0 || data.data[at - 1] == '\n') && at + 1 < data.size && data.data[at + 1] == '.';
        }
        if (!line_start || data.data[at] != '.') {
            out[size++] = data.data[at];
        }
    }
    return size;
}

struct mail_work {
    const struct wp_bridge_config *config;
    const char *sender;
    struct wp_mail mail;
    struct wp_mail_ruling ruling;
    int error;
    bool has_bare_lf;
    uint8_t hash[crypto_generichash_BYTES]; /* Of the content, which would be hashed for each recipient. */
};

static void mail_parse(void *context, struct wp_slice data)
{
    struct mail_work *work = context;
    uint8_t *bytes = malloc(data.size + 1);
    work->error =
        bytes ? wp_mail_read(wp_slice(bytes, dots_remove(data, work->has_bare_lf, bytes)), &work->mail)
              : WP_E_NOMEM;
    crypto_generichash(
        work->hash, sizeof work->hash, work->mail.content.data, work->mail.content.size, NULL, 0);
    work->ruling = wp_mail_rules_apply(work->config, work->sender, &work->mail.headers);
    free(bytes);
}

/* The cancels follow all pages. A mail that cancels is also shown, in case its cancel ends nothing. */
static void pages_submit(struct wp_exchange *exchange, const struct mail_work *work)
{
    const struct smtp_state *state = wp_exchange_state(exchange);
    const struct wp_mail *mail = &work->mail;
    const struct wp_mail_ruling *ruling = &work->ruling;
    const uint32_t recipient_count = state->recipient_count;
    size_t count = recipient_count;
    struct wp_bridge_page *pages = calloc(2 * count, sizeof *pages);
    char (*keys)[WP_MAIL_ALERT_KEY_SIZE] = malloc(count * sizeof *keys);
    if (!pages || !keys) {
        free(pages);
        free(keys);
        reply(exchange, "451 4.3.0 out of memory");
        return;
    }
    for (uint32_t i = 0; i < recipient_count; i++) {
        struct wp_bridge_page page = page_to(&state->recipients[i], WP_BRIDGE_SEND);
        page.text = wp_slice(mail->text.data, mail->text.size);
        page.log_id = wp_slice(mail->id.data, mail->id.size);
        if (mail->has_date) {
            page.repeat_key = page.log_id;
        }
        page.repeat_content = wp_slice(work->hash, sizeof work->hash);
        pages[i] = page;
        if (ruling->key.size > 0) {
            page.alert_key =
                wp_mail_alert_key(&mail->headers, ruling->key, state->recipients[i].name, keys[i]);
            page.alert_time_s = mail->headers.date_s;
        }
        if (ruling->action == WP_MAIL_ONCE && ruling->key.size > 0) {
            page.condition = page.continues = page.alert_key;
            page.severity = ruling->severity;
            page.is_follow_up = true;
        }
        if (ruling->action == WP_MAIL_PAGE || ruling->action == WP_MAIL_ONCE) {
            page.is_update = ruling->key.size > 0;
            pages[i] = page;
        } else {
            pages[i].lane = WP__LANE__ROUTINE;
        }
        if (ruling->action == WP_MAIL_CANCEL) {
            page.action = WP_BRIDGE_CANCEL;
            pages[count++] = page;
        }
    }
    if (ruling->warning) {
        wp_exchange_note(exchange, WP_BRIDGE_WARNING, ruling->warning);
    }
    wp_metric_add(WP_M_BRIDGE_SHORTENED, mail->dropped > 0);
    wp_exchange_submit(exchange, pages, count, wp_slice(&recipient_count, sizeof recipient_count));
    free(pages);
    free(keys);
}

static void mail_submit(struct wp_exchange *exchange, void *context)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    const struct mail_work *work = context;
    const struct wp_mail *mail = &work->mail;
    const struct wp_slice id = wp_slice(mail->id.data, mail->id.size);
    WP_ASSERT(state->recipient_count > 0);
    wp_metric_add(WP_M_BRIDGE_SMTP, 1);
    if (mail->is_auto_reply) {
        wp_exchange_note(exchange, WP_BRIDGE_IGNORED, AUTO_REPLY);
        wp_bridge_report_page(WP_REPORT_AUTO_REPLY, wp_exchange_sender(exchange)->name, id, AUTO_REPLY);
        reply(exchange, "250 2.0.0 nobody is paged: " AUTO_REPLY);
    } else if (work->error == WP_E_MALFORMED) {
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, mail->problem);
        wp_exchange_page_lost(exchange);
        reply(exchange, "554 5.6.0 %s", mail->problem);
    } else if (work->error) {
        reply(exchange, "451 4.3.0 out of memory");
    } else {
        pages_submit(exchange, work);
    }
    transaction_end(state);
}

static void mail_release(void *work)
{
    wp_mail_free(&((struct mail_work *)work)->mail);
    free(work);
}

static const struct wp_bridge_parser mail_parser = {
    .parse = mail_parse, .finish = mail_submit, .release = mail_release};

/* One reply stands for all recipients, so it is positive only if each has the page. */
static void data_answer(struct wp_exchange *exchange, size_t recipient_count,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    WP_ASSERT(recipient_count > 0 && recipient_count <= count);
    const struct wp_bridge_outcome *worst = wp_bridge_worst(outcomes, count);
    size_t accepted = 0;
    const char *warning = "";
    for (size_t i = 0; i < recipient_count; i++) {
        accepted += outcomes[i].verdict == WP_BRIDGE_ACCEPTED;
        warning = outcomes[i].warning[0] ? outcomes[i].warning : warning;
    }
    if (worst->verdict == WP_BRIDGE_ACCEPTED) {
        reply(exchange, "250 2.0.0 accepted as %s%s%s", worst->id, warning[0] ? "; warning: " : "", warning);
    } else if (worst->verdict == WP_BRIDGE_DEFERRED) {
        reply(exchange, "451 4.3.0 %s", worst->reason);
    } else {
        reply(exchange, "554 5.0.0 accepted for %zu of %zu recipients; number %zu: %s", accepted,
            recipient_count, (size_t)(worst - outcomes) % recipient_count + 1, worst->reason);
    }
}

/* The size of the line that ends the data, if it begins at `at`. Otherwise 0. */
static size_t end_size(struct wp_slice bytes, size_t at, bool has_bare_lf)
{
    const uint8_t *dot = bytes.data + at;
    if (*dot != '.' || (at > 0 && dot[-1] != '\n')) {
        return 0;
    }
    if (has_bare_lf && bytes.size - at >= 2 && dot[1] == '\n') {
        return 2;
    }
    bool starts_line = has_bare_lf || at == 0 || (at >= 2 && dot[-2] == '\r');
    return starts_line && bytes.size - at >= 3 && memcmp(dot, ".\r\n", 3) == 0 ? 3 : 0;
}

static size_t data_handle(struct wp_exchange *exchange, struct wp_slice bytes)
{
    struct smtp_state *state = wp_exchange_state(exchange);
    WP_ASSERT(state->searched <= bytes.size);
    for (size_t at = state->searched; at < bytes.size; at++) {
        size_t size = end_size(bytes, at, state->has_bare_lf);
        if (size == 0) {
            continue;
        }
        struct mail_work *work = calloc(1, sizeof *work);
        if (work) {
            work->config = wp_exchange_config(exchange);
            work->sender = wp_exchange_sender(exchange)->name;
            work->has_bare_lf = state->has_bare_lf;
        }
        wp_exchange_parse(exchange, &mail_parser, work, wp_slice(bytes.data, at));
        return at + size;
    }
    state->searched = bytes.size > 2 ? bytes.size - 2 : 0;
    return 0;
}

static size_t on_input(struct wp_exchange *exchange, struct wp_slice bytes)
{
    const struct smtp_state *state = wp_exchange_state(exchange);
    return (state->expects == MAIL_DATA ? data_handle : line_handle)(exchange, bytes);
}

static void on_answer(struct wp_exchange *exchange, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct smtp_state *state = wp_exchange_state(exchange);
    if (state->in_transaction) {
        rcpt_answer(exchange, outcomes);
    } else {
        uint32_t recipient_count;
        memcpy(&recipient_count, memo.data, sizeof recipient_count);
        data_answer(exchange, recipient_count, outcomes, count);
    }
}

static void on_overflow(struct wp_exchange *exchange, int error, struct wp_slice start)
{
    (void)start;
    if (error == WP_E_TOO_LARGE) {
        wp_exchange_page_lost(exchange);
    }
    reply(exchange,
        error == WP_E_TOO_LARGE ? TOO_LARGE : "451 4.3.1 too many large mails of the sender are in progress");
}

/* A client that has sent a final dot of its own kind has waited in vain, and a repeat would fail too. */
static void on_truncated(struct wp_exchange *exchange, struct wp_slice bytes)
{
    const struct smtp_state *state = wp_exchange_state(exchange);
    if (state->expects != MAIL_DATA) {
        return;
    }
    wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, "the connection ended before CRLF.CRLF ended the mail");
    if (memmem(bytes.data, bytes.size, "\n.\n", 3) || memmem(bytes.data, bytes.size, "\n.\r\n", 4)) {
        wp_exchange_page_lost(exchange);
    }
}

static void on_release(void *state)
{
    free(((struct smtp_state *)state)->recipients);
}

const struct wp_adapter wp_smtp_adapter = {.name = "mail",
    .protocol = WP_BRIDGE_SMTP,
    .state_size = sizeof(struct smtp_state),
    .answer = on_answer,
    .overflow = on_overflow,
    .truncated = on_truncated,
    .release = on_release,
    .open = on_open,
    .input = on_input,
    .lockstep = true,
    .starts_tls = true,
    /* A relay waits 5 minutes (RFC 5321 section 4.5.3.2), and retries a 451 only minutes later. The wait is
     * shorter than that, because another bridge may still reach the cluster. */
    .patience_ms = 60000,
    .recognise = wp_mail_file_recognise,
    .wrap = wp_mail_file_wrap};
